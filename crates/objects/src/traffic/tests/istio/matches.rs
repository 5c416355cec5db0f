//! The rules that a step's matches add.

use serde_json::{Value, json};

use super::super::by_header;
use super::{DELEGATE, ROUTE, Site, object, site, to};

fn matching(rules: &Value, wanted: &Value) -> Site {
    site(rules, &json!([{"matches": [wanted]}]))
}

fn path(kind: &str, value: &str) -> Value {
    json!({"path": {"type": kind, "value": value}})
}

#[test]
fn a_copy_keeps_all_of_its_rule_and_stands_right_before_it() {
    let other = json!({"match": [{"uri": {"prefix": "/a/b"}}], "route": to("other")});
    let own = json!({
        "name": "main", "match": [{"uri": {"prefix": "/a"}, "gateways": ["edge"]}],
        "rewrite": {"uri": "/"}, "timeout": "1s", "retries": {"attempts": 2},
        "route": to("web=10 other=90"),
    });
    let query =
        json!({"queryParams": [{"name": "Q", "value": "a|b", "type": "RegularExpression"}]});
    let step = json!({"traffic": "20%", "matches": [by_header("X-Beta", "1"), query]});
    let mut copy = own.clone();
    (copy["name"], copy["route"]) = (json!("main.sluice-canary-web"), to("web-canary=10 other=90"));
    let (mut first, mut second) = (copy.clone(), copy);
    first["match"][0]["headers"] = json!({"x-beta": {"exact": "1"}});
    second["match"][0]["queryParams"] = json!({"Q": {"regex": "a|b"}});
    let mut routed = site(&json!([other, own]), &json!([step])).at_first_step();
    assert_eq!(*routed.http(), json!([other, first, second, own]), "matches override the share");
}

#[test]
fn a_path_narrows_the_match_and_the_rewrite_follows() {
    for (own, wanted, uri, rewrite) in [
        (json!({"prefix": "/a"}), path("PathPrefix", "/a/b"), json!({"prefix": "/a/b"}), "/new/b"),
        (json!({"prefix": "/a"}), path("Exact", "/ab"), json!({"exact": "/ab"}), "/newb"),
        (json!({"prefix": "/a/b"}), path("PathPrefix", "/a"), json!({"prefix": "/a/b"}), "/new"),
        (
            json!({"prefix": "/a/b"}),
            path("RegularExpression", "/a.*"),
            json!({"prefix": "/a/b"}),
            "/new",
        ),
        (json!({"regex": "/a/[0-9]+"}), path("Exact", "/a/1"), json!({"exact": "/a/1"}), "/new"),
        (
            json!({"regex": "/a/[0-9]+"}),
            path("PathPrefix", "/a"),
            json!({"regex": "/a/[0-9]+"}),
            "/new",
        ),
    ] {
        let rule = json!({"match": [{"uri": own}], "rewrite": {"uri": "/new"}, "route": to("web")});
        let copy = matching(&json!([rule]), &wanted).at_first_step().http()[0].take();
        assert_eq!(copy["match"], json!([{"uri": uri}]));
        assert_eq!(copy["rewrite"]["uri"], rewrite, "{own} and {wanted}");
    }
}

#[test]
fn matches_that_cannot_be_expressed_are_refused() {
    let rule = json!([{"match": [{"uri": {"prefix": "/a"}}], "rewrite": {"uri": "/"}, "route": to("web")}]);
    for (wanted, words) in [
        (path("PathPrefix", "/b"), "has no http rule that a matching request"),
        (path("RegularExpression", "/b/[0-9]+"), "has no http rule that a matching request"),
        (path("RegularExpression", ".*x"), "would need both /a and .*x for uri"),
        (path("RegularExpression", "/a/[0-9]+"), "rewrites the path /a"),
    ] {
        matching(&rule, &wanted).is_refused_for(words);
    }
    let mut site = matching(&rule, &by_header("a", "1"));
    site.edit(ROUTE)["spec"] = json!({"hosts": ["web"], "tcp": [{"route": to("web")}]});
    site.is_refused_for("VirtualService shop cannot route step 1: it has no http rule");
}

#[test]
fn a_copy_in_a_delegate_stays_within_its_root() {
    let outer = json!({"uri": {"prefix": "/a"}, "sourceNamespace": "shop"});
    let root =
        json!([{"match": [outer], "rewrite": {"uri": "/new"}, "delegate": {"name": "inner"}}]);
    // Istio drops the first rule, so a copy must not bring it to life.
    let dropped = json!({"match": [{"uri": {"prefix": "/"}}], "route": to("web")});
    let inner = json!({"http": [dropped, {"route": to("web")}]});
    let delegating = |wanted: &Value| {
        let mut site = matching(&root, wanted);
        site.objects.insert(DELEGATE, object("inner", &inner));
        site
    };
    let routed = delegating(&path("PathPrefix", "/a/b")).at_first_step();
    assert_eq!(routed.destinations(DELEGATE), ["web", "web-canary", "web"]);
    let copy = &routed.objects[&DELEGATE]["spec"]["http"][1];
    assert_eq!(copy["match"], json!([{"uri": {"prefix": "/a/b"}, "sourceNamespace": "shop"}]));
    assert_eq!(copy["rewrite"]["uri"], "/new/b");

    delegating(&path("RegularExpression", "/a/[0-9]")).is_refused_for("Istio cannot join");
    let mut without_root = matching(&root, &path("Exact", "/a"));
    without_root.edit(ROUTE)["spec"] = inner;
    without_root.is_refused_for("name the root");
}
