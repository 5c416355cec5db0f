//! Checks with a `url`.

use std::sync::Arc;
use std::sync::atomic::{AtomicU32, Ordering};

use axum::Router;
use axum::body::Body;
use axum::extract::Path;
use axum::routing::get;
use engine::analysis::{Answer, CheckSource, Hook};
use http::StatusCode;
use outbound::Client;
use sources::{History, Hooks, Sources};

use crate::{START, ask, spec, time};

/// The answer for `url`, and the calls that it took. The server's status is in the path, and its body never ends.
async fn call(url: &str) -> (Answer, u32) {
    let calls = Arc::new(AtomicU32::new(0));
    let counted = Arc::clone(&calls);
    let answer = move |Path(status): Path<u16>| {
        counted.fetch_add(1, Ordering::Relaxed);
        let endless = Body::from_stream(futures::stream::pending::<Result<String, String>>());
        std::future::ready((StatusCode::from_u16(status).expect("a status"), endless))
    };
    let client = Client::over(Router::new().route("/web/r2/{status}", get(answer)));
    let allowed = vec!["shop.invalid:80".parse().expect("a host")];
    let sources = Sources { hooks: Some(Hooks::new(client, allowed)), ..Sources::default() };
    let spec = spec(CheckSource::Hook(Hook::get(url)));
    let answer = ask(&sources, &spec, 3, START + 60, &mut History::default()).await;
    (answer, calls.load(Ordering::Relaxed))
}

#[tokio::test(start_paused = true)]
async fn the_status_alone_decides_and_joins_the_earlier_calls() {
    let url = |status| format!("http://$namespace.invalid/$name/$revision/{status}");
    for (status, breach) in [(200, false), (202, false), (412, true), (500, true), (503, true)] {
        let calls = vec![(time(START), true), (time(START + 60), breach)];
        assert_eq!(call(&url(status)).await, (Answer::Url { calls }, 1));
    }
    for status in [302, 404, 429, 502] {
        assert!(matches!(call(&url(status)).await, (Answer::Unreachable(_), 1)), "{status}");
    }
}

#[tokio::test(start_paused = true)]
async fn only_an_allowed_host_is_called() {
    for host in ["$name.invalid", "shop.invalid:81", "shop.invalid.other.invalid"] {
        let (answer, calls) = call(&format!("http://{host}/web/r2/200")).await;
        assert!(matches!(answer, Answer::NotConfigured(why) if why.contains("--check-allow")));
        assert_eq!(calls, 0);
    }
    for url in ["http://a:b@shop.invalid/web/r2/200", "ftp://shop.invalid:80/", "shop.invalid"] {
        assert!(matches!(call(url).await, (Answer::BadQuery(_), 0)), "{url}");
    }
}
