//! Checks a `bedrock.yaml`, which is no Kubernetes object.

use super::{LintReport, LocatedFinding};

/// Goes by the keys, since standard input has no name, and by the name if they are misspelt.
pub(crate) fn is_bedrock(file: &str, text: &str) -> bool {
    let documents = resources::parse(text).unwrap_or_default();
    let has = |key| documents.iter().any(|document| document.get(key).is_some());
    !has("apiVersion") && (has("services") || file.ends_with("bedrock.yaml"))
}

pub(super) fn lint(file: &str, text: &str, report: &mut LintReport) {
    let (severity, findings) = match bedrock::parse(text) {
        Ok(parsed) => ("warning", bedrock::warnings(&parsed, text)),
        Err(errors) => ("error", errors),
    };
    // A file with mistakes has services too.
    let documents = resources::parse(text).unwrap_or_default();
    let services = documents.iter().filter_map(|it| Some(it["services"].as_object()?.len()));
    *report.services.get_or_insert(0) += services.sum::<usize>();
    report.remarks.extend(findings.into_iter().map(|finding| LocatedFinding {
        file: file.to_owned(),
        line: finding.line,
        column: finding.column,
        severity,
        object: String::new(),
        path: finding.path,
        message: format!("{}. {}", finding.message, finding.remedy),
    }));
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_bedrock_yaml_is_recognized_and_checked() {
        let text = bedrock::SAMPLE.replace("phases:", "phase:");
        assert!(is_bedrock("<stdin>", &text) && is_bedrock("app/bedrock.yaml", "service: {}"));
        assert!(!is_bedrock("bedrock.yaml", "apiVersion: v1\nkind: Service"));
        let mut report = LintReport::default();
        lint("good.yaml", bedrock::SAMPLE, &mut report);
        lint("bad.yaml", &text, &mut report);
        let [warning, finding] = report.remarks.as_slice() else { panic!("{report:?}") };
        assert!(warning.severity == "warning" && warning.message.contains("no readiness probe"));
        assert_eq!((finding.line, finding.column, finding.severity), (21, 10, "error"));
        assert_eq!(finding.message, "unknown key \"phase\". Write \"phases\".");
    }
}
