//! The flags that say how Pods behave, and what goes wrong.

use std::time::Duration;

use engine::quantity::{IntOrPercent, Percent};
use operator::flags::gates;
use process::flags::go;
use rehearsal::{Incident, IncidentKind, Options};

const WHAT_IF: &str = "What if";
const LONGEST: Duration = Duration::from_secs(7 * 86_400);

#[derive(clap::Args, Debug)]
#[command(next_help_heading = "Assumptions")]
pub(super) struct Scenario {
    /// From a Pod's creation until it is ready; by default as the live Pods did, or 10s
    #[arg(long, value_name = "DURATION", value_parser = duration)]
    start_up: Option<Duration>,

    /// How much shorter or longer a start-up may be; by default 10%, or 0 for the live Pods' times
    #[arg(long, value_name = "PERCENT", value_parser = view::wait::percent)]
    jitter: Option<Percent>,

    /// How long a Pod takes to stop
    #[arg(long, value_name = "DURATION", default_value = "1s", value_parser = duration)]
    shut_down: Duration,

    /// This many Pods instead of the manifest's replicas; for a DaemonSet, Nodes
    #[arg(long, value_name = "NUMBER", conflicts_with = "name")]
    replicas: Option<u32>,

    /// The operator's feature gates, as in MinReadySecondsStrategy=true
    #[arg(long, value_name = "GATES", value_delimiter = ',', value_parser = gates::item)]
    feature_gates: Vec<gates::Item>,

    /// The same seed gives the same report
    #[arg(long, value_name = "NUMBER", default_value_t = 1)]
    seed: u64,

    /// Play this many seeds, and report percentiles and the worst run
    #[arg(long, value_name = "NUMBER", default_value_t = 1)]
    #[arg(value_parser = clap::value_parser!(u32).range(1..=1000))]
    runs: u32,

    /// New Pods that never get ready: a number, a percentage, or all
    #[arg(long, value_name = "PODS", value_parser = pods, help_heading = WHAT_IF)]
    fail: Option<IntOrPercent>,

    /// Delete a Pod at this time, as in web-3@5m or any@5m; can be repeated
    #[arg(long, value_name = "NAME@TIME", help_heading = WHAT_IF)]
    #[arg(value_parser = |text: &str| lost(text, IncidentKind::LosePod))]
    lose_pod: Vec<Incident>,

    /// Cut off a Node for good, as in node-1@5m or any@5m; can be repeated
    #[arg(long, value_name = "NAME@TIME", help_heading = WHAT_IF)]
    #[arg(value_parser = |text: &str| lost(text, IncidentKind::LoseNode))]
    lose_node: Vec<Incident>,

    /// Scale the workload at this time, as in 40@10m; can be repeated
    #[arg(long, value_name = "NUMBER@TIME", value_parser = scale, help_heading = WHAT_IF)]
    scale: Vec<Incident>,

    /// How long each approval takes
    #[arg(long, value_name = "DURATION", default_value = "0", value_parser = duration)]
    #[arg(help_heading = WHAT_IF)]
    approve_after: Duration,

    /// Exit with 1 if fewer Pods are ever ready: a number, a percentage, or all
    #[arg(long, value_name = "PODS", value_parser = pods, help_heading = WHAT_IF)]
    min_available: Option<IntOrPercent>,
}

impl Scenario {
    pub(super) fn has_replicas(&self) -> bool {
        self.replicas.is_some()
    }

    pub(super) fn options(&self, phases: Vec<u8>) -> Options {
        Options {
            seed: self.seed,
            runs: self.runs,
            replicas: self.replicas,
            start_up: self.start_up,
            jitter: self.jitter,
            shut_down: self.shut_down,
            fail: self.fail,
            incidents: [&self.lose_pod[..], &self.lose_node, &self.scale].concat(),
            approve_after: self.approve_after,
            min_available: self.min_available,
            phases,
            gates: gates::gates(&self.feature_gates).0,
        }
    }

    pub(super) fn is_of_one_workload(&self) -> bool {
        let names_pod = self.lose_pod.iter().any(|it| it.kind != IncidentKind::LosePod(None));
        self.replicas.is_some() || !self.scale.is_empty() || names_pod
    }
}

fn duration(text: &str) -> Result<Duration, String> {
    let duration = go::duration(text)?;
    if duration > LONGEST { Err("at most 168h".to_owned()) } else { Ok(duration) }
}

fn pods(text: &str) -> Result<IntOrPercent, String> {
    let share = |it: Percent| IntOrPercent::Percent(it.get().into());
    let read = match text {
        "all" => Some(share(Percent::ALL)),
        _ if text.ends_with('%') => view::wait::percent(text).ok().map(share),
        _ => text.parse().ok().map(IntOrPercent::Int),
    };
    read.ok_or_else(|| "a number of Pods, a whole percentage up to 100%, or all".to_owned())
}

fn timed<'a>(text: &'a str, example: &str) -> Result<(&'a str, Duration), String> {
    let parts = text.split_once('@').filter(|(what, _)| !what.is_empty());
    let (what, at) = parts.ok_or_else(|| format!("say what and when, as in {example}"))?;
    Ok((what, duration(at)?))
}

fn lost(text: &str, kind: fn(Option<String>) -> IncidentKind) -> Result<Incident, String> {
    let (name, at) = timed(text, "any@5m")?;
    Ok(Incident { at, kind: kind((name != "any").then(|| name.to_owned())) })
}

fn scale(text: &str) -> Result<Incident, String> {
    let (replicas, at) = timed(text, "40@10m")?;
    let replicas = replicas.parse().map_err(|_| format!("{replicas:?} is not a number of Pods"))?;
    Ok(Incident { at, kind: IncidentKind::Scale(replicas) })
}
