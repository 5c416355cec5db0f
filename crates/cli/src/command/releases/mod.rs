//! `sluice releases`: lists the releases of a release server, shows one, or applies a verb to it.

pub(super) mod goal;
mod list;
mod retire;
pub(super) mod wait;

use release::model::{
    Listing, ReleaseChanges, ReleaseState, ReleaseVerb, ReleaseView, VerbRequest, VerbResponse,
};
use server::client::ReleaseClient;

use crate::exit::{CommandResult, Exit, Failure};
use crate::out::{Out, PlainFormat};
use crate::release_server::ReleaseServer;
use crate::show::releases as show;
use goal::Goal;
use wait::WaitFlags;

/// List launched releases, or promote, pause or roll back one
#[derive(clap::Args, Debug)]
pub(crate) struct ReleasesArgs {
    #[command(subcommand)]
    command: Option<ReleaseCommand>,

    #[command(flatten)]
    list: list::ListFlags,

    /// Output format
    #[arg(short, long, global = true, value_enum, value_name = "FORMAT", default_value = "text")]
    output: PlainFormat,

    #[command(flatten)]
    server: ReleaseServer,
}

#[derive(clap::Subcommand, Debug)]
enum ReleaseCommand {
    /// Show a release, why it is in its state, and what you can do
    Show {
        #[command(flatten)]
        chosen: ChosenRelease,
        /// Show what it changed instead
        #[arg(long, conflicts_with = "wait")]
        diff: bool,
    },
    /// Go on to the next phase
    #[command(mut_arg("from_phase", |flag| flag.required(true)))]
    #[command(mut_arg("cluster", |flag| flag.hide(true)))]
    Promote {
        #[command(flatten)]
        flags: VerbFlags,
        /// Skip to this phase
        #[arg(long, value_name = "PERCENT")]
        to_phase: Option<u8>,
        /// First waive the checks that hold clusters now, even failed ones; needs --note
        #[arg(long, requires = "note")]
        skip_checks: bool,
        #[command(flatten)]
        pass: Pass,
    },
    /// Stop updating Pods until it is resumed
    Pause(VerbFlags),
    /// Continue after a pause or a freeze
    Resume {
        #[command(flatten)]
        flags: VerbFlags,
        #[command(flatten)]
        pass: Pass,
    },
    /// Return all Pods to the version that ran before
    Rollback {
        #[command(flatten)]
        flags: VerbFlags,
        /// Refuse unless it returns to this version
        #[arg(long, value_name = "VERSION")]
        to_version: Option<String>,
        #[command(flatten)]
        seen: SeenChanges,
    },
    /// Try the phase again where it failed, or watch a failed check afresh
    #[command(mut_arg("from_phase", |flag| flag.required(true)))]
    Retry {
        #[command(flatten)]
        flags: VerbFlags,
        #[command(flatten)]
        seen: SeenChanges,
        #[command(flatten)]
        pass: Pass,
    },
    /// End the release, and leave every Pod as it is
    Cancel(VerbFlags),
    /// Take a service off the server, as an administrator; its Pods keep running
    Retire(retire::RetireFlags),
}

#[derive(clap::Args, Debug)]
struct ChosenRelease {
    /// The release's id, or SERVICE/STAGE for the current one there
    #[arg(value_name = "RELEASE")]
    name: String,

    #[command(flatten)]
    wait: WaitFlags,
}

#[derive(clap::Args, Debug)]
struct VerbFlags {
    /// The phase that you saw; refused if somebody else was faster
    #[arg(long, value_name = "PERCENT")]
    from_phase: Option<u8>,

    /// Only in these clusters
    #[arg(long, value_name = "NAME", value_delimiter = ',')]
    cluster: Vec<String>,

    /// Why, for the audit trail
    #[arg(long, value_name = "TEXT")]
    note: Option<String>,

    /// Only show what would happen in each cluster
    #[arg(long)]
    dry_run: bool,

    #[command(flatten)]
    release: ChosenRelease,
}

#[derive(clap::Args, Debug)]
struct SeenChanges {
    /// Refuse to overwrite any change but those that `releases show` gave this for; or `none`
    #[arg(long, value_name = "FINGERPRINT")]
    overwrites: Option<String>,
}

#[derive(clap::Args, Debug)]
struct Pass {
    /// Go on with this phase in spite of the freezes that are in force; needs --note
    #[arg(long, requires = "note")]
    pass_freeze: bool,
}

/// Runs the command.
pub(crate) async fn run(args: &ReleasesArgs, out: &mut Out) -> CommandResult {
    let ReleasesArgs { command, list, output, server } = args;
    let client = server.client()?;
    let Some(command) = command else { return list.run(&client, *output, out).await };
    // Ignoring the filter in `releases --cluster a rollback` would roll back every cluster.
    if *list != list::ListFlags::default() {
        return Err(Failure::Usage("put the flags after the verb and its release".to_owned()));
    }
    let mut request = VerbRequest::default();
    let (verb, flags) = match command {
        ReleaseCommand::Show { chosen, diff: true } => {
            let path = format!("{}/changes", chosen.path(&client).await?);
            let kept: ReleaseChanges = client.get(&path, &[]).await?;
            out.document((*output).into(), &kept, |_| show::kept_changes(&kept))?;
            return Ok(Exit::Done);
        }
        ReleaseCommand::Show { chosen, diff: false } => {
            let release = client.get(&chosen.path(&client).await?, &[]).await?;
            return chosen.wait.finish(server, release, &Goal::default(), *output, out).await;
        }
        ReleaseCommand::Retire(flags) => return flags.run(&client, *output, out).await,
        ReleaseCommand::Promote { flags, to_phase, skip_checks, pass } => {
            request.skip_checks = *skip_checks;
            request.pass_freeze = pass.pass_freeze;
            request.to_phase = *to_phase;
            (ReleaseVerb::Promote, flags)
        }
        ReleaseCommand::Pause(flags) => (ReleaseVerb::Pause, flags),
        ReleaseCommand::Resume { flags, pass } => {
            request.pass_freeze = pass.pass_freeze;
            (ReleaseVerb::Resume, flags)
        }
        ReleaseCommand::Rollback { flags, to_version, seen } => {
            request.to_version.clone_from(to_version);
            request.overwrites.clone_from(&seen.overwrites);
            (ReleaseVerb::Rollback, flags)
        }
        ReleaseCommand::Retry { flags, seen, pass } => {
            request.pass_freeze = pass.pass_freeze;
            request.overwrites.clone_from(&seen.overwrites);
            (ReleaseVerb::Retry, flags)
        }
        ReleaseCommand::Cancel(flags) => (ReleaseVerb::Cancel, flags),
    };
    let request = VerbRequest {
        from_phase: flags.from_phase,
        clusters: flags.cluster.clone(),
        note: flags.note.clone(),
        validate_only: flags.dry_run,
        ..request
    };
    let path = format!("{}/{verb}", flags.release.path(&client).await?);
    let response: VerbResponse = client.post(&path, &request).await?;
    if flags.dry_run || *output == PlainFormat::Text {
        out.document((*output).into(), &response, |paint| show::results(paint, &response.results))?;
    }
    if flags.dry_run {
        return Ok(Exit::Done);
    }
    let goal = Goal::of(verb, &flags.cluster, &response.results, &response.release);
    flags.release.wait.finish(server, response.release, &goal, *output, out).await
}

impl ChosenRelease {
    /// The release's path in the API.
    async fn path(&self, client: &ReleaseClient) -> Result<String, Failure> {
        let name = &self.name;
        if !name.is_empty() && name.chars().all(|it| it.is_ascii_hexdigit() || it == '-') {
            return Ok(format!("/v1/releases/{name}"));
        }
        // An empty part, as from an unset variable, would match every service or stage.
        let parts = name.split_once('/').filter(|parts| !matches!(parts, ("", _) | (_, "")));
        let (service, stage) = parts.ok_or_else(|| {
            Failure::Usage(format!("{name:?} is neither a release's id nor SERVICE/STAGE"))
        })?;
        let query = [("service", service), ("stage", stage)];
        let Listing::<ReleaseView> { items, .. } = client.get("/v1/releases", &query).await?;
        let unfinished = items.iter().filter(|release| release.state != ReleaseState::Done);
        let ids: Vec<&str> = unfinished.map(|release| release.id.as_str()).collect();
        match (ids.as_slice(), items.first()) {
            ([id], _) => Ok(format!("/v1/releases/{id}")),
            ([], Some(newest)) => Ok(format!("/v1/releases/{}", newest.id)),
            ([], None) => Err(Failure::NotFound(format!(
                "{service} has no release in {stage} that you may see; `sluice releases` lists all"
            ))),
            _ => Err(Failure::Usage(format!(
                "{name} has several unfinished releases; give one of: {}",
                ids.join(", ")
            ))),
        }
    }
}
