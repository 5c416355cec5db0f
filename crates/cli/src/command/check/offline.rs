//! Replays a step from files, without cluster, network or clock.

use std::path::{Path, PathBuf};

use engine::analysis::{Answer, Check, Look, Spec, replay};

use super::as_usage;
use super::files::PodsFile;
use crate::exit::Failure;
use crate::manifests;

/// Parses a value of `--answer`.
pub(super) fn answer(text: &str) -> Result<(String, PathBuf), String> {
    let parts = text.split_once('=').filter(|(check, file)| !check.is_empty() && !file.is_empty());
    let (check, file) = parts.ok_or("write CHECK=FILE, as in cpu=answers/cpu.json")?;
    Ok((check.to_owned(), file.into()))
}

pub(super) fn run(spec: &Spec, pods: &Path, files: &[(String, PathBuf)]) -> Result<Look, Failure> {
    let wanted = spec.checks.iter().filter(|check| check.query().is_some());
    let wanted: Vec<&str> = wanted.map(|check| check.name.as_str()).collect();
    if let Some((name, _)) = files.iter().find(|(name, _)| !wanted.contains(&name.as_str())) {
        let known = if wanted.is_empty() { "none".to_owned() } else { wanted.join(", ") };
        return Err(Failure::Usage(format!(
            "--answer: {name} is no check with a query; the RolloutCheck has {known}"
        )));
    }
    let answers = spec.checks.iter().map(|check| read_answer(check, files));
    let answers = answers.collect::<Result<Vec<_>, _>>()?;
    let file = PodsFile::read(pods)?;
    let (end_at, pause) = (file.end_at, file.pause());
    let step = file.into_step();
    replay(spec, &step, &answers, end_at, pause).ok_or_else(|| {
        Failure::Usage(format!(
            "{}: there is no look from startedAt to endAt; the first is at {}, so move endAt there \
             or later",
            manifests::name(pods),
            spec.look_at_or_after(step.started_at),
        ))
    })
}

fn read_answer(check: &Check, files: &[(String, PathBuf)]) -> Result<Answer, Failure> {
    let name = &check.name;
    let mut paths = files.iter().filter(|(of, _)| of == name).map(|(_, path)| path);
    match (paths.next(), paths.next()) {
        _ if check.query().is_none() => Ok(Answer::NotAsked),
        (Some(path), None) => {
            let body = manifests::read(path).map_err(as_usage)?;
            prometheus::parse(body.as_bytes())
                .map_err(|error| Failure::Usage(format!("{}: {error}", manifests::name(path))))
        }
        (Some(_), Some(_)) => Err(Failure::Usage(format!("--answer names {name} twice; keep one"))),
        (None, _) => {
            Err(Failure::Usage(format!("check {name} has no answer; add --answer {name}=FILE")))
        }
    }
}
