//! One table of kubeconfigs, for our client and for kubectl.

use std::path::{Path, PathBuf};

use base64::prelude::{BASE64_STANDARD, Engine};
use kubeconfig::ConfigSource;
use serde_json::{Value, json};

use crate::proxy::{self, LOGIN};
use crate::stage::{NAME, Stage, certificate, print, who};

struct Case {
    file: Value,
    variables: Vec<(&'static str, String)>,
    /// Whom the server sees.
    caller: &'static str,
}

async fn cases(stage: &Stage) -> Vec<Case> {
    let case = |cluster: Value, user: &Value, caller| Case {
        file: stage.kubeconfig(&cluster, user),
        variables: vec![("KUBECONFIG", stage.path("config").display().to_string())],
        caller,
    };
    let user = |user: Value, caller| case(json!({}), &user, caller);
    let cluster = |cluster: Value| case(cluster, &json!({"token": "t"}), "Bearer t");
    let with = |mut case: Case, name, value: &str| {
        case.variables.retain(|it| it.0 != name);
        case.variables.push((name, value.to_owned()));
        case
    };

    let ((old, old_key), (new, new_key)) = (certificate("old", 1), certificate("new", 3));
    stage.write("new.pem", &format!("{new}{new_key}"));
    stage.write("token", "filed\n");
    stage.write("first", r#"{"apiVersion": "v1", "kind": "Config", "current-context": ""}"#);
    stage.write("last", &stage.kubeconfig(&json!({}), &json!({"token": "last"})).to_string());
    std::os::unix::fs::symlink("/bin/sh", stage.path("shell")).unwrap();
    let files = ["missing", "first", "config", "last"].map(|name| stage.path(name));
    let files = std::env::join_paths(files).unwrap().into_string().unwrap();
    let wrapped = BASE64_STANDARD.encode(stage.read("ca.crt")).replacen('L', "\nL", 2);

    let gives_token = stage.plugin(&print(&json!({"token": "printed"})));
    let beside = |mut user: Value| {
        user["exec"] = gives_token["exec"].clone();
        user
    };
    let mut relative = gives_token.clone();
    relative["exec"]["command"] = json!("./shell");
    let mut informed = stage.plugin(&format!(
        r#"for word in '"interactive":false' '"server":"https:' '"certificate-authority-data":"LS0t' '"config":{{"a":1}}'; do
             echo "$KUBERNETES_EXEC_INFO" | grep -qF "$word" || exit 1
           done; {}"#,
        print(&json!({"token": "informed"}))
    ));
    informed["exec"]["provideClusterInfo"] = json!(true);
    let extension = json!({"name": "client.authentication.k8s.io/exec", "extension": {"a": 1}});
    let both = json!({"token": "t", "clientCertificateData": new, "clientKeyData": new_key});
    let expired = json!({"token": "late", "expirationTimestamp": "2001-01-01T00:00:00Z"});
    // kubectl reads the expiry from the token: {"exp":4102444800}.
    let oidc = json!({"name": "oidc", "config": {"id-token": "e30.eyJleHAiOjQxMDI0NDQ4MDB9.e30",
        "client-id": "a", "idp-issuer-url": format!("https://{}", stage.address)}});

    let (proxy, hidden) = (proxy::start(stage).await, format!("https://{NAME}"));
    let url = |scheme: &str| format!("{scheme}{LOGIN}@{proxy}");
    let through = |scheme| cluster(json!({"server": hidden, "proxy-url": url(scheme)}));
    let refusing = format!("http://{proxy}");
    vec![
        user(json!({"username": "a", "password": "b"}), "Basic YTpi"),
        user(json!({"tokenFile": "token"}), "Bearer filed"),
        user(json!({"token": "inline", "tokenFile": "token"}), "Bearer filed"),
        user(json!({"token": "inline", "tokenFile": "missing"}), "Bearer inline"),
        user(json!({"token": "t", "as": "ci", "as-groups": ["ops"]}), "Bearer t, ci, ops"),
        user(json!({"client-certificate": "new.pem", "client-key": "new.pem"}), "certificate new"),
        user(
            json!({"client-certificate-data": BASE64_STANDARD.encode(old),
                "client-key-data": BASE64_STANDARD.encode(old_key)}),
            "certificate old",
        ),
        user(json!({"auth-provider": oidc}), "Bearer e30.eyJleHAiOjQxMDI0NDQ4MDB9.e30"),
        user(relative, "Bearer printed"),
        user(stage.plugin(&print(&both)), "certificate new, Bearer t"),
        user(stage.plugin(&print(&expired)), "Bearer late"),
        user(beside(json!({"token": "inline"})), "Bearer inline"),
        user(
            beside(json!({"client-certificate": "new.pem", "client-key": "new.pem"})),
            "certificate new",
        ),
        user(
            beside(json!({"token": "", "tokenFile": "", "client-certificate": "", "as": ""})),
            "Bearer printed",
        ),
        case(json!({"extensions": [extension]}), &informed, "Bearer informed"),
        cluster(json!({"certificate-authority": "", "certificate-authority-data": wrapped})),
        cluster(json!({"certificate-authority": "", "insecure-skip-tls-verify": true})),
        cluster(json!({"server": "https://other.invalid", "tls-server-name": NAME,
            "proxy-url": url("http://")})),
        with(cluster(json!({})), "KUBECONFIG", &files),
        through("https://"),
        through("socks5://"),
        with(with(through("http://"), "NO_PROXY", "*"), "HTTPS_PROXY", &refusing),
        with(cluster(json!({"server": hidden})), "https_proxy", &url("")),
        with(
            with(cluster(json!({"server": hidden})), "HTTPS_PROXY", &url("http://")),
            "NO_PROXY",
            "127.0.0.1,192.0.2.0/24,not/valid",
        ),
        with(cluster(json!({})), "HTTPS_PROXY", &refusing),
    ]
}

#[tokio::test]
async fn the_server_sees_the_same_caller_as_from_kubectl() {
    let stage = Stage::start().await;
    for Case { file, variables, caller } in cases(&stage).await {
        stage.write("config", &file.to_string());
        let connection = stage.try_open(variables.iter().cloned().collect()).await;
        let connection = connection.unwrap_or_else(|error| panic!("{error}: {file}"));
        assert_eq!(who(&connection).await, caller, "{file} with {variables:?}");
    }
}

#[tokio::test]
#[ignore = "needs kubectl"]
async fn the_table_says_what_kubectl_does() {
    let built = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../target/controlplane/kubectl");
    let named = std::env::var_os("SLUICE_KUBECTL").map(PathBuf::from);
    let kubectl = named.or(built.exists().then_some(built)).unwrap_or("kubectl".into());
    let stage = Stage::start().await;
    for Case { file, variables, caller } in cases(&stage).await {
        stage.write("config", &file.to_string());
        let mut command = tokio::process::Command::new(&kubectl);
        command.env_clear().env("PATH", std::env::var_os("PATH").unwrap());
        command.env("HOME", stage.path("")).envs(variables.iter().cloned());
        command.args(["get", "--raw", "/who"]).stdin(std::process::Stdio::null());
        let output = command.output().await.unwrap();
        let [printed, error] =
            [&output.stdout, &output.stderr].map(|it| String::from_utf8_lossy(it));
        assert_eq!(printed, caller, "{error}: {file} with {variables:?}");
    }
}

#[tokio::test]
async fn a_server_has_one_address_however_it_is_spelled_and_keeps_its_path() {
    let stage = Stage::start().await;
    let open = async |server: &str| {
        let file = stage.kubeconfig(&json!({"server": server}), &json!({}));
        stage.write("config", &file.to_string());
        stage.try_open(Default::default()).await.unwrap()
    };
    for server in ["https://K.invalid:443/", "https://user:canary@k.invalid"] {
        assert_eq!(open(server).await.address, "https://k.invalid");
    }
    assert_eq!(open("localhost:8080").await.address, "http://localhost:8080");
    assert_eq!(who(&open(&format!("https://{}/k8s/a/", stage.address)).await).await, "/k8s/a");
}

#[tokio::test]
async fn a_server_that_the_kubeconfig_does_not_trust_is_refused() {
    let (stage, other) = (Stage::start().await, Stage::start().await);
    for cluster in [
        json!({"certificate-authority": other.path("ca.crt")}),
        json!({"tls-server-name": "other.invalid"}),
    ] {
        stage.write("config", &stage.kubeconfig(&cluster, &json!({"token": "t"})).to_string());
        let said = who(&stage.try_open(Default::default()).await.unwrap()).await;
        assert!(said.contains("InvalidCertificate"), "{said}");
    }
}

#[tokio::test]
async fn only_files_that_say_nothing_give_way_to_the_service_account() {
    let stage = Stage::start().await;
    stage.set_user(&json!({}));
    stage.write("empty", "");
    stage.write("broken", "{");
    for (name, gives_way) in
        [("missing", true), ("empty", true), ("broken", false), ("config", false)]
    {
        let source = ConfigSource::File(stage.path(name)).or_service_account();
        assert_eq!(matches!(source, ConfigSource::Fallback(_)), gives_way, "{name}");
    }
}
