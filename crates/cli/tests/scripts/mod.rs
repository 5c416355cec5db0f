//! Scripts in the real child process.

use std::process::Output;

use crate::{check, sluice};

const EXAMPLE: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../../examples/traffic-script.yaml");

#[test]
fn the_example_is_linted_planned_and_rehearsed_as_the_guide_shows() {
    let guide = include_str!("../../../../docs/guides/scripts.md");
    let between = |start| guide.split(start).nth(1).unwrap().split("```").next().unwrap();
    assert!(std::fs::read_to_string(EXAMPLE).unwrap().contains(between("\ndata:\n")));
    check(&["lint", "-f", EXAMPLE], 0, between("```text\n"));
    check(&["plan", "-f", EXAMPLE], 0, between("```text\n"));
    check(&["rehearse", "-f", EXAMPLE], 0, "traffic to the new Pods: 50%");
}

#[test]
fn the_limits_hold_and_name_the_line() {
    let example = std::fs::read_to_string(EXAMPLE).unwrap();
    let slow = "at line 14: it needs over 1 s of CPU";
    let lint = |line: &str, says: &str| {
        let file = tempfile::NamedTempFile::new().unwrap();
        std::fs::write(&file, example.replace("return obj.data", line)).unwrap();
        let Output { status, stdout, .. } =
            sluice(&["lint", "-f"]).arg(file.path()).output().unwrap();
        let said = String::from_utf8_lossy(&stdout);
        assert!(status.code() == Some(1) && said.contains(says), "{line}: {said}");
    };
    std::thread::scope(|scope| {
        for (line, says) in [
            ("while true do pcall(function() while true do end end) end", slow),
            ("string.find(('a'):rep(999), ('a*'):rep(20) .. 'b')", slow),
            (
                "t = {} while true do t[#t + 1] = ('x'):rep(999):rep(999) .. #t end",
                "at line 14: it needs over 32 MiB",
            ),
            ("string.find(('a'):rep(1e6), ('a?'):rep(1e6))", "it crashes the interpreter"),
            ("return {os.getenv('PATH')}", "at line 14: attempt to index global 'os'"),
        ] {
            scope.spawn(move || lint(line, says));
        }
    });
}
