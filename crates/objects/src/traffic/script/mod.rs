//! Routes by a team's Lua scripts, with the input and output of OpenKruise Rollouts.
//!
//! Nothing runs here. A [`Router`] says which [`Call`]s it needs, and finds their results in [`Scripts`]. What a
//! script has changed is recorded in the object, so that undoing it needs no script.

pub(super) mod copies;
pub(super) mod custom;
mod data;
mod effect;
pub(super) mod ingress;
mod likeness;
mod merge;
mod record;
mod steps;

use std::sync::Arc;

use engine::traffic::Split;
use serde_json::{Value, json};

pub use self::effect::{Effect, FieldChange};
use super::{Read, Router, Share};

/// The ConfigMap in which OpenKruise Rollouts finds a team's own scripts.
pub const CONFIG_MAP: &str = "kruise-rollout-configuration";
/// Its namespace. One elsewhere does not count, or any tenant could change the routes of all.
pub const NAMESPACE: &str = "kruise-rollout";

/// The API path of the ConfigMap, and its name in errors.
pub fn config_map() -> Read {
    Read {
        path: format!("/api/v1/namespaces/{NAMESPACE}/configmaps/{CONFIG_MAP}"),
        title: format!("ConfigMap {NAMESPACE}/{CONFIG_MAP}"),
    }
}

/// One run of a script. Equal calls have equal results.
#[derive(Clone, Debug, PartialEq)]
pub struct Call {
    split: Split,
    /// The script's key in the ConfigMap.
    pub key: String,
    pub source: String,
    /// The global `obj`.
    pub input: Value,
}

/// What a script returns, or the words that follow its name: cause and remedy.
pub type Output = Result<Value, String>;

/// Runs a call to its end.
pub type Run = fn(&Call) -> Output;

/// The scripts, and what they have returned so far.
#[derive(Clone, Debug, Default)]
pub struct Scripts {
    pub sources: Sources,
    pub results: Vec<Arc<(Call, Output)>>,
}

/// What is known of the ConfigMap.
#[derive(Clone, Debug, Default, PartialEq)]
pub enum Sources {
    /// Nothing, or nothing yet.
    #[default]
    Unknown,
    /// The operator cannot read it.
    Unreadable { forbidden: bool },
    /// Its `data`; null if there is no such ConfigMap.
    Known(Value),
}

impl Scripts {
    /// Enough to restore everything.
    pub const NONE: &'static Self = &Self { sources: Sources::Unknown, results: Vec::new() };

    /// `None` until the call has been run.
    pub fn output(&self, call: &Call) -> Option<&Output> {
        self.results.iter().find(|it| it.0 == *call).map(|it| &it.1)
    }

    fn source(&self, key: &str) -> Option<&str> {
        let Sources::Known(data) = &self.sources else { return None };
        data[key].as_str().filter(|it| !it.is_empty())
    }

    /// Why there is no such script, in words that follow an object's name.
    fn lack(&self, key: &str) -> Option<String> {
        let rest = match &self.sources {
            Sources::Unknown => return None,
            Sources::Known(_) if self.source(key).is_some() => return None,
            Sources::Known(_) => "which lacks it; add the script, or correct trafficRoutings",
            Sources::Unreadable { forbidden: false } => {
                "which the operator fails to read; see its log"
            }
            Sources::Unreadable { forbidden: true } => {
                "which the operator may not read; grant it list and watch, as the ClusterRole of \
                 `sluice install --traffic-routing` does"
            }
        };
        Some(format!("needs the script {key} from ConfigMap {NAMESPACE}/{CONFIG_MAP}, {rest}"))
    }
}

/// What differs between the scripts for custom objects and for Ingresses.
trait Contract {
    /// The script's key in the ConfigMap.
    fn key(&self) -> String;

    /// What the script is to change.
    fn before(&self) -> &Value;

    /// Its own fields of `obj`; `None` if the share needs no script.
    fn input(&self, share: &Share) -> Option<Value>;

    /// What is to take the place of [`Self::before`], or why the script's result cannot.
    fn after(&self, result: &Value) -> Output;
}

impl Router<'_> {
    fn call(&self, contract: &dyn Contract, share: &Share) -> Option<Call> {
        let key = contract.key();
        let (source, mut input) = (self.scripts.source(&key)?.to_owned(), contract.input(share)?);
        let canary = self.targets.canary_service();
        input["canaryService"] = json!(canary.as_ref().unwrap_or(&self.targets.service));
        input["matches"] = json!(Some(&share.rules.matches).filter(|it| !it.is_empty()));
        input["requestHeaderModifier"] = json!(share.rules.header_changes);
        Some(Call { split: split_of(share), key, source, input })
    }

    /// `None` if the script is missing, or has not been run for this share.
    fn scripted(&self, contract: &dyn Contract, share: &Share) -> Option<Output> {
        let output = self.scripts.output(&self.call(contract, share)?)?;
        Some(output.as_ref().map_err(String::clone).and_then(|it| contract.after(it)))
    }

    /// OpenKruise Rollouts records no share, so it is the one for which the script gives what `is_there`.
    fn inferred(
        &self,
        contract: &dyn Contract,
        is_there: &dyn Fn(&Value) -> bool,
    ) -> Option<Split> {
        self.scripts.results.iter().map(|it| it.0.split).find(|split| {
            matches!(self.scripted(contract, &self.share(*split)), Some(Ok(it)) if is_there(&it))
        })
    }
}

fn split_of(share: &Share) -> Split {
    Split { weight: share.weight, rules_of: share.step }
}

/// As scripts get it.
fn weight_of(share: &Share) -> i16 {
    share.weight.map_or(-1, i16::from)
}

/// Whether what is written stays while the script gives no result. One typo in the ConfigMap must not move every
/// team's requests, but nor may it keep them on Pods that are to lose them.
fn may_stay(found: Option<Split>, wanted: &Share) -> bool {
    let wanted = split_of(wanted);
    found.is_some_and(|it| it == wanted || it.percent() < wanted.percent())
}
