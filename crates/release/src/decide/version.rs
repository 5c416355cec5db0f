//! Checks a new version.

use bedrock::{Bedrock, BedrockError, RenderError};
use serde_json::json;

use super::narrow;
use crate::ids::short_hash;
use crate::limits::TEXT_CHARACTERS;
use crate::model::{Moment, VersionRequest};
use crate::record::{StageClusters, VersionRecord};
use crate::{ErrorCode, Evidence, FieldError, Refusal};

/// The version that a request describes, and its parsed file.
pub fn from_request(
    request: &VersionRequest,
    by: &str,
    now: Moment,
) -> Result<(VersionRecord, Bedrock), Refusal> {
    let file = parse(&request.bedrock)?;
    file.check_images(&request.service, &request.images)?;
    let mut git = request.git.clone().unwrap_or_default();
    git.branch = short_text("/git/branch", git.branch.as_deref())?;
    git.commit = short_text("/git/commit", git.commit.as_deref())?;
    git.origin =
        short_text("/git/origin", git.origin.as_deref())?.as_deref().map(super::git::normalized);
    let name = request.version.clone().unwrap_or_else(|| {
        format!("custom-{}", short_hash(&json!([request.bedrock, request.images, git])))
    });
    let edge = |c: char| c.is_ascii_alphanumeric();
    if !(name.len() <= 63
        && name.starts_with(edge)
        && name.ends_with(edge)
        && name.chars().all(|c| edge(c) || "-_.".contains(c)))
    {
        return Err(Refusal::invalid("/version", "The version is not a valid label value.")
            .with_remedy("Use up to 63 letters and digits, with '-', '_' or '.' between them."));
    }
    let version = VersionRecord {
        service: request.service.clone(),
        name,
        bedrock: request.bedrock.clone(),
        images: request.images.clone(),
        git,
        title: short_text("/title", request.title.as_deref())?,
        created: now,
        created_by: by.to_owned(),
    };
    Ok((version, file))
}

/// Refuses to give a known name to other content.
pub fn check_same(known: &VersionRecord, new: &VersionRecord) -> Result<(), Refusal> {
    let differs = [
        ("another bedrock.yaml", known.bedrock != new.bedrock),
        ("other images", known.images != new.images),
        ("another commit", known.git.commit != new.git.commit),
    ];
    let Some((what, _)) = differs.into_iter().find(|(_, differs)| *differs) else { return Ok(()) };
    let VersionRecord { service, name, created_by, created, .. } = known;
    let detail = format!("{created_by} registered {service} {name} at {created} with {what}.");
    Err(Refusal::new(ErrorCode::VersionTaken, detail)
        .with_remedy("Give this version another name."))
}

pub fn stages(file: &Bedrock, service: &str) -> Result<StageClusters, Refusal> {
    Ok(file
        .service(service)?
        .stages
        .iter()
        .map(|(name, stage)| (name.clone(), stage.clusters.clone()))
        .collect())
}

pub fn parse(text: &str) -> Result<Bedrock, Refusal> {
    bedrock::parse(text).map_err(|errors| {
        let first = errors.first();
        let detail = first.map(ToString::to_string).unwrap_or_default();
        let remedy = first.map(|error| error.remedy.clone());
        Refusal { remedy, ..Refusal::new(ErrorCode::InvalidBedrock, detail) }
            .with_evidence(field_errors(errors))
    })
}

pub(super) fn field_errors(errors: Vec<BedrockError>) -> Evidence {
    let fields = errors.into_iter().map(|error| FieldError {
        pointer: "/bedrock".to_owned(),
        line: Some(narrow(error.line)),
        column: Some(narrow(error.column)),
        path: Some(error.path),
        message: error.message,
        remedy: Some(error.remedy),
    });
    Evidence::Fields(fields.collect())
}

/// Trims free text. Blank counts as absent.
pub(super) fn short_text(pointer: &str, text: Option<&str>) -> Result<Option<String>, Refusal> {
    match text.map(str::trim).filter(|text| !text.is_empty()) {
        Some(text) if text.chars().count() > TEXT_CHARACTERS => Err(Refusal::invalid(
            pointer,
            format!("{} has more than {TEXT_CHARACTERS} characters.", &pointer[1..]),
        )
        .with_remedy("Shorten it.")),
        text => Ok(text.map(str::to_owned)),
    }
}

/// Refuses a list of clusters that is longer than any stage's.
pub(super) fn check_cluster_count(clusters: &[String]) -> Result<(), Refusal> {
    let most = bedrock::limits::CLUSTERS;
    if clusters.len() <= most {
        return Ok(());
    }
    Err(Refusal::invalid("/clusters", format!("clusters has more than {most} entries."))
        .with_remedy("Name each cluster once."))
}

impl From<RenderError> for Refusal {
    fn from(error: RenderError) -> Self {
        Self::invalid(error.pointer, error.message).with_remedy(error.remedy)
    }
}
