//! Chromium, driven through ChromeDriver.

use std::os::unix::fs::MetadataExt;
use std::path::Path;
use std::process::Stdio;
use std::time::Duration;

use fantoccini::wd::WebDriverCompatibleCommand;
use fantoccini::{Client, ClientBuilder, Locator};
use hyper_util::client::legacy::connect::HttpConnector;
use serde_json::{Value, json};
use support::tokio_clock;
use tempfile::TempDir;
use tokio::process::{Child, Command};

use super::{Site, program};
use crate::harness::eventually;

pub(super) const TAB: &str = "\u{e004}";
pub(super) const ENTER: &str = "\u{e007}";
pub(super) const ESCAPE: &str = "\u{e00c}";
pub(super) const HOME: &str = "\u{e011}";
pub(super) const RIGHT: &str = "\u{e014}";

/// Under the minute after which a page refreshes its ages, so only the stream can meet it.
const PATIENCE: Duration = Duration::from_secs(50);

const AXE_FINDINGS: &str = "axe.run({resultTypes: ['violations']}).then(({violations}) => \
    violations.map(({id, nodes}) => [id, nodes[0].html, nodes[0].failureSummary]))";

pub(super) struct Browser {
    pub(super) client: Client,
    axe: String,
    driver: Child,
    _profile: TempDir,
}

impl Browser {
    pub(super) async fn start() -> Self {
        let (chromium, chromedriver) = (program("chromium"), program("chromedriver"));
        let axe = std::env::var_os("SLUICE_AXE").expect("SLUICE_AXE is the path of axe.min.js");
        let axe = std::fs::read_to_string(axe).unwrap();
        let profile = TempDir::new().unwrap();
        let log = profile.path().join("chromedriver.log");
        let driver = Command::new(chromedriver)
            .arg("--port=0")
            .stdout(std::fs::File::create(&log).unwrap())
            .stderr(Stdio::null())
            .kill_on_drop(true)
            .spawn()
            .unwrap();
        let port: u16 = eventually("ChromeDriver's port", async || {
            let log = std::fs::read_to_string(&log).ok()?;
            log.split_once("successfully on port ")?.1.split_once('.')?.0.parse().ok()
        })
        .await;

        let data = format!("--user-data-dir={}", profile.path().join("data").display());
        let mut args = vec![
            "--headless",
            "--disable-gpu",
            "--disable-dev-shm-usage",
            "--hide-scrollbars",
            "--no-first-run",
            // Nothing but loopback.
            "--disable-quic",
            "--disable-background-networking",
            "--disable-component-update",
            "--disable-sync",
            "--no-proxy-server",
            "--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1",
            // With a pipe, Chromium ends when its driver does.
            "--remote-debugging-pipe",
            &data,
        ];
        if profile.path().metadata().unwrap().uid() == 0 {
            args.push("--no-sandbox");
        }
        let capabilities = json!({
            "goog:chromeOptions": {"binary": chromium, "args": args},
            "goog:loggingPrefs": {"browser": "WARNING"},
            "timeouts": {"script": 120_000},
        });
        let client = ClientBuilder::new(HttpConnector::new())
            .capabilities(capabilities.as_object().unwrap().clone())
            .connect(&format!("http://127.0.0.1:{port}"))
            .await
            .unwrap();
        Self { client, axe, driver, _profile: profile }
    }

    pub(super) async fn quit(mut self) {
        let _ = self.client.close().await;
        let _ = self.driver.kill().await;
    }

    async fn post(&self, path: &'static str, body: Value) -> Value {
        self.client.issue_cmd(SessionPost { path, body }).await.unwrap()
    }

    pub(super) async fn devtools(&self, command: &str, params: Value) {
        self.post("goog/cdp/execute", json!({"cmd": command, "params": params})).await;
    }

    pub(super) async fn open(&self, site: &Site, path: &str) {
        self.client.goto(&format!("{}{path}", site.url)).await.unwrap();
    }

    /// Evaluates an expression, in which `$` finds an element.
    async fn try_eval(&self, expression: &str) -> Result<Value, fantoccini::error::CmdError> {
        let script = format!("const $ = (it) => document.querySelector(it); return {expression}");
        self.client.execute(&script, Vec::new()).await
    }

    pub(super) async fn eval(&self, expression: &str) -> Value {
        self.try_eval(expression).await.unwrap()
    }

    pub(super) async fn until(&self, condition: &str) {
        let condition = format!("document.readyState == 'complete' && !!({condition})");
        let holds = async || self.try_eval(&condition).await.is_ok_and(|met| met == true);
        if !tokio_clock::within(PATIENCE, Duration::from_millis(100), holds).await {
            let text = self.eval("document.body.innerText").await;
            panic!("never true: {condition}\n{text}\n{:?}", self.console().await);
        }
    }

    pub(super) async fn sees(&self, text: &str) {
        self.until(&format!("document.body.innerText.includes({})", json!(text))).await;
    }

    pub(super) async fn click(&self, selector: &str) {
        self.client.find(Locator::Css(selector)).await.unwrap().click().await.unwrap();
    }

    pub(super) async fn point_at(&self, selector: &str) {
        let origin = self.eval(&format!("$({selector:?})")).await;
        let actions = [json!({"type": "pointerMove", "origin": origin, "x": 0, "y": 0})];
        self.post(
            "actions",
            json!({"actions": [{"type": "pointer", "id": "mouse", "actions": actions}]}),
        )
        .await;
    }

    pub(super) async fn keys(&self, keys: &str) {
        let stroke = |key| ["keyDown", "keyUp"].map(|kind| json!({"type": kind, "value": key}));
        let actions: Vec<_> = keys.chars().flat_map(stroke).collect();
        self.post(
            "actions",
            json!({"actions": [{"type": "key", "id": "keys", "actions": actions}]}),
        )
        .await;
    }

    /// Replaces the text of a field, as pasting does.
    pub(super) async fn paste(&self, selector: &str, text: &str) {
        self.until(&format!("$({selector:?})")).await;
        self.eval(&format!("$({selector:?}).focus(), $({selector:?}).select()")).await;
        self.devtools("Input.insertText", json!({"text": text})).await;
    }

    pub(super) async fn has_focus(&self, selector: &str) -> bool {
        self.eval(&format!("document.activeElement.matches({selector:?})")).await == true
    }

    pub(super) async fn tab_to(&self, selector: &str) {
        for _ in 0..60 {
            if self.has_focus(selector).await {
                return;
            }
            self.keys(TAB).await;
        }
        panic!("Tab never reaches {selector}");
    }

    /// Takes the errors and warnings so far. Policy violations are among them.
    pub(super) async fn console(&self) -> Vec<String> {
        let log = self.post("se/log", json!({"type": "browser"})).await;
        log.as_array().unwrap().iter().map(|entry| entry["message"].to_string()).collect()
    }

    /// Chromium logs every failed request, also those that a test causes.
    pub(super) async fn forgive_failed_requests(&self) {
        for message in self.console().await {
            assert!(message.contains("Failed to load resource"), "{message}");
        }
    }

    pub(super) async fn screen(&self, width: u32, scheme: &str) {
        let height = if width < 1000 { 740 } else { 900 };
        let metrics =
            json!({"width": width, "height": height, "deviceScaleFactor": 1, "mobile": false});
        self.devtools("Emulation.setDeviceMetricsOverride", metrics).await;
        let features = json!({"features": [
            {"name": "prefers-color-scheme", "value": scheme},
            {"name": "prefers-reduced-motion", "value": "reduce"},
        ]});
        self.devtools("Emulation.setEmulatedMedia", features).await;
    }

    /// Spoils a page that was just inspected, to show that an inspection can fail.
    pub(super) async fn notices_faults(&self) {
        self.eval("$('main').insertAdjacentHTML('beforeend', '<input style=\"color: red\">')")
            .await;
        assert!(self.eval(AXE_FINDINGS).await.to_string().contains("label"));
        assert!(self.console().await.concat().contains("Content Security Policy"));
    }

    /// Checks the page on a phone and a desktop, dark and light. Saves pictures to the directory
    /// `SLUICE_SCREENSHOTS`, if that is set.
    pub(super) async fn inspect(&self, name: &str) {
        self.inspect_down_to(360, name).await;
    }

    pub(super) async fn inspect_down_to(&self, phone: u32, name: &str) {
        if self.eval("'axe' in window").await == false {
            self.client.execute(&self.axe, Vec::new()).await.unwrap();
        }
        let screens = [(phone, "light"), (1440, "dark"), (phone, "dark"), (1440, "light")];
        let all = std::env::var_os("SLUICE_TEST_ALL").is_some();
        for (width, scheme) in screens.into_iter().skip(if all { 0 } else { 2 }) {
            let name = format!("{name}-{width}-{scheme}");
            self.screen(width, scheme).await;
            if let Some(directory) = std::env::var_os("SLUICE_SCREENSHOTS") {
                let picture = self.client.screenshot().await.unwrap();
                std::fs::write(Path::new(&directory).join(format!("{name}.png")), picture).unwrap();
            }
            assert_eq!(self.eval(AXE_FINDINGS).await, json!([]), "{name}");
            assert_eq!(self.eval("$('html').scrollWidth").await, width, "{name} scrolls sideways");
            let clock_wraps = "$('.live')?.offsetTop > $('.logo')?.offsetTop + 10";
            assert_eq!(self.eval(clock_wraps).await, false, "{name}");
        }
        assert_eq!(self.console().await, [""; 0], "{name}");
    }
}

/// A command that the client has no method for.
#[derive(Debug)]
struct SessionPost {
    path: &'static str,
    body: Value,
}

impl WebDriverCompatibleCommand for SessionPost {
    fn endpoint(
        &self,
        base: &url::Url,
        session: Option<&str>,
    ) -> Result<url::Url, url::ParseError> {
        base.join(&format!("session/{}/{}", session.unwrap_or_default(), self.path))
    }

    fn method_and_body(&self, _: &url::Url) -> (http::Method, Option<String>) {
        (http::Method::POST, Some(self.body.to_string()))
    }
}
