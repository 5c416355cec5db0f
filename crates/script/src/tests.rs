//! The limits of the real child are tested through `sluice lint`.

use std::process::Command;
use std::time::Duration;

use serde_json::{Value, json};

use crate::{Cause, parent, run};

fn random(rng: &mut fastrand::Rng, depth: u8) -> Value {
    match rng.u8(..if depth == 0 { 4 } else { 8 }) {
        0 => json!(rng.bool()),
        1 => json!(rng.i64(-(1 << 53)..1 << 53)),
        2 => json!(f64::from(rng.i16(..)) + 0.25),
        3 => json!((0..rng.u8(..4)).map(|_| rng.char(..)).collect::<String>()),
        4 => json!([null, random(rng, depth - 1)]),
        5 => (0..rng.u8(..4)).map(|_| random(rng, depth - 1)).collect(),
        _ => (0..rng.u8(..4)).map(|key| (key.to_string(), random(rng, depth - 1))).collect(),
    }
}

#[test]
fn what_a_script_does_not_touch_comes_back_the_same() {
    for seed in 0..200 {
        let input = json!({"data": random(&mut fastrand::Rng::with_seed(seed), 4)});
        let output = run("return {obj, obj, json.decode(json.encode(obj))}", &input);
        assert_eq!(output, Ok(json!([input, input, input])), "seed {seed}");
    }
}

#[test]
fn a_script_sees_only_these_globals() {
    let source = "local all = {} for name in pairs(_G) do all[#all + 1] = name end table.sort(all)
                  return {table.concat(all, ' '), string.dump}";
    let names = "_G _VERSION assert collectgarbage error gcinfo getfenv getmetatable ipairs json math \
                 next obj pairs pcall print rawequal rawget rawset select setfenv setmetatable string \
                 table tonumber tostring type unpack xpcall";
    assert_eq!(run(source, &json!({})), Ok(json!([names])));
}

#[test]
fn numbers_and_json_errors_are_those_of_openkruise() {
    let source = "print('x') local value, why = json.decode('{')
                  return {40 / 2, tostring(40 / 2), value == nil, type(why), select(2, json.encode(type)), {}}";
    let expected = json!([20, "20", true, "string", "value is a function", null]);
    assert_eq!(run(source, &json!({})), Ok(expected));
}

#[test]
fn zero_has_no_sign() {
    assert_eq!(run("return {math.ceil(obj.weight / 10)}", &json!({"weight": -1})), Ok(json!([0])));
}

#[test]
fn a_failure_names_its_line() {
    for (source, words) in [
        ("x = = 1", "unexpected symbol"),
        ("return obj.a.b", "attempt to index field 'a'"),
        ("error('no\\nmore', 0)", "no; correct"),
        ("error(('x'):rep(1e6))", "xxx"),
        ("return json.decode({})", "bad argument"),
        ("return nil", "it returns nil, not a table"),
        ("return {a = {{b = type}}}", "result.a[1].b is a function"),
        ("return {a = {1, nil, 3}}", "result.a must have the keys 1 to n"),
        ("return {1, a = 2}", "result must have the keys 1 to n"),
        ("return {0 / 0}", "result[1] is not a finite number"),
        ("return {'\\255'}", "result[1] is not UTF-8"),
        ("obj.a = obj return obj", "result contains itself"),
        ("t = {('x'):rep(999)} for i = 1, 50 do t = {t, t} end return t", "result is too large"),
        ("t = {} for i = 1, 9999 do t[i] = {a = 1} end return t", "result is too large"),
        ("s = 'x' while true do s = s .. s end", "it needs over 32 MiB"),
        ("function f() return 1 + f() end f()", "stack overflow"),
        ("while true do pcall(function() while true do end end) end", "it needs over 1 s"),
    ] {
        let said = run(&format!("local a = 1\n{source}"), &json!({})).unwrap_err().to_string();
        assert!(said.starts_with(&format!("fails at line 2: {words}")), "{source}: {said}");
        assert!(said.len() < 400, "{source}");
    }
    assert!(run("\x1bLuaQ", &json!({})).unwrap_err().to_string().contains("binary chunk"));
}

#[test]
fn a_child_that_is_starved_or_killed_is_no_fault_of_the_script() {
    let ask = |shell: &str, patience| {
        let patience = Duration::from_millis(patience);
        parent::ask(Command::new("/bin/sh").args(["-c", shell]), String::new(), patience)
    };
    for (shell, patience) in [("kill -STOP $$", 50), ("kill -KILL $$", 60_000)] {
        assert!(matches!(ask(shell, patience).unwrap_err().cause, Cause::Machine(_)), "{shell}");
    }
    let home = r#"echo "{\"Done\": {\"Ok\": \"$HOME\"}}""#;
    assert_eq!(ask(home, 60_000), Ok(json!("")), "the environment is empty");
}
