//! `docs/reference/reasons.md`, from the engine's table of reasons.

use engine::Named;
use engine::reason::Reason;

use super::code_list;

const INTRODUCTION: &str = "\
# Reasons

A StatefulsetRollout or BatchRelease has its reason in the condition `Progressing`. A Rollout has the \
blocking ones in `Blocked`, along with [some of its own](rollout.md#conditions). The message names the \
object and the remedy.

A reason that *blocks* sets the condition `Blocked`, usually with a warning Event. The operator rechecks \
at least every 30 s, and continues as soon as it can.";

pub(super) fn page() -> Vec<String> {
    let mut blocks = vec![INTRODUCTION.to_owned()];
    for section in Reason::SECTIONS {
        blocks.extend([format!("## {}", section.title), section.introduction.to_owned()]);
        blocks.extend(section.reasons.iter().copied().map(entry));
    }
    blocks.push(format!(
        "## Reasons that need a person\n\n\
         Waiting does not clear these: {}.\n\n\
         [`sluice status`](command-line.md#waiting) exits with 3 for them, except that `CheckFailed` and \
         `RevisionRejected` are failures and give 1.",
        code_list(Reason::ALL.iter().filter(|it| it.needs_person()).map(|it| it.name()))
    ));
    blocks.retain(|block| !block.is_empty());
    blocks
}

fn entry(reason: Reason) -> String {
    let effect = match (reason.blocks(), reason.stops_deadline()) {
        (true, true) => "Blocks, without a deadline. ",
        (true, false) => "Blocks. ",
        (false, _) => "",
    };
    format!("### `{}`\n\n{effect}{}", reason.name(), reason.meaning())
}
