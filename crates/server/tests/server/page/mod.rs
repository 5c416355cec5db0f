//! The release page: its forms over plain HTTP, and its screens in Chromium.

mod browser;
mod checks;
mod dashboard;
mod forms;
mod freezes;
mod journey;
mod present;
mod rollouts;
mod states;

use std::panic::AssertUnwindSafe;
use std::path::PathBuf;
use std::process::Command;

use futures::FutureExt;
use process::http_server::HttpServer;
use release::ReleaseSettings;
use server::http::Server;
use tokio::sync::oneshot;

use crate::harness::Rig;
use browser::Browser;
use journey::Input;

/// One browser for all screens of releases, because it is expensive to start.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs chromium, chromedriver and $SLUICE_AXE"]
async fn the_page_works_in_chromium() {
    in_chromium(async |browser| {
        let mut site = Site::start(|_| {}).await;
        journey::first_launch(browser, &site).await;
        for input in [Input::Mouse, Input::Keyboard, Input::NoScript] {
            journey::launch_promote_pause_roll_back(browser, &site, input).await;
        }
        let id = states::stuck(browser, &site).await;
        states::overview_and_audit(browser, &site, &id).await;
        states::cut_stream(browser, &mut site, &id).await;
        states::not_allowed_and_server_error(browser, site).await;
        states::silent_cluster(browser).await;
        freezes::freeze_hold_pass_and_lift(browser).await;
    })
    .await;
}

async fn in_chromium(visit: impl AsyncFnOnce(&Browser)) {
    let browser = Browser::start().await;
    let outcome = AssertUnwindSafe(Box::pin(visit(&browser))).catch_unwind().await;
    browser.quit().await;
    outcome.unwrap_or_else(|panic| std::panic::resume_unwind(panic));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs chromium, chromedriver and $SLUICE_AXE"]
async fn the_page_shows_the_present_in_chromium() {
    in_chromium(async |browser| {
        present::down_and_cancelled(browser).await;
        present::many_clusters(browser).await;
        checks::failure_and_skip(browser).await;
    })
    .await;
}

#[test]
#[ignore = "needs tsc"]
fn the_script_has_no_type_errors() {
    let tsc = program("tsc");
    let output = Command::new(tsc)
        .args(["--checkJs", "--noEmit", "--strict", "--skipLibCheck", "--target", "es2022"])
        .arg(concat!(env!("CARGO_MANIFEST_DIR"), "/assets/sluice.js"))
        .output()
        .unwrap();
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stdout));
}

fn program(name: &str) -> PathBuf {
    let path = std::env::var_os("PATH").unwrap_or_default();
    let found = std::env::split_paths(&path).map(|it| it.join(name)).find(|it| it.is_file());
    found.unwrap_or_else(|| panic!("{name} is not on PATH"))
}

/// A server that keeps its port while it is stopped.
struct Site {
    rig: Rig,
    url: String,
    port: std::net::TcpListener,
    running: Option<oneshot::Sender<()>>,
}

impl Site {
    const CLUSTERS: [&str; 2] = ["playground", "eu-1"];

    async fn start(change: impl FnOnce(&mut ReleaseSettings)) -> Self {
        let port = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
        port.set_nonblocking(true).unwrap();
        let url = format!("http://{}", port.local_addr().unwrap());
        let rig = Rig::with(&Self::CLUSTERS, |settings| {
            settings.public_url.clone_from(&url);
            settings.timings.tick = ReleaseSettings::new(&url).timings.tick;
            // So that the published file's only stage asks for confirmation.
            settings.stages[0].production = true;
            change(settings);
        })
        .await;
        let mut site = Self { rig, url, port, running: None };
        site.serve(Server::new(site.rig.releases.clone()));
        site
    }

    fn serve(&mut self, server: Server) {
        self.serve_until(server.router(), move || server.stop());
    }

    fn serve_until(&mut self, router: axum::Router, stop: impl FnOnce() + Send + 'static) {
        let (running, stopped) = oneshot::channel();
        self.running = Some(running);
        let listener = tokio::net::TcpListener::from_std(self.port.try_clone().unwrap()).unwrap();
        let http = HttpServer::new(listener, router);
        tokio::spawn(http.serve(stopped.map(move |_| stop())));
    }

    fn stop(&mut self) {
        self.running = None;
    }
}
