//! `--save`: the files that replay a live look offline.

use std::fs;
use std::path::Path;

use engine::analysis::{Answer, Parts};
use engine::shell::quoted;

use super::files::ValidCheck;
use super::live::Asker;
use super::pods::PodsFile;
use crate::exit::Failure;

/// Writes the files, and returns a note with the command that replays them.
pub(super) async fn write(
    directory: &Path,
    check: &ValidCheck,
    asker: &Asker<'_>,
    mut answers: Vec<Answer>,
) -> Result<String, Failure> {
    let Asker { spec, step, at, .. } = *asker;
    let first_look = spec.look_at_or_after(step.started_at);
    let pods = PodsFile::until(step, at.max(first_look));
    let pods = serde_json::to_string_pretty(&pods).expect("times and names are JSON");
    let mut files = vec![
        ("-f ".to_owned(), "check.yaml".to_owned(), resources::to_yaml(&check.manifest)),
        ("--pods ".to_owned(), "pods.json".to_owned(), pods + "\n"),
    ];
    // A replay takes every look, and would judge the earlier ones by what is left of their windows.
    if spec.window(step.started_at, at).0 > first_look {
        for (answer, whole) in answers.iter_mut().zip(asker.series_since(first_look).await) {
            if matches!((&*answer, &whole), (Answer::Series { .. }, Answer::Series { .. })) {
                *answer = whole;
            }
        }
    }
    for (check, answer) in
        spec.checks.iter().zip(answers).filter(|(it, _)| it.query().is_some() && !it.runs_once())
    {
        for (flag, ending, answer) in split(answer) {
            let (name, body) = (&check.name, sources::render(&answer).unwrap_or_default());
            files.push((
                format!("--{flag} {name}="),
                format!("answers/{name}.{ending}"),
                body + "\n",
            ));
        }
    }

    let refused = |path: &Path, error| {
        Failure::Usage(format!("--save: cannot write {}: {error}", path.display()))
    };
    fs::create_dir_all(directory.join("answers")).map_err(|error| refused(directory, error))?;
    let mut command = format!("{} check", crate::program::program());
    for (flag, name, text) in files {
        let path = directory.join(name);
        fs::write(&path, text).map_err(|error| refused(&path, error))?;
        command += &format!(" {flag}{}", quoted(&path.display().to_string()));
    }
    Ok(format!("Saved. To replay: {command}"))
}

/// The flag, the file's ending and the content, for an answer and each of its parts.
fn split(mut answer: Answer) -> Vec<(&'static str, &'static str, Answer)> {
    let plain = |series| Answer::Series { series, parts: Parts::default(), warnings: Vec::new() };
    let Parts { denominator, unlabelled } = match &mut answer {
        Answer::Series { parts, .. } => std::mem::take(parts),
        _ => Parts::default(),
    };
    let answer = if answer == Answer::NotAsked { plain(Vec::new()) } else { answer };
    let mut files = vec![("answer", "json", answer)];
    files.extend(denominator.map(|it| ("denominator", "denominator.json", plain(it))));
    files.extend(unlabelled.map(|it| ("unlabelled", "unlabelled.json", plain(it))));
    files
}
