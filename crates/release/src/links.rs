//! Links to people's dashboards and logs, from the templates in the settings.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use url::{Url, form_urlencoded};

use crate::model::Link;

const NAMES: [&str; 7] = ["cluster", "namespace", "workload", "pod", "service", "stage", "version"];

/// A link whose address has placeholders such as `${pod}`. Other braces are text, as in the JSON
/// that Grafana and Kibana put in their addresses.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct LinkTemplate {
    pub label: String,
    pub url: String,
}

/// A workload, or one of its Pods.
#[derive(Clone, Copy, Debug, Default)]
pub struct LinkSubject<'a> {
    pub cluster: &'a str,
    pub namespace: &'a str,
    pub workload: &'a str,
    pub pod: Option<&'a str>,
    pub service: Option<&'a str>,
    pub stage: Option<&'a str>,
    pub version: Option<&'a str>,
}

impl<'a> LinkSubject<'a> {
    fn value(self, name: &str) -> Option<&'a str> {
        let Self { cluster, namespace, workload, pod, service, stage, version } = self;
        let values = [Some(cluster), Some(namespace), Some(workload), pod, service, stage, version];
        values[NAMES.iter().position(|it| *it == name)?]
    }
}

impl LinkTemplate {
    /// Returns the first mistake, after the name of its field.
    pub(crate) fn check(&self) -> Result<(), String> {
        if self.label.trim().is_empty() {
            return Err("label is empty. Give the text of the link.".to_owned());
        }
        let sample = self.fill(|name| NAMES.contains(&name).then_some("0")).map_err(|found| {
            format!("url: {found} is not a placeholder. Write one of ${{{}}}.", NAMES.join("}, ${"))
        })?;
        let is_web = ["https://", "http://"].iter().any(|scheme| self.url.starts_with(scheme));
        // A host that ends in a number would have to be an IP address.
        let parsed = Url::parse(&sample).or_else(|_| Url::parse(&sample.replace('0', "a")));
        match parsed.ok().filter(|_| is_web) {
            None => Err("url is not a web address. Start it with https:// and a host.".to_owned()),
            Some(url) if !url.username().is_empty() || url.password().is_some() => {
                Err("url has credentials, which every viewer would see. Remove them.".to_owned())
            }
            Some(_) => Ok(()),
        }
    }

    /// `None` if it needs a value that the subject lacks. A Pod only gets the links that name it.
    pub(crate) fn link(&self, subject: LinkSubject<'_>) -> Option<Link> {
        let url = self.fill(|name| subject.value(name)).ok()?;
        (subject.pod.is_none() || self.url.contains("${pod}"))
            .then(|| Link { label: self.label.clone(), url })
    }

    /// The error is the placeholder that has no value.
    fn fill<'a>(&self, value: impl Fn(&str) -> Option<&'a str>) -> Result<String, String> {
        let mut parts = self.url.split("${");
        let mut url = parts.next().unwrap_or_default().to_owned();
        for part in parts {
            let (name, text) = part.split_once('}').ok_or_else(|| format!("${{{part}"))?;
            let value = value(name).ok_or_else(|| format!("${{{name}}}"))?;
            // Only a query reads `+` as a space.
            let escaped: String = form_urlencoded::byte_serialize(value.as_bytes()).collect();
            url += &escaped.replace('+', "%20");
            url += text;
        }
        Ok(url)
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;
    use proptest::test_runner::RngSeed;

    use super::*;

    fn template(url: &str) -> LinkTemplate {
        LinkTemplate { label: "Logs".into(), url: url.into() }
    }

    #[test]
    fn a_mistake_in_a_template_is_named() {
        for (url, expected) in [
            ("https://grafana.${cluster}/d?left={\"pod\":\"${pod}\"}", ""),
            ("http://127.0.0.1:3000/${namespace}", ""),
            (
                "https://a.example/${node}",
                "${node} is not a placeholder. Write one of ${cluster}, ",
            ),
            ("https://a.example/${pod", "${pod is not a placeholder"),
            ("javascript:alert(1)//${pod}", "not a web address"),
            ("${cluster}://a.example", "not a web address"),
            ("https://", "not a web address"),
            ("https://me:secret@a.example", "has credentials"),
        ] {
            let error = template(url).check().err().unwrap_or_default();
            assert!(error.contains(expected) && error.is_empty() == expected.is_empty(), "{url}");
            assert!(!error.contains("secret"));
        }
    }

    #[test]
    fn a_link_goes_with_the_pod_or_the_workload_and_needs_all_its_values() {
        let workload = LinkSubject { cluster: "eu 1", workload: "db", ..LinkSubject::default() };
        let pod = LinkSubject { pod: Some("db-0"), ..workload };
        for (path, expected) in [
            ("${cluster}/${workload}", [Some("eu%201/db"), None]),
            ("${workload}?q={${pod}}", [None, Some("db?q={db-0}")]),
            ("${service}", [None, None]),
        ] {
            let template = template(&format!("https://a/{path}"));
            let found = [workload, pod].map(|it| template.link(it).map(|link| link.url));
            assert_eq!(found, expected.map(|it| it.map(|path| format!("https://a/{path}"))));
        }
    }

    proptest! {
        #![proptest_config(ProptestConfig { rng_seed: RngSeed::Fixed(1), ..Default::default() })]

        #[test]
        fn a_value_stays_one_value(cluster in "(\\PC|[&#=+%/?$ {}]){0,12}") {
            let subject = LinkSubject { cluster: &cluster, ..LinkSubject::default() };
            let link = template("https://a.example/?c=${cluster}&d=1").link(subject).unwrap();
            let url = Url::parse(&link.url).unwrap();
            let pairs: Vec<_> = url.query_pairs().into_owned().collect();
            prop_assert_eq!(pairs, [("c".to_owned(), cluster), ("d".to_owned(), "1".to_owned())]);
        }

        #[test]
        fn an_accepted_template_is_filled_completely(rest in "(\\$|\\{|\\}|pod|\\$\\{pod\\}|/|é){0,8}") {
            let template = template(&format!("https://a.example/{rest}"));
            let filled = template.fill(|name| (name == "pod").then_some("db-0"));
            prop_assert_eq!(template.check().is_ok(), filled.is_ok());
            prop_assert_eq!(filled.unwrap_or_default().find("${"), None);
        }
    }
}
