//! No request fails because of a release: every style and provider behind a real Traefik, side by side,
//! while the operator is killed again and again.

mod app;
mod client;
mod observer;
mod pods;
mod rig;
mod stories;

use app::App;
use rig::Rig;
use std::collections::BTreeSet;
use std::sync::mpsc::{self, RecvTimeoutError};
use std::thread;
use std::time::Duration;
use stories::Style::{self, BlueGreen, Canary, Partition};

const FIXTURES: &str = "crates/cli/tests/packaging/fixtures/traffic";
const PROXY: &str = "127.0.0.1:8000";

/// Shorter than any story, whose grace periods alone take longer.
const BETWEEN_KILLS: Duration = Duration::from_secs(13);

type Story = fn(&App<'_>, Style);

struct Case {
    name: String,
    values: String,
    style: Style,
    story: Story,
}

/// `SLUICE_TRAFFIC_ONLY` picks cases by parts of their names, with commas between.
fn cases() -> Vec<Case> {
    let case = |style: Style, provider: &str, what: &str, story: Story| {
        let kind = if what == "statefulset" { "StatefulSet" } else { "Deployment" };
        let name = format!("{}-{provider}-{what}", style.name());
        let values = format!("style={},provider={provider},kind={kind}", style.name());
        Case { name, values, style, story }
    };
    let mut cases = vec![
        case(Partition, "gateway", "statefulset", stories::release),
        case(Partition, "gateway", "early-third", stories::early_third_version),
        case(Partition, "gateway", "forbidden", stories::granted),
        case(Partition, "gateway", "abort", stories::to_the_third_step),
        case(Canary, "ingress", "abort", stories::to_the_third_step),
        case(BlueGreen, "gateway", "abort", stories::to_the_third_step),
    ];
    for style in [Partition, Canary, BlueGreen] {
        for provider in ["gateway", "ingress"] {
            cases.push(case(style, provider, "release", stories::release));
            cases.push(case(style, provider, "rollback", stories::rollback));
            cases.push(case(style, provider, "third", stories::third_version));
        }
    }
    let only = std::env::var("SLUICE_TRAFFIC_ONLY").unwrap_or_default();
    cases.retain(|case| only.split(',').any(|part| case.name.contains(part)));
    assert!(!cases.is_empty(), "no case has {only} in its name");
    cases
}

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
                while stop.recv_timeout(BETWEEN_KILLS) == Err(RecvTimeoutError::Timeout) {
                    let _restarting = rig.webhook.write();
                    rig.kill_operator();
                    apps.iter().for_each(|(_, app)| app.note("the operator is killed".to_owned()));
                    rig.start_operator();
                }
            });
            self.each("", |case, app| {
                (case.story)(app, case.style);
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
    let (cases, rig) = (cases(), &Rig::start());
    let apps: Vec<_> = thread::scope(|scope| {
        let installs =
            cases.iter().map(|it| scope.spawn(|| App::install(rig, &it.name, &it.values)));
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
    println!("the operator was killed {} times; shares are measured/wanted", rig.kills());
    play.failed.extend(apps.iter().filter(|(_, app)| !app.report()).map(|(case, _)| &*case.name));
    let failed = apps.iter().filter(|(case, _)| play.failed.contains(&*case.name));
    failed.for_each(|(_, app)| app.print_journal());
    assert!(play.failed.is_empty(), "{:?}", play.failed);
}
