use engine::traffic::Split;
use serde_json::{Value, json};

use super::{RECORD, SPLIT, Scripted, object, routing};
use crate::traffic::original;

fn spec() -> Value {
    let to = json!([{"name": "web", "port": 80}, {"name": "api", "port": 80}]);
    json!({"tls": {}, "hosts": [], "rules": [{"path": "/", "to": to}]})
}

#[test]
fn a_script_gets_the_input_of_openkruise() {
    let mut it = Scripted::new("return {spec = {got = json.encode(obj)}}", &json!({"a": 1}));
    it.fork()["metadata"]["labels"] = json!({"team": "x"});
    it.fork()["metadata"]["annotations"] = json!({crate::json::LAST_APPLIED: "{}"});
    let own = it.fork().clone();
    let matches = json!([{"headers": [{"name": "user", "type": "Exact", "value": "a"}]}]);
    for (step, mut expected) in [
        (1, json!({"canaryWeight": 20, "stableWeight": 80})),
        (3, json!({"canaryWeight": -1, "stableWeight": 101, "matches": matches})),
    ] {
        it.step(step);
        expected["data"] = json!({"spec": {"a": 1}, "labels": {"team": "x"}});
        (expected["stableService"], expected["canaryService"]) =
            (json!("web"), json!("web-canary"));
        assert_eq!(it.fork()["spec"], json!({"got": expected.to_string()}));
        assert_eq!(it.fork()["metadata"]["labels"], Value::Null, "what it omits is removed");
        assert_eq!(it.site.ask(|it| it.found().split), it.site.spec().steps[step - 1]);
    }
    assert_eq!(it.restored(), own);
}

#[test]
fn empty_tables_survive_a_copy_by_hand() {
    let mut it = Scripted::new("return {spec = {tls = {}, hosts = {}, new = {}, a = 1}}", &spec());
    it.step(1);
    assert_eq!(it.fork()["spec"], json!({"tls": {}, "hosts": [], "a": 1}));
}

#[test]
fn a_large_number_is_not_rounded() {
    let large = json!([i64::MAX, i64::MAX - 9999]);
    let mut it = Scripted::new("obj.data.spec.a = 1 return obj.data", &json!({"max": large}));
    it.step(1);
    assert_eq!(it.fork()["spec"], json!({"max": large, "a": 1}));
}

#[test]
fn every_step_is_tried_first() {
    for (source, words) in [
        ("", "Fork shop needs the script lua.traffic.routing.Fork.mesh.example"),
        ("assert(not obj.matches) return {spec = {a = 1}}", "Fork shop cannot route step 3"),
        ("\nerror('no')", "fails at line 2: no"),
        ("return obj", "returns no spec"),
        ("return {1}", "returns no spec"),
        ("return obj.data", "changes nothing"),
        ("obj.data.labels = {a = 1} return obj.data", "labels whose a is no string"),
        ("return {spec = {a = ('x'):rep(2e5)}}", "more than the 128 KiB"),
    ] {
        let problem = Scripted::new(source, &spec()).problem();
        assert!(problem.contains(words), "{source}: {problem}");
    }
    assert_eq!(Scripted::new(SPLIT, &spec()).problem(), "");
}

#[test]
fn a_broken_script_keeps_the_share_unless_that_has_to_shrink() {
    for broken in ["", "error('no')", "return obj.data"] {
        for lower in [Split::share(5), Split::CLOSED] {
            let mut it = Scripted::new(SPLIT, &spec());
            it.step(1);
            it.source = broken;
            assert_eq!((it.step(1), it.step(2), it.found()), (0, 0, Some(Split::share(20))));
            it.route(&routing(Some(lower)));
            assert_eq!(*it.fork(), object("shop", &spec()));
        }
    }
}

#[test]
fn defaults_cause_no_write_and_an_apply_does() {
    let mut it = Scripted::new(SPLIT, &spec());
    it.step(1);
    it.fork()["spec"]["rules"][0]["to"][2]["kind"] = json!("Service");
    assert_eq!((it.found(), it.step(1)), (Some(Split::share(20)), 0));
    it.fork()["spec"] = spec();
    assert_eq!((it.found(), it.step(1)), (None, 1));
}

#[test]
fn a_lost_record_comes_back_from_the_canary_service() {
    for lost in [json!({}), json!({RECORD: "{"})] {
        let mut it = Scripted::new(SPLIT, &spec());
        it.step(2);
        it.fork()["metadata"]["annotations"] = lost;
        assert_eq!(it.restored()["spec"], spec());
    }
}

#[test]
fn a_canary_backend_of_the_users_own_stays() {
    let source = "local to = obj.data.spec.to
                  to[1].weight, to[2].weight = obj.stableWeight, obj.canaryWeight return obj.data";
    let mut own =
        json!({"to": [{"host": "web", "weight": 100}, {"host": "web-canary", "weight": 0}]});
    let mut it = Scripted::new(source, &own);
    it.step(2);
    for spec in [&mut own, &mut it.fork()["spec"]] {
        spec["to"][1]["port"] = json!(81);
    }
    assert_eq!(it.restored()["spec"], own);
}

/// The release of Service `api`, on the same Fork.
fn neighbour(first: &mut Scripted) -> Scripted {
    let mut other = Scripted::new(first.source, &spec());
    let renamed =
        json!(other.site.rollout).to_string().replace("web", "api").replace("release", "other");
    other.site.rollout = serde_json::from_str(&renamed).unwrap();
    other.fork().clone_from(first.fork());
    other
}

#[test]
fn two_releases_share_an_object() {
    for (ours, theirs) in [(1, 1), (1, 3), (3, 2), (3, 3)] {
        let mut web = Scripted::new(SPLIT, &spec());
        let mut alone = neighbour(&mut web);
        alone.step(theirs);
        web.step(ours);
        let before = web.fork().clone();
        let mut api = neighbour(&mut web);
        assert_eq!(api.problem(), "");
        api.step(theirs);
        web.fork().clone_from(api.fork());
        assert!(web.found().is_some() && api.found().is_some() && web.step(ours) == 0);
        assert_eq!(web.restored(), *alone.fork());
        assert_eq!(api.restored(), before);
    }
    let mut web =
        Scripted::new("obj.data.spec.canary = obj.canaryService return obj.data", &spec());
    web.step(1);
    assert!(
        neighbour(&mut web).problem().contains("the same fields as for the release of release:web")
    );
}

#[test]
fn two_releases_lose_their_records_at_once() {
    for (ours, theirs) in [(1, 1), (1, 3), (3, 2), (3, 3)] {
        let mut web = Scripted::new(SPLIT, &spec());
        web.step(ours);
        let mut api = neighbour(&mut web);
        api.step(theirs);
        web.lose_record();
        api.lose_record();
        api.step(theirs);
        web.fork().clone_from(api.fork());
        *api.fork() = web.restored();
        let left = api.fork()["spec"].to_string();
        assert!(left.contains("api-canary") && !left.contains("web-canary"), "{left}");
        assert_eq!(api.restored(), object("shop", &spec()), "{ours}, {theirs}");
    }
}

#[test]
fn a_release_of_openkruise_is_taken_over() {
    let mut ours = Scripted::new(SPLIT, &spec());
    ours.step(1);
    let routed = ours.fork()["spec"].clone();
    let taken = |saved: &str| {
        let mut it = Scripted::new(SPLIT, &routed);
        it.fork()["metadata"]["annotations"] = json!({original::ANNOTATION: saved});
        it
    };
    let saved = json!({"spec": spec()}).to_string();
    let mut it = taken(&saved);
    assert_eq!(it.found(), Some(Split::share(20)));
    it.step(1);
    assert_eq!(it.fork(), ours.fork());
    assert_eq!(taken(&saved).restored(), object("shop", &spec()));
    for unreadable in ["", "{}", "null", &saved[1..]] {
        assert!(taken(unreadable).problem().contains("unreadable"), "{unreadable}");
        assert_eq!(taken(unreadable).restored()["spec"], routed);
    }
}
