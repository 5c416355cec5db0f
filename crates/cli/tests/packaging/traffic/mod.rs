//! No request fails because of a release, and the reported share is the one that flows: every style and provider
//! behind a real Traefik, side by side, while the operator is killed again and again.

mod app;
mod cases;
mod client;
mod entries;
mod grpc;
mod hazards;
mod observer;
mod pods;
mod rig;
mod shares;
mod stories;

use app::App;
use cases::Case;
use rig::Rig;
use std::collections::BTreeSet;
use std::sync::mpsc::{self, RecvTimeoutError};
use std::thread;
use std::time::{Duration, Instant};

const FIXTURES: &str = "crates/cli/tests/packaging/fixtures/traffic";
const PROXY: &str = "127.0.0.1:8000";

/// Shorter than any story, whose grace periods alone take longer.
const BETWEEN_KILLS: Duration = Duration::from_secs(13);

/// The apps, and the names of those whose story has failed.
struct Play<'a> {
    apps: &'a [(&'a Case, App<'a>)],
    failed: BTreeSet<&'a str>,
}

impl Play<'_> {
    /// Side by side, for the cases whose name has this ending and that have not failed.
    fn each(&mut self, ending: &str, work: impl Fn(&Case, &App<'_>) + Sync) {
        let apps = self.apps.iter().filter(|(case, _)| case.name.ends_with(ending));
        let apps: Vec<_> = apps.filter(|(case, _)| !self.failed.contains(&*case.name)).collect();
        thread::scope(|scope| {
            let threads: Vec<_> = apps.iter().map(|it| scope.spawn(|| work(it.0, &it.1))).collect();
            for ((case, _), thread) in apps.iter().zip(threads) {
                self.failed.extend(thread.join().is_err().then_some(&*case.name));
            }
        });
    }

    fn stories_with_kills(&mut self, rig: &Rig) {
        thread::scope(|scope| {
            let ((_running, stop), apps) = (mpsc::channel::<()>(), self.apps);
            scope.spawn(move || {
                let mut lifetime = BETWEEN_KILLS;
                while stop.recv_timeout(lifetime) == Err(RecvTimeoutError::Timeout) {
                    let _restarting = rig.webhook.write();
                    rig.kill_operator();
                    apps.iter().for_each(|(_, app)| app.note("the operator is killed".to_owned()));
                    let killed = Instant::now();
                    rig.start_operator();
                    // Its writes fail until its webhook is up, and then back off for up to as long again.
                    lifetime = BETWEEN_KILLS + killed.elapsed();
                }
            });
            self.each("", |case, app| {
                (case.story)(app);
                assert!(rig.kills() > 0, "{}: it ended before the operator was killed", case.name);
            });
        });
    }

    fn abort_without_the_operator(&mut self, rig: &Rig) {
        rig.kill_operator();
        self.each("abort", |_, app| {
            app.run("sluice abort rollout/web");
            app.is_all("v1");
        });
        rig.start_operator();
        self.each("abort", |_, app| app.ends_at("v1"));
    }
}

#[test]
#[ignore = "needs helm, traefik, $SLUICE_GATEWAY_API and a network namespace"]
fn no_request_fails_through_releases_rollbacks_third_versions_and_kills() {
    let (cases, rig) = (cases::chosen(), &Rig::start());
    let apps: Vec<_> = thread::scope(|scope| {
        let installs = cases.iter().map(|it| scope.spawn(|| App::install(rig, it)));
        let installs: Vec<_> = installs.collect();
        cases.iter().zip(installs.into_iter().map(|thread| thread.join().unwrap())).collect()
    });
    let mut play = Play { apps: &apps, failed: BTreeSet::new() };
    thread::scope(|scope| {
        let mut clients = Vec::new();
        for (_, app) in &apps {
            let (running, stop) = mpsc::channel();
            clients.push(running);
            scope.spawn(move || app.send_requests(&stop));
        }
        play.each("forbidden", |_, app| stories::forbidden(app));
        rig.grant_permissions();
        play.stories_with_kills(rig);
        play.abort_without_the_operator(rig);
    });
    println!("the operator was killed {} times", rig.kills());
    play.failed.extend(apps.iter().filter(|(_, app)| !app.report()).map(|(case, _)| &*case.name));
    let failed = apps.iter().filter(|(case, _)| play.failed.contains(&*case.name));
    failed.for_each(|(_, app)| app.print_journal());
    assert!(play.failed.is_empty(), "{:?}", play.failed);
}
