//! Refuses Pods that ask for more than the server's settings allow in their stage.

use bedrock::pod_security::{Level, Target};

use super::Planner;
use crate::decide::version::field_errors;
use crate::{ErrorCode, Refusal};

/// How many fields the sentence names. The evidence has the others too.
const NAMED: usize = 5;

impl Planner<'_> {
    pub(super) fn check_pod_security(&self, cluster: &str) -> Result<(), Refusal> {
        let (service, stage) = (&self.release.service, &self.release.stage);
        let level = self.input.viewer.settings.pod_security(stage);
        let target = Target::new(self.input.file, service, stage, cluster)?;
        let mut errors = target.check(level, &self.input.version.bedrock);
        let Some(first) = errors.first() else { return Ok(()) };

        let exceeds = match level {
            Some(level) => format!("the Pod Security level {level} of {stage}"),
            None => format!("the Pod Security level baseline, which limits pod_spec in {stage}"),
        };
        let mut fields: Vec<String> = errors
            .iter()
            .take(NAMED)
            .map(|it| format!("{} (line {})", it.message, it.line))
            .collect();
        fields.extend((errors.len() > NAMED).then(|| format!("and {} more", errors.len() - NAMED)));
        let detail = format!("{service} in {cluster} exceeds {exceeds}: {}.", fields.join("; "));

        let setting = match level {
            Some(Level::Restricted) => "a lower podSecurity",
            _ => "podSecurity: privileged",
        };
        let otherwise = format!("Or have {setting} set for {stage} in the server's settings.");
        let remedy = format!("Line {}: {} {otherwise}", first.line, first.remedy);
        // The page shows these in place of the sentence.
        for error in &mut errors {
            error.message = format!("in {cluster}, {}. That exceeds {exceeds}", error.message);
            error.remedy = format!("{} {otherwise}", error.remedy);
        }
        let refusal = Refusal::new(ErrorCode::PodSecurityExceeded, detail);
        Err(refusal.with_remedy(remedy).with_evidence(field_errors(errors)))
    }
}
