//! Tries the scripts for every step, so that none fails halfway through a release.

use std::sync::Arc;

use engine::front::Style;
use engine::traffic::Split;

use super::custom::Custom;
use super::effect::{Effect, compare};
use super::ingress::ScriptedIngress;
use super::{CONFIG_MAP, Call, Contract, NAMESPACE, Run, Scripts};
use crate::traffic::{Part, Router};

impl Router<'_> {
    /// The runs that `steps` need, and the split that is `recorded`.
    pub fn calls(&self, steps: &[Option<Split>], recorded: Option<Split>) -> Vec<Call> {
        let mut calls = Vec::new();
        for (_, contract) in self.contracts() {
            // The user's own routes send the canary nothing, whatever a script would make of 0%.
            let recorded = recorded.filter(|it| *it != Split::CLOSED);
            for split in self.splits(steps).into_iter().map(|it| it.1).chain(recorded) {
                let call = self.call(&*contract, &self.share(split));
                calls.extend(call.filter(|it| !calls.contains(it)));
            }
        }
        calls
    }

    /// Runs the scripts for `steps` at once, up to the first failure.
    pub fn run_scripts(&self, steps: &[Option<Split>], run: Run) -> Scripts {
        let mut scripts = self.scripts.clone();
        for call in self.calls(steps, None) {
            if scripts.results.iter().all(|it| it.1.is_ok()) {
                let output = run(&call);
                scripts.results.push(Arc::new((call, output)));
            }
        }
        scripts
    }

    /// The user's objects that go through a script.
    pub fn scripted_parts(&self) -> impl Iterator<Item = Part> {
        let custom = Part::references(self.targets).filter(|it| matches!(it, Part::Scripted(_)));
        self.has_ingress_script().then_some(Part::Ingress).into_iter().chain(custom)
    }

    /// What the scripts that have been run do at each step.
    pub fn effects(&self, steps: &[Option<Split>]) -> Vec<Effect> {
        let mut all = Vec::new();
        for (part, contract) in self.contracts() {
            let object = match part {
                Part::Ingress => format!("the canary of {}", self.title(part)),
                _ => self.title(part),
            };
            for (step, split) in self.splits(steps) {
                if let Some(Ok(after)) = self.scripted(&*contract, &self.share(split)) {
                    let mut changes = Vec::new();
                    compare("", contract.before(), &after, &mut changes);
                    all.push(Effect {
                        object: object.clone(),
                        script: contract.key(),
                        step,
                        changes,
                    });
                }
            }
        }
        all
    }

    /// Why the scripts cannot route `steps`, with the object and the remedy.
    pub fn script_problem(&self, steps: &[Option<Split>]) -> Option<String> {
        let contracts = self.contracts();
        let lack = |(part, it): &(Part, Box<dyn Contract + '_>)| {
            Some(format!("{} {}", self.title(*part), self.scripts.lack(&it.key())?))
        };
        contracts.iter().find_map(lack).or_else(|| {
            self.splits(steps).into_iter().find_map(|(step, split)| {
                let (index, why) = self.failure(&contracts, split)?;
                let (part, contract) = &contracts[index];
                let step = step.map_or("the final switch".to_owned(), |it| format!("step {it}"));
                Some(format!(
                    "{} cannot route {step}: the script {} in ConfigMap {NAMESPACE}/{CONFIG_MAP} {why}",
                    self.title(*part),
                    contract.key()
                ))
            })
        })
    }

    /// The index of the contract whose script fails for `split`, and why.
    fn failure(
        &self,
        contracts: &[(Part, Box<dyn Contract + '_>)],
        split: Split,
    ) -> Option<(usize, String)> {
        let mut unchanged = 0;
        for (index, (_, contract)) in contracts.iter().enumerate() {
            let share = self.share(split);
            match self.scripted(&**contract, &share) {
                Some(Err(why)) => return Some((index, why)),
                Some(Ok(after)) if after == *contract.before() && share.sends_requests() => {
                    // One of several objects may have no part in a step.
                    unchanged += 1;
                    if unchanged == self.targets.references.len() {
                        let why = "changes nothing, so the step would not get its share; check the \
                                   script, and that the object leads to the Service";
                        return Some((index, why.to_owned()));
                    }
                }
                _ => {}
            }
        }
        None
    }

    fn contracts(&self) -> Vec<(Part, Box<dyn Contract + '_>)> {
        let mut all: Vec<(Part, Box<dyn Contract + '_>)> = Vec::new();
        if let Some(ingress) = ScriptedIngress::of(self) {
            all.push((Part::Ingress, Box::new(ingress)));
        }
        for part in Part::references(self.targets) {
            if let Some(custom) = Custom::of(self, part) {
                all.push((part, Box::new(custom)));
            }
        }
        all
    }

    /// Each split of a release, with its step.
    fn splits(&self, steps: &[Option<Split>]) -> Vec<(Option<u32>, Split)> {
        let mut all: Vec<_> =
            (1..).zip(steps).filter_map(|(at, it)| Some((Some(at), (*it)?))).collect();
        let switches = self.owner.rollout().is_some_and(|it| it.spec.style() == Style::BlueGreen);
        if switches && !all.is_empty() && !steps.contains(&Some(Split::share(100))) {
            all.push((None, Split::share(100)));
        }
        all
    }
}
