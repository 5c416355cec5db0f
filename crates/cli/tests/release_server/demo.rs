//! The release page of `sluice demo`.

use super::stack::{PATIENCE, Running, Stack, eventually};

#[tokio::test]
async fn the_demo_opens_with_a_page_on_which_a_release_waits() {
    let (stack, client) = (Stack::new(), outbound::Client::new().unwrap());
    let mut demo = Running::start(stack.sluice("demo --start-up 100ms"));
    let first = demo.line_with("").await;
    let url = first.strip_prefix("release page at ").unwrap();
    eventually("a release that waits", async || {
        let response = client.send(http::Request::get(url).body("").unwrap(), PATIENCE).await;
        String::from_utf8_lossy(response.unwrap().body()).contains("Promote to 50%")
    })
    .await;
    assert_eq!(demo.terminate().await, Some(0));
}
