//! Checks a `bedrock.yaml`, which is no Kubernetes object.

use resources::Severity;

use super::report::LocatedFinding;
use crate::file::ManifestFile;

pub(super) fn check(file: &ManifestFile) -> impl Iterator<Item = LocatedFinding> {
    let text = &file.text;
    let (severity, findings) = match bedrock::parse(text) {
        Ok(parsed) => (Severity::Warning, bedrock::warnings(&parsed, text)),
        Err(errors) => (Severity::Error, errors),
    };
    findings.into_iter().map(move |finding| LocatedFinding {
        file: file.name.clone(),
        line: finding.line,
        column: finding.column,
        severity,
        object: String::new(),
        path: finding.path,
        message: format!("{}. {}", finding.message, finding.remedy),
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_bedrock_yaml_is_recognized_and_checked() {
        let text = bedrock::SAMPLE.replace("phases:", "phase:");
        let file = |name: &str, text: &str| ManifestFile::parse(name.into(), text.into());
        assert!(
            file("<stdin>", &text).is_bedrock()
                && file("app/bedrock.yaml", "service: {}").is_bedrock()
        );
        assert!(!file("bedrock.yaml", "apiVersion: v1\nkind: Service").is_bedrock());
        let files = [file("good.yaml", bedrock::SAMPLE), file("bad.yaml", &text)];
        let remarks = Vec::from_iter(files.iter().flat_map(check));
        let [warning, finding] = remarks.as_slice() else { panic!("{remarks:?}") };
        assert!(
            warning.severity == Severity::Warning && warning.message.contains("no readiness probe")
        );
        assert_eq!((finding.line, finding.column, finding.severity), (21, 10, Severity::Error));
        assert_eq!(finding.message, "unknown key \"phase\". Write \"phases\".");
    }
}
