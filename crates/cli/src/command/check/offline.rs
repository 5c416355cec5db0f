//! Replays a step from files, without cluster, network or clock.

use std::path::{Path, PathBuf};

use engine::analysis::{Answer, Check, Look, Parts, Query, Series, Spec, replay};

use super::pods::PodsFile;
use super::{CheckArgs, as_usage};
use crate::exit::Failure;
use crate::input;

/// Parses a value of `--answer`.
pub(super) fn answer(text: &str) -> Result<(String, PathBuf), String> {
    let parts = text.split_once('=').filter(|(check, file)| !check.is_empty() && !file.is_empty());
    let (check, file) = parts.ok_or("write CHECK=FILE, as in cpu=answers/cpu.json")?;
    Ok((check.to_owned(), file.into()))
}

pub(super) fn run(spec: &Spec, pods: &Path, flags: &CheckArgs) -> Result<Look, Failure> {
    let answers = read_answers(spec, flags)?;
    let file = PodsFile::read(pods)?;
    let (end_at, pause) = (file.end_at, file.pause());
    let step = file.into_step();
    replay(spec, &step, &answers, end_at, pause).ok_or_else(|| {
        Failure::Usage(format!(
            "{}: there is no look from startedAt to endAt; the first is at {}, so move endAt there \
             or later",
            input::name(pods),
            spec.look_at_or_after(step.started_at),
        ))
    })
}

fn read_answers(spec: &Spec, flags: &CheckArgs) -> Result<Vec<Answer>, Failure> {
    let answers = Files { flag: "--answer", paths: &flags.answer };
    let denominators = Files { flag: "--denominator", paths: &flags.denominator };
    let unlabelled = Files { flag: "--unlabelled", paths: &flags.unlabelled };
    answers.require(spec, "a query", |_| true)?;
    for files in [&denominators, &unlabelled] {
        files.require(spec, "$pods and dividedBy", |it| {
            it.is_per_pod() && it.divided_by.is_some()
        })?;
    }
    let read = |check: &Check| {
        let name = &check.name;
        if check.query().is_none() || check.runs_once() {
            return Ok(Answer::NotAsked);
        }
        let lacks = |what: &str| {
            Failure::Usage(format!("check {name} has no {what}; add --{what} {name}=FILE"))
        };
        let mut answer = answers.answer(name)?.ok_or_else(|| lacks("answer"))?;
        let (denominator, unlabelled) = (denominators.series(name)?, unlabelled.series(name)?);
        if unlabelled.is_some() && denominator.is_none() {
            return Err(lacks("denominator"));
        }
        if let Answer::Series { parts, .. } = &mut answer {
            *parts = Parts { denominator, unlabelled };
        }
        Ok(answer)
    };
    spec.checks.iter().map(read).collect()
}

/// The values of one flag.
struct Files<'a> {
    flag: &'a str,
    paths: &'a [(String, PathBuf)],
}

impl Files<'_> {
    /// Refuses a file for a check that does not have `what`.
    fn require(&self, spec: &Spec, what: &str, has_it: fn(&Query) -> bool) -> Result<(), Failure> {
        let wanted = spec.checks.iter().filter(|check| check.query().is_some_and(has_it));
        let wanted: Vec<&str> = wanted.map(|check| check.name.as_str()).collect();
        let Some((name, _)) = self.paths.iter().find(|it| !wanted.contains(&it.0.as_str())) else {
            return Ok(());
        };
        let known = if wanted.is_empty() { "none".to_owned() } else { wanted.join(", ") };
        Err(Failure::Usage(format!(
            "{}: {name} is no check with {what}; the RolloutCheck has {known}",
            self.flag
        )))
    }

    fn answer(&self, name: &str) -> Result<Option<Answer>, Failure> {
        let mut paths = self.paths.iter().filter(|(of, _)| of == name).map(|(_, path)| path);
        let Some(path) = paths.next() else { return Ok(None) };
        if paths.next().is_some() {
            return Err(Failure::Usage(format!("{} names {name} twice; keep one", self.flag)));
        }
        let body = input::read(path).map_err(as_usage)?;
        let answer = sources::parse(body.as_bytes()).map(Some);
        answer.map_err(|error| Failure::Usage(format!("{}: {error}", input::name(path))))
    }

    fn series(&self, name: &str) -> Result<Option<Vec<Series>>, Failure> {
        match self.answer(name)? {
            None => Ok(None),
            Some(Answer::Series { series, .. }) => Ok(Some(series)),
            Some(_) => Err(Failure::Usage(format!(
                "{}: the file of {name} holds an error; give a successful answer, or none",
                self.flag
            ))),
        }
    }
}
