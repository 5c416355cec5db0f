//! The variables in a query to Datadog.

use engine::analysis::Query;

use crate::question::Question;

/// Kubernetes cuts a workload's name to this length in the names of its Pods.
const LONGEST_PREFIX: usize = 57;

/// `$pods` selects by the workload's name, so that one short query covers any number of Pods. The analysis ignores
/// the series of other Pods.
pub(super) fn expand(question: Question<'_>, query: &Query, text: &str) -> String {
    let Question { variables, spec, .. } = question;
    let namespace_label = query.namespace_label.as_ref().unwrap_or(&spec.namespace_label);
    let prefix: String = format!("{}-", variables.name).chars().take(LONGEST_PREFIX).collect();
    let cluster =
        variables.cluster_label.map(|it| format!("{it}:{}", tag_value(variables.cluster)));
    let tags = cluster.into_iter().chain([
        format!("{namespace_label}:{}", tag_value(variables.namespace)),
        format!("{}:{}*", spec.pod_label_of(query), tag_value(&prefix)),
    ]);
    // Datadog refuses a filter that has both commas and words for its logic.
    let has_words =
        [" and ", " or ", " in ", "not "].iter().any(|it| text.to_lowercase().contains(it));
    let pods = Vec::from_iter(tags).join(if has_words { " AND " } else { "," });
    variables.replace(text, Some(&pods), tag_value)
}

/// As Datadog stores it, which also leaves nothing that could end a filter.
pub(super) fn tag_value(text: &str) -> String {
    let keep = |c: char| if c.is_alphanumeric() || "_-:./".contains(c) { c } else { '_' };
    text.to_lowercase().chars().map(keep).collect()
}
