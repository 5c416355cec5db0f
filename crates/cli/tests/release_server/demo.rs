//! The lines and the release page of `sluice demo`.

use super::stack::{PATIENCE, Running, Stack, eventually};

#[tokio::test]
async fn the_demo_opens_with_a_page_on_which_a_release_waits() {
    let (stack, client) = (Stack::new(), outbound::Client::new().unwrap());
    let mut demo = Running::start(stack.sluice("demo percent --start-up 100ms"));
    let first = demo.line_with("").await;
    let url = first.strip_prefix("release page at ").unwrap();
    for (path, text) in [("/", "Promote to 50%"), ("/rollouts", "bedrock-tester-sts-dev")] {
        eventually(text, async || {
            let request = http::Request::get(format!("{url}{path}")).body("").unwrap();
            String::from_utf8_lossy(client.send(request, PATIENCE).await.unwrap().body())
                .contains(text)
        })
        .await;
    }
    demo.line_with(&format!("SLUICE_SERVER={url}")).await;
    assert!(demo.line_with("A release waits for you").await.ends_with(url));
    assert_eq!(demo.terminate().await, Some(0));
}

#[tokio::test]
async fn pods_that_are_still_starting_are_not_shown_as_a_failure() {
    let stack = Stack::new();
    let mut demo = Running::start(stack.sluice("demo batches --once --start-up 60s"));
    assert!(!demo.line_with("Starting").await.contains('✖'));
}

#[tokio::test]
async fn the_demo_prints_the_short_lines_that_the_readme_shows() {
    let text = Stack::new().check("demo --once --start-up 100ms", 0, "").await;
    assert!(text.lines().all(|it| it.chars().count() < 100), "{text}");
    let readme = include_str!("../../../../README.md");
    let shown = readme[readme.find("1/3  ").unwrap()..].split("```").next().unwrap();
    // The times vary, and a slow machine adds lines on the way.
    let mut printed = text.lines();
    for line in shown.lines().filter(|it| !it.is_empty()) {
        let words = line.rsplit("  ").next().unwrap();
        assert!(printed.any(|it| it.ends_with(words)), "no {words:?} in\n{text}");
    }
}
