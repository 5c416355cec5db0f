//! Which namespaces `web` in `dev` may name in the cluster `a`, whose own is `lab`.

use super::fixtures::cluster;
use crate::decide::namespace::{Destination, NamespaceSet};
use crate::live::{ClusterCache, FleetCache};
use crate::model::LaunchRequest;
use crate::{Claim, ReleaseSettings};

/// `b` has the same API server and the namespace `live`. `c` has another server.
fn fleet() -> FleetCache {
    let entry = |(name, server, namespace): (&str, &str, &str)| {
        let mut cache = ClusterCache { address: Some(server.into()), ..cluster(&[]) };
        cache.own.namespace = namespace.into();
        (name.to_owned(), cache)
    };
    [("a", "one", "lab"), ("b", "one", "live"), ("c", "two", "live")].map(entry).into()
}

/// The clusters and the namespaces that `dev` and `prod` list, as words.
fn settings(dev: [&str; 2], prod: [&str; 2]) -> ReleaseSettings {
    let words = |text: &str| Vec::from_iter(text.split_whitespace().map(str::to_owned));
    let mut settings = ReleaseSettings::new("");
    for (index, [clusters, namespaces]) in [(0, dev), (2, prod)] {
        settings.stages[index].clusters = Some(words(clusters)).filter(|it| !it.is_empty());
        settings.stages[index].namespaces = words(namespaces);
    }
    settings
}

fn ask<T>(
    settings: &ReleaseSettings,
    namespace: Option<&str>,
    claims: &[Claim],
    question: impl FnOnce(Destination<'_>) -> T,
) -> T {
    let request =
        &LaunchRequest { service: "web".into(), stage: "dev".into(), ..LaunchRequest::default() };
    let (clusters, fleet) = (&["a".to_owned()], &fleet());
    question(Destination { request, namespace, clusters, claims, settings, fleet })
}

fn names(set: &NamespaceSet) -> String {
    Vec::from_iter(set.iter().map(|(_, namespace)| namespace.as_str())).join(" ")
}

#[test]
fn a_namespace_is_open_if_the_stage_lists_it_and_no_other_has_it_on_that_server() {
    let (unlisted, reserved) = (Some("limits dev to"), Some("gives that namespace to prod"));
    for (case, namespace, dev, prod, expected) in [
        ("its own", "lab", ["", ""], ["b", "lab"], None),
        ("listed", "data", ["", "data"], ["b", ""], None),
        ("listed for another stage", "data", ["", "search"], ["", "data"], unlisted),
        ("the own of a reserved name", "live", ["", "live"], ["b", ""], reserved),
        ("the own of an open name", "live", ["a", "live"], ["c", ""], None),
        ("the own of a shared name", "live", ["a b", "live"], ["b", ""], None),
        ("both list it on one server", "data", ["a", "data"], ["b", "data"], reserved),
        ("both list it on two servers", "data", ["a", "data"], ["c", "data"], None),
        ("both list it and the cluster", "data", ["a", "data"], ["a b", "data"], None),
    ] {
        ask(&settings(dev, prod), Some(namespace), &[], |it| {
            match (it.check("a"), expected) {
                (Ok(()), None) => {}
                (Err(refusal), Some(words)) if refusal.detail.contains(words) => {}
                (found, _) => panic!("{case}: {found:?}"),
            }
            let is_watched = expected.is_none() && namespace != "lab";
            assert_eq!(names(&it.to_watch()), if is_watched { namespace } else { "" }, "{case}");
        });
    }
}

#[test]
fn only_a_service_without_a_record_is_looked_for_and_only_where_it_may_run() {
    let claim = |cluster: &str| Claim {
        service: "web".into(),
        stage: "dev".into(),
        cluster: cluster.into(),
        namespace: None,
        retired: false,
    };
    for (case, listed, reserved, claims, expected) in [
        ("no list", "", "", vec![], ""),
        ("new", "data live", "", vec![], "data live"),
        ("launched", "data live", "", vec![claim("a")], ""),
        ("launched under the other name", "data live", "", vec![claim("b")], "data"),
        ("launched on another server", "data live", "", vec![claim("c")], "data live"),
        ("reserved", "data live", "b", vec![], "data"),
    ] {
        let questions =
            ask(&settings(["", listed], [reserved, ""]), None, &claims, |it| it.questions());
        assert_eq!(names(&questions.search), expected, "{case}");
        assert!(questions.exist.is_empty(), "{case}");
    }
}

#[test]
fn the_settings_take_only_whole_names() {
    let error = settings(["", "data team-*"], ["", ""]).check().unwrap_err();
    assert!(error.starts_with(r#"stages[0].namespaces: "team-*" is not a valid name"#), "{error}");
}
