//! Errors name their cause, and none has a secret. Each secret here is the word `canary`.

use kubeconfig::Environment;
use serde_json::json;

use crate::proxy;
use crate::stage::{NAME, Stage, certificate, print, who};

async fn check(stage: &Stage, file: &str, environment: Environment, expected: &str) {
    stage.write("config", file);
    let said = match stage.try_open(environment).await {
        Ok(connection) => who(&connection).await,
        Err(error) => format!("{error} ({error:?})"),
    };
    assert!(said.contains(expected) && !said.contains("canary"), "{said}, not {expected}");
}

#[tokio::test]
async fn errors_about_users() {
    let stage = Stage::start().await;
    let plugin = |script: &str| {
        let mut user = stage.plugin(&format!("echo canary >&2; {script}"));
        user["exec"]["env"].as_array_mut().unwrap().push(json!({"name": "KEY", "value": "canary"}));
        user
    };
    let with = |field: &str, value| {
        let mut user = plugin("exit 1");
        user["exec"][field] = value;
        user
    };
    let mut missing = with("command", json!("no-such-plugin"));
    missing["exec"]["installHint"] = json!("Install it\n  by hand.\n");
    stage.write("certificate", &certificate("a", 3).0);
    stage.write("key", &certificate("b", 3).1);
    stage.write("two-lines", "canary\ncanary");
    let gcp = json!({"name": "gcp", "config": {"cmd-path": "false", "cmd-args": "canary"}});
    for (user, expected) in [
        (plugin("echo canary; exit 2"), "plug-in sh failed (exit status: 2)"),
        (plugin("kill -9 $$"), "signal: 9"),
        (plugin("echo canary: ["), "did not print an ExecCredential"),
        (plugin(&print(&json!({"expirationTimestamp": "canary"}))), "a valid status"),
        (plugin(&print(&json!({"token": "canary\ncanary"}))), "did not print a token"),
        (plugin(&print(&json!({"clientCertificateData": "canary"}))), "as PEM"),
        (plugin("exec yes canary"), "plug-in sh failed"),
        (missing, "no-such-plugin is not installed: Install it by hand."),
        (with("command", json!("login --secret=canary")), "its arguments in args"),
        (with("interactiveMode", json!("Always")), "needs a terminal"),
        (json!({"auth-provider": gcp}), "auth-provider gcp gives no token"),
        (json!({"token": "canary\ncanary"}), "token must be one token on one line"),
        (json!({"tokenFile": "two-lines"}), "tokenFile must be a file with one token"),
        (json!({"tokenFile": "canary"}), "cannot read the file in tokenFile"),
        (json!({"client-certificate": "certificate", "client-key": "canary"}), "in client-key"),
        (json!({"client-certificate": "certificate", "client-key-data": "canary!"}), "base64"),
        (json!({"client-certificate": "certificate", "client-key": "two-lines"}), "as PEM"),
        (json!({"client-certificate": "certificate", "client-key": "key"}), "key must be the one"),
    ] {
        let file = stage.kubeconfig(&json!({}), &user).to_string();
        check(&stage, &file, Environment::default(), expected).await;
    }
}

#[tokio::test]
async fn errors_about_proxies() {
    let stage = Stage::start().await;
    let (proxy, server) = (proxy::start(&stage).await, format!("https://{NAME}"));
    for (scheme, password, expected) in [
        ("http", "canary", format!("proxy http://{proxy}: tunnel error: proxy authorization")),
        ("socks5", "canary", format!("through the proxy socks5://{proxy}: ")),
        ("ftp", "canary", "must be an http, https or socks5 URL".to_owned()),
        ("http", "1/canary", "password percent-encoded".to_owned()),
    ] {
        let url = format!("{scheme}://user:{password}@{proxy}");
        let file = stage.kubeconfig(&json!({"server": server, "proxy-url": url}), &json!({}));
        check(&stage, &file.to_string(), Environment::default(), &expected).await;
        let file = stage.kubeconfig(&json!({"server": server}), &json!({}));
        let environment = Environment::from_iter([("HTTPS_PROXY", url)]);
        check(&stage, &file.to_string(), environment, &expected).await;
    }
}

#[tokio::test]
async fn errors_about_the_file() {
    let stage = Stage::start().await;
    let user = "users:\n- name: a\n  user:\n    client-key-data: canary\n";
    for (text, expected) in [
        (format!("{user}   token: canary\n"), "config: it is not a valid kubeconfig; see line 5"),
        (format!("{user}    exec: {{interactiveMode: canary}}\n"), "not a valid kubeconfig"),
        (format!("{user}    token: *canary\n"), "see line 5"),
        ("canary".to_owned(), "not a valid kubeconfig"),
        (user.to_owned(), "no current-context"),
        (format!("{user}current-context: b\n"), r#"there is no context "b"; it has none"#),
    ] {
        check(&stage, &text, Environment::default(), expected).await;
    }
    let content = Environment::from_iter([("KUBECONFIG", user)]);
    check(&stage, "", content, "KUBECONFIG: none of its files exists").await;
}

#[tokio::test]
async fn errors_name_the_paths_that_are_no_secret() {
    let stage = Stage::start().await;
    let path = |name: &str| stage.path(name).display().to_string();
    let in_field = |field: &str, name: &str| format!("the file in {field} ({})", path(name));
    for (user, expected) in [
        (json!({"tokenFile": "gone/token"}), in_field("tokenFile", "gone/token")),
        (json!({"tokenFile": "canary/canary.canary"}), in_field("tokenFile", "…")),
        (json!({"client-certificate": "a.crt"}), in_field("client-certificate", "a.crt")),
        (json!({"client-certificate": "canary\n.pem"}), in_field("client-certificate", "…")),
    ] {
        let file = stage.kubeconfig(&json!({}), &user).to_string();
        check(&stage, &file, Environment::default(), &expected).await;
    }
    let variable = |value: String| Environment::from_iter([("KUBECONFIG", value)]);
    let both = format!("{}:{}", path("a"), path("b"));
    let expected = format!("{}, {} of KUBECONFIG: none of its files", path("a"), path("b"));
    check(&stage, "", variable(both), &expected).await;
    let expected = format!("{} of KUBECONFIG: it has no current-context", path("config"));
    check(&stage, "users: []", variable(path("config")), &expected).await;
    for content in ["canary".repeat(40), r#"{"token":"canary"}"#.to_owned()] {
        check(&stage, "", variable(content), "kubeconfig of KUBECONFIG: none").await;
    }
}
