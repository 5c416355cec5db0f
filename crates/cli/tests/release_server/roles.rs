//! One table of verbs and roles, for the API and the command line.

use serde_json::{Value, json};

use super::stack::{Stack, finish};
use super::{launch, quick_bedrock};

const SETTINGS: &str = "
access:
  operators: {secretFile: secret}
  tokens:
    - {name: other, file: other, roles: [{role: release, services: [billing]}]}
    - {name: viewer, file: viewer, roles: [{role: view}]}
    - {name: prod, file: prod, roles: [{role: view}, {role: release, stages: [prod]}]}
    - {name: dev, file: dev, roles: [{role: release, services: [bedrock-*], stages: [dev]}]}
    - {name: admin, file: admin, roles: [{role: admin}]}
";

/// Each caller tries the verbs from top to bottom. `NotFailed` comes after the check of the role.
const TABLE: &str = "\
verb      unknown         other        viewer       prod         dev        admin
pause     SignInRequired  NotFound     RoleMissing  RoleMissing  ok         ok
resume    SignInRequired  NotFound     RoleMissing  RoleMissing  ok         ok
retry     SignInRequired  NotFound     RoleMissing  RoleMissing  NotFailed  NotFailed
promote   SignInRequired  NotFound     RoleMissing  RoleMissing  ok         ok
cancel    SignInRequired  NotFound     RoleMissing  RoleMissing  ok         ok
launch    SignInRequired  NotFound     RoleMissing  RoleMissing  ok         ok
rollback  SignInRequired  NotFound     RoleMissing  RoleMissing  ok         ok";

const LAUNCH: &str = "launch bedrock-tester-sts v2 --stage dev --yes";

fn token(caller: &str) -> String {
    format!("{caller}-token-for-tests")
}

async fn through_api(stack: &Stack, caller: &str, verb: &str, id: &str) -> String {
    let (path, body) = if verb == "launch" {
        let mut body = json!({"service": "bedrock-tester-sts", "stage": "dev", "version": "v2"});
        body["validateOnly"] = json!(true);
        let plan = stack.post(&token(caller), "/v1/releases", &body).await;
        if let Some(code) = plan["code"].as_str() {
            return code.to_owned();
        }
        body["plan"] = plan["hash"].clone();
        body["validateOnly"] = json!(false);
        ("/v1/releases".to_owned(), body)
    } else {
        let body = if needs_phase(verb) { json!({"fromPhase": 1}) } else { json!({}) };
        (format!("/v1/releases/{id}/{verb}"), body)
    };
    stack.post(&token(caller), &path, &body).await["code"].as_str().unwrap_or("ok").to_owned()
}

async fn through_cli(stack: &Stack, caller: &str, verb: &str, id: &str) -> String {
    let arguments = match verb {
        "launch" => LAUNCH.to_owned(),
        _ if needs_phase(verb) => format!("releases {verb} {id} --from-phase 1"),
        _ => format!("releases {verb} {id}"),
    };
    let (exit, text) = finish(stack.sluice(&arguments).env("SLUICE_TOKEN", token(caller))).await;
    let error = text.lines().find(|line| line.starts_with("error: "));
    let code = error.map_or("ok", |line| line.rsplit('(').next().unwrap().trim_end_matches(')'));
    let expected = match code {
        "ok" => 0,
        "NotFailed" => 1,
        _ => 5,
    };
    assert_eq!(exit, expected, "{caller} {arguments}: {text}");
    code.to_owned()
}

fn needs_phase(verb: &str) -> bool {
    matches!(verb, "promote" | "retry")
}

async fn check_table(apply: impl AsyncFn(&Stack, &str, &str, &str) -> String) {
    let table = Vec::from_iter(TABLE.lines().map(|line| Vec::from_iter(line.split_whitespace())));
    let mut stack = Stack::new();
    stack.write("bedrock.yaml", &quick_bedrock());
    stack.write("settings.yaml", SETTINGS);
    table[0].iter().for_each(|caller| stack.write(caller, &token(caller)));
    let _running = stack.start("--settings settings.yaml").await;
    let admin = async |arguments: &str| -> Value {
        let (_, text) =
            finish(&mut stack.sluice(&format!("{arguments} --token-file admin -o json"))).await;
        // After a cancellation or rollback, the wait also prints that the phase was not reached.
        serde_json::Deserializer::from_str(&text).into_iter().next().expect(&text).expect(&text)
    };
    admin(&launch("v1", "--yes --wait")).await;
    let mut release = admin(&launch("v2", "--yes --wait")).await;

    for (column, caller) in table[0].iter().enumerate().skip(1) {
        if release["state"] == "done" {
            release = admin(&format!("{LAUNCH} --wait")).await;
        }
        for row in &table[1..] {
            let (verb, id) = (row[0], release["id"].as_str().unwrap());
            assert_eq!(apply(&stack, caller, verb, id).await, row[column], "{caller} {verb}");
            if row[column] == "ok" {
                let wait = if verb == "pause" { "" } else { "--wait" };
                release = admin(&format!("releases show bedrock-tester-sts/dev {wait}")).await;
                assert_eq!([&release["asked"]["verb"], &release["asked"]["by"]], [verb, caller]);
                stack.await_metric("sluice_api_pending_writes 0").await;
            }
        }
    }
}

#[tokio::test]
async fn the_api_follows_the_table() {
    check_table(through_api).await;
}

#[tokio::test]
async fn the_command_line_follows_the_table() {
    check_table(through_cli).await;
}
