//! Finds or stores the version that a request is about.

use bedrock::Bedrock;
use release::decide::version;
use release::model::{AuditEntry, LaunchRequest, ReleaseEvent, VersionRequest, VersionView};
use release::record::VersionRecord;
use release::{Call, Caller, Refusal};

use super::{Releases, ServiceError};
use crate::store::Tx;

/// A version that a request names or describes.
pub(super) struct ResolvedVersion {
    pub record: VersionRecord,
    pub file: Bedrock,
    pub is_new: bool,
}

impl Releases {
    pub(super) async fn describe_version(
        &self,
        tx: &mut Tx,
        caller: &Caller,
        request: &VersionRequest,
    ) -> Result<ResolvedVersion, ServiceError> {
        let (new, file) = version::from_request(request, &caller.name, self.now())?;
        let known = tx.version(&new.service, &new.name).await?;
        match &known {
            Some(known) => version::check_same(known, &new)?,
            None => version::check_names(
                &new.service,
                &version::stages(&file, &new.service)?,
                &self.0.catalog.borrow(),
            )?,
        }
        Ok(ResolvedVersion { is_new: known.is_none(), record: known.unwrap_or(new), file })
    }

    /// Makes a version known. Also returns whether it is new.
    pub async fn register_version(
        &self,
        call: &Call,
        request: &VersionRequest,
    ) -> Result<(bool, VersionView), ServiceError> {
        let mut entry = AuditEntry {
            service: Some(request.service.clone()),
            after: request.version.clone(),
            ..call.audit_entry("register", self.now())
        };
        let result = async {
            call.caller.permissions.may_release(&request.service, None)?;
            let mut tx = self.database().begin().await?;
            if let Some((status, answer)) = tx.replay(call, self.now()).await? {
                return Ok((status == 201, answer));
            }
            let version = self.describe_version(&mut tx, &call.caller, request).await?;
            store_version(&mut tx, &call.caller, &version).await?;
            entry.after = Some(version.record.name.clone());
            if version.is_new {
                tx.audit(&entry).await?;
            }
            let view = self.version_view(&mut tx, &call.caller, version.record).await?;
            Ok((
                version.is_new,
                self.commit(tx, call, if version.is_new { 201 } else { 200 }, view).await?,
            ))
        }
        .await;
        self.audited(entry, result).await
    }
}

pub(super) async fn known_version(
    tx: &mut Tx,
    request: &LaunchRequest,
) -> Result<ResolvedVersion, ServiceError> {
    let remedy = "Name a known version, or give its bedrock.yaml and images.";
    if !request.images.is_empty() || request.git.is_some() || request.title.is_some() {
        return Err(Refusal::invalid(
            "/bedrock",
            "images, git and title describe a new version, which needs bedrock.",
        )
        .with_remedy(remedy)
        .into());
    }
    let name = request.version.as_ref().ok_or_else(|| {
        Refusal::invalid("/version", "The launch has no version.").with_remedy(remedy)
    })?;
    let record = tx.version(&request.service, name).await?.ok_or_else(|| {
        Refusal::invalid("/version", format!("{} has no version {name:?}.", request.service))
            .with_remedy(remedy)
    })?;
    Ok(ResolvedVersion { file: version::parse(&record.bedrock)?, record, is_new: false })
}

pub(super) async fn store_version(
    tx: &mut Tx,
    caller: &Caller,
    version: &ResolvedVersion,
) -> Result<(), ServiceError> {
    let ResolvedVersion { record, file, is_new: true } = version else { return Ok(()) };
    tx.insert_version(record, &version::stages(file, &record.service)?).await?;
    tx.append_event(ReleaseEvent {
        kind: "version.registered".to_owned(),
        time: record.created,
        service: Some(record.service.clone()),
        version: Some(record.name.clone()),
        by: Some(caller.name.clone()),
        through: Some(caller.through),
        message: format!("registered {}", record.name),
        ..ReleaseEvent::default()
    })
    .await?;
    Ok(())
}
