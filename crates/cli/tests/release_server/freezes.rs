//! `sluice freezes`, and what a freeze does to the other commands.

use serde_json::Value;

use super::stack::Stack;
use super::{launch, quick_bedrock};

#[tokio::test]
async fn a_freeze_holds_a_pipeline_until_somebody_passes_it_or_resumes() {
    let mut stack = Stack::new();
    let _running = stack.start("").await;
    stack.write("bedrock.yaml", &quick_bedrock());
    stack.check(&launch("v1", "--yes --wait"), 0, "v1: succeeded").await;

    stack.check("freezes", 0, "No freezes found").await;
    let create = |flags: &str| format!("freezes create --reason Audit {flags}");
    for (flags, code, says) in [
        ("--stage dev", 2, "--end"),
        ("--stage dve --end 1h", 1, "There is no stage dve"),
        ("--stage dev --service= --end 1h", 1, "not a valid name"),
        (
            "--stage dev --end 2020-01-01T00:00:00+01:00",
            1,
            "2019-12-31 23:00:00 UTC, is in the past",
        ),
        ("--stage dev --end tomorrow", 1, "or a duration like 90m"),
    ] {
        stack.check(&create(flags), code, says).await;
    }
    stack.check("freezes --service a create --stage dev --reason x --end 1h", 2, "after the").await;
    stack.check("freezes lift ../tokens", 2, "expected an id").await;
    let created = stack.check(&create("--stage dev --end 2d -o json"), 0, "\"active\"").await;
    let id = created.parse::<Value>().unwrap()["id"].as_str().unwrap().to_owned();
    stack.check("freezes --stage dev", 0, &id).await;
    stack.check("freezes --stage prod", 0, "No freezes found").await;

    stack.check(&launch("v1", "--yes --wait"), 0, "already runs").await;
    stack.check(&launch("v2", "--dry-run"), 0, "The launch will be held").await;
    stack.check(&launch("v2", "--yes --pass-freeze"), 2, "--note").await;
    stack.check(&launch("v2", "--yes"), 0, "warning: nothing moves. The freeze \"Audit\"").await;
    stack.check(&launch("v2", "--yes --wait"), 3, "error: nothing moves.").await;
    let passing = launch("v2", "--yes --pass-freeze --note Outage");
    stack.check(&passing, 1, "run `sluice releases resume` with --pass-freeze").await;

    let verb = |verb: &str, flags: &str| format!("releases {verb} bedrock-tester-sts/dev {flags}");
    stack.check(&verb("show", ""), 0, " --pass-freeze --note REASON").await;
    stack.check(&verb("resume", ""), 3, "add --pass-freeze and --note").await;
    stack.check(&verb("resume", "--pass-freeze --note Outage --wait"), 0, "1% reached").await;
    stack.check(&verb("show", ""), 0, "! It will be held.").await;
    stack.check(&verb("promote", "--from-phase 1 --wait"), 3, "nothing moves").await;

    stack.check(&format!("freezes lift {id}"), 0, "Nothing starts by itself").await;
    stack.check(&format!("freezes lift {id}"), 1, "lifted the freeze").await;
    stack.check("freezes", 0, "No freezes found").await;
    stack.check("freezes --all", 0, "lifted").await;
    stack.check("releases --needs-you", 0, "the freeze is over").await;
    stack.check(&verb("show", "--wait"), 3, "To go on:").await;
    stack.check(&verb("resume", "--wait"), 0, "50% reached").await;
}
