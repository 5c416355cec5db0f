//! Which matches a step adds to a route, so that it changes a request's version and nothing else.
//!
//! Each added match lies within one of the step's, so no other request is touched. It stands in for one of the
//! user's rules. Being narrower, it may outrank another rule, which then needs a stand-in too.
//!
//! If a request goes astray, so does one that fits no more than it must to fit the step, the match that had it
//! and the match that has it now. So it is enough to try those combinations, and to add matches until none does.

use std::cmp::Reverse;

use serde_json::Value;

use super::requests::{Precedence, Requests};
use super::{MAX_MATCHES, Sides, filters};
use crate::traffic::remove;

/// Where the added rules stand. Of equal matches, the earlier wins.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(super) enum Place {
    /// In the order of their originals' rank, which settles the ties that narrowing has caused.
    First,
    /// In the order of their originals.
    Last,
}

/// A rule to add.
pub(super) struct StandIn<'a> {
    /// The index of the user's rule whose requests it takes.
    pub(super) rule: usize,
    pub(super) matches: Vec<Requests<'a>>,
}

/// A match in the route.
#[derive(Clone, Copy)]
struct Entry<'p, 'a> {
    requests: &'p Requests<'a>,
    /// The user's rule that it is in, or stands in for.
    rule: usize,
    is_added: bool,
    rules_after: usize,
}

struct Plan<'p, 'a> {
    rules: &'a [Value],
    /// The matches of each of `rules`.
    own: &'p [Vec<Requests<'a>>],
    sides: &'p Sides,
    place: Place,
    added: Vec<StandIn<'a>>,
}

/// The rules to add at `place` for a step's matches.
pub(super) fn stand_ins<'a>(
    rules: &'a [Value],
    sides: &Sides,
    step: &'a [Value],
    place: Place,
) -> Result<Vec<StandIn<'a>>, String> {
    let own: Vec<_> = rules.iter().map(Requests::of_rule).collect();
    let step: Vec<_> = step.iter().map(Requests::of_match).collect();
    let mut selected = Vec::new();
    for one in own.iter().flatten() {
        selected.extend(step.iter().filter_map(|step| Some((one.and(step)?, step))));
    }
    let of_traefik = if sides.is_grpc { Precedence::Longest } else { Precedence::Summed };
    let mut plan = Plan { rules, own: &own, sides, place, added: Vec::new() };
    loop {
        let mut trials = selected.clone();
        for rival in plan.entries() {
            let contested = selected.iter().filter(|(it, _)| !it.are_among(rival.requests));
            trials
                .extend(contested.filter_map(|(it, step)| Some((it.and(rival.requests)?, *step))));
        }
        // What cannot be corrected may yet be covered by a match that is added later.
        let (before, mut outcome) = (plan.size(), Ok(()));
        for (requests, step) in &trials {
            for precedence in [Precedence::Specified, of_traefik] {
                outcome = outcome.and(plan.correct(requests, step, precedence));
            }
            if plan.size() > MAX_MATCHES {
                return Err(format!(
                    "would have more than {MAX_MATCHES} matches; move some to another {}",
                    sides.kind()
                ));
            }
        }
        if plan.size() == before {
            return outcome.map(|()| plan.added);
        }
    }
}

impl<'a> Plan<'_, 'a> {
    fn size(&self) -> usize {
        self.added.iter().map(|it| it.matches.len()).sum()
    }

    fn entries(&self) -> Vec<Entry<'_, 'a>> {
        let own = self.own.iter().enumerate().map(|(rule, matches)| (rule, matches, false));
        let added = self.added.iter().map(|it| (it.rule, &it.matches, true));
        let rules: Vec<_> = match self.place {
            Place::First => added.chain(own).collect(),
            Place::Last => own.chain(added).collect(),
        };
        let mut entries = Vec::new();
        for (rules_after, (rule, matches, is_added)) in rules.into_iter().rev().enumerate() {
            let entry = |requests| Entry { requests, rule, is_added, rules_after };
            entries.extend(matches.iter().map(entry));
        }
        entries
    }

    /// Adds a match if `requests`, which fit `step`, go astray.
    fn correct(
        &mut self,
        requests: &Requests<'a>,
        step: &Requests<'a>,
        precedence: Precedence,
    ) -> Result<(), String> {
        let mut fitting = self.entries();
        fitting.retain(|it| requests.are_among(it.requests));
        let now = winners(&fitting, precedence);
        fitting.retain(|it| !it.is_added);
        let before = winners(&fitting, precedence);
        let is_right = |it: &Entry<'_, 'a>| {
            (it.is_added || !self.sides.is_served_by(&self.rules[it.rule]))
                && before.iter().any(|owner| self.act_alike(owner.rule, it.rule))
        };
        let Some(owner) = before.last().filter(|_| !now.iter().all(is_right)) else {
            return Ok(());
        };
        let rule = owner.rule;
        let candidates = [step, requests].map(|it| owner.requests.and(it));
        let place = match self.sides.is_grpc {
            true => format!("the calls of spec.rules[{rule}]"),
            false => format!("the path {}", requests.path().value),
        };
        let mut why = format!(
            "has overlapping rules for {place}, whose order the step's matches would change; \
             let the step match only by a header that no rule names"
        );
        for candidate in candidates.into_iter().flatten() {
            match self.sides.to_match(&candidate) {
                Err(clash) => why = clash,
                Ok(_) if self.has(rule, &candidate) => {}
                Ok(_) => {
                    self.add(rule, candidate);
                    return Ok(());
                }
            }
        }
        Err(why)
    }

    fn act_alike(&self, one: usize, other: usize) -> bool {
        let action = |index: usize| {
            let mut rule = self.rules[index].clone();
            remove(&mut rule, "matches");
            rule
        };
        one == other
            || (!filters::replaces_prefix(&self.rules[one]) && action(one) == action(other))
    }

    /// Whether the match is taken. A stand-in without the canary Service is known only by its matches, so they
    /// must differ from the user's.
    fn has(&self, rule: usize, new: &Requests<'a>) -> bool {
        let is_shield = !self.sides.is_served_by(&self.rules[rule]);
        self.entries().iter().any(|it| {
            let counts = if it.is_added { it.rule == rule } else { is_shield };
            counts && it.requests.are_among(new) && new.are_among(it.requests)
        })
    }

    fn add(&mut self, rule: usize, new: Requests<'a>) {
        // The API server allows a rule that replaces its prefix only one match.
        let has_room = !filters::replaces_prefix(&self.rules[rule]);
        match self.added.iter_mut().find(|it| it.rule == rule && has_room) {
            Some(stand_in) => stand_in.matches.push(new),
            None => {
                let order = |rule: usize| {
                    let ranks = self.own[rule].iter().map(|it| it.rank(Precedence::Specified, 0));
                    (Reverse(ranks.max().filter(|_| self.place == Place::First)), rule)
                };
                let at = self.added.partition_point(|it| order(it.rule) <= order(rule));
                self.added.insert(at, StandIn { rule, matches: vec![new] });
            }
        }
    }
}

/// The entries of the highest rank. Where sums are equal, any may win.
fn winners<'p, 'a>(entries: &[Entry<'p, 'a>], precedence: Precedence) -> Vec<Entry<'p, 'a>> {
    let rank = |it: &Entry<'_, '_>| it.requests.rank(precedence, it.rules_after);
    let highest = entries.iter().map(rank).max();
    entries.iter().copied().filter(|it| Some(rank(it)) == highest).collect()
}
