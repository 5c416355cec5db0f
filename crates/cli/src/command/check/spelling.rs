//! A misspelt numerator reads as zero, and so would pass every release. A service without errors has no series
//! either, so only a metric or a label that does not exist gets a warning.

use std::collections::BTreeSet;

use engine::analysis::{Check, Language};
use sources::promql;

use super::live::Asker;

/// Matchers that select by a label's presence, which the series of successes are meant to lack.
const PRESENCE: [&str; 2] = [r#"!="""#, r#"=~".+""#];

pub(super) async fn warning(asker: &Asker<'_>, check: &Check) -> Option<String> {
    let query = check.query().filter(|it| it.language == Language::PromQl)?;
    let (numerator, denominator) = (&query.query, query.divided_by.as_ref()?);
    let (since, _) = asker.spec.history(asker.at - asker.spec.duration());
    if asker.has_series(query, numerator, since).await? {
        return None;
    }
    let warning = |why: &str| {
        format!(
            "the numerator of {} has no series since {since}, so it counts as zero, and {why}; make \
             sure that it is spelt right",
            check.name
        )
    };
    for metric in &metrics(numerator) - &metrics(denominator) {
        if !asker.has_series(query, &format!("count({metric})"), asker.at).await? {
            return Some(warning(&format!("Prometheus has no metric {metric}")));
        }
    }
    // With several labels, each may be meant for other series, as with HTTP and gRPC.
    let unlabelled = promql::unlabelled(query)?;
    let compact = numerator.replace(' ', "").replace('\'', "\"");
    let labelled = unlabelled.replace(r#"="""#, r#"!="""#).replace("!!=", "!=");
    let is_unknown = !PRESENCE.iter().any(|it| compact.contains(it))
        && asker.has_series(query, &unlabelled, since).await?
        && !asker.has_series(query, &labelled, since).await?;
    is_unknown.then(|| warning("no series has the label by which it selects"))
}

/// The names that stand before matchers or a range.
fn metrics(query: &str) -> BTreeSet<&str> {
    let is_in_name = |c: char| c.is_ascii_alphanumeric() || "_:".contains(c);
    let code = query.split(['"', '\'', '`']).step_by(2);
    let heads = code.flat_map(|code| code.rsplit(['{', '[']).skip(1));
    let names = heads.filter_map(|head| head.trim_end().rsplit(|c| !is_in_name(c)).next());
    names.filter(|name| !name.is_empty()).collect()
}
