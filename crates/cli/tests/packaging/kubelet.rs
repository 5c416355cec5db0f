//! Runs each of Sluice's Deployments as a local process, since simulated Pods run nothing.
//!
//! The process gets the Pod's arguments, environment, volumes and ServiceAccount. Only paths and
//! addresses are replaced. `$WORK/CONTAINER.generation` says which generation runs, and
//! `$WORK/CONTAINER.pid` in which process.

use crate::shell::{Shell, items, text};
use serde_json::Value;
use std::collections::BTreeMap;
use std::io::BufReader;
use std::process::{Child, Command, Stdio};
use std::thread::{self, JoinHandle};

pub(crate) struct Kubelet {
    watch: Option<Process>,
    thread: Option<JoinHandle<()>>,
}

/// Gets SIGTERM when dropped.
pub(crate) struct Process(pub(crate) Child);

impl Drop for Process {
    fn drop(&mut self) {
        let _ = Command::new("bash").args(["-c", &format!("kill {}", self.0.id())]).status();
        let _ = self.0.wait();
    }
}

impl Kubelet {
    pub(crate) fn start(shell: Shell) -> Self {
        let watch = "exec kubectl get deployments -A -l app.kubernetes.io/name=sluice \
                     --watch --output-watch-events -o json";
        let mut watch = Process(shell.command(watch).stdout(Stdio::piped()).spawn().unwrap());
        let events = BufReader::new(watch.0.stdout.take().unwrap());
        let thread = thread::spawn(move || {
            let mut running: BTreeMap<String, (String, Process)> = BTreeMap::new();
            let events = serde_json::Deserializer::from_reader(events).into_iter::<Value>();
            for event in events.map_while(Result::ok) {
                let (deployment, metadata) = (&event["object"], &event["object"]["metadata"]);
                let name = text(&metadata["labels"]["app.kubernetes.io/component"]);
                let generation = format!("{} {}", text(&metadata["uid"]), metadata["generation"]);
                if event["type"] == "DELETED" || metadata["deletionTimestamp"].is_string() {
                    running.remove(name);
                } else if running.get(name).is_none_or(|(known, _)| *known != generation) {
                    running.remove(name);
                    let process = run(&shell, deployment);
                    std::fs::write(shell.path(&format!("{name}.generation")), &generation).unwrap();
                    running.insert(name.to_owned(), (generation, process));
                }
            }
        });
        Self { watch: Some(watch), thread: Some(thread) }
    }
}

impl Drop for Kubelet {
    fn drop(&mut self) {
        drop(self.watch.take());
        let _ = self.thread.take().map(JoinHandle::join);
    }
}

fn run(shell: &Shell, deployment: &Value) -> Process {
    let namespace = text(&deployment["metadata"]["namespace"]);
    let pod = &deployment["spec"]["template"]["spec"];
    let container = &pod["containers"][0];
    let (name, account) = (text(&container["name"]), text(&pod["serviceAccountName"]));
    let root = shell.path(name).display().to_string();
    let local = |value: &Value| {
        let address = |variable| format!("={}", shell.env[variable]);
        let own = |variable| if name == "operator" { address(variable) } else { "=0".to_owned() };
        if text(value).starts_with("--allowed-hosts=") {
            return text(value).to_owned();
        }
        text(value)
            .replace("/etc/sluice", &format!("{root}/etc/sluice"))
            .replace("/var/lib", &format!("{root}/var/lib"))
            .replace(&format!("sluice-api.{namespace}.svc"), &shell.env["API"])
            .replace(":9443", &shell.env["WEBHOOK"])
            .replace("=:8088", &address("API"))
            .replace("=:8080", &own("METRICS"))
            .replace("=:8081", &own("HEALTH"))
            .replace("--in-cluster=playground", "--cluster=playground=pod")
    };
    // Each start has its own kubeconfig, because a kubectl of the last one may still be writing.
    let mut script = format!(
        "exec >>$WORK/{name}.log 2>&1
        echo $$ >$WORK/{name}.pid
        k() {{ kubectl -n {namespace} \"$@\"; }}
        token() {{ k create token {account} \"$@\"; }}
        config() {{ kubectl config --kubeconfig {root}.$$.kubeconfig \"$@\" >/dev/null; }}
        cp $KUBECONFIG {root}.$$.kubeconfig
        config set-credentials pod --token $(token)
        config set-context pod --user pod --namespace {namespace} --cluster $(k config get-clusters | tail -1)
        config use-context pod\n"
    );
    for mount in items(&container["volumeMounts"]) {
        let volume = items(&pod["volumes"]).iter().find(|it| it["name"] == mount["name"]).unwrap();
        script += &format!("mkdir -p {0}; cd {0}\n", local(&mount["mountPath"]));
        script += &fill(volume, &root);
    }
    script += &format!("KUBECONFIG={root}.$$.kubeconfig exec sluice \"$@\"");
    let args = items(&container["command"]).iter().skip(1).chain(items(&container["args"]));
    let mut command = shell.command(&script);
    command.arg("bash").args(args.map(local));
    // Its successor needs its ports.
    command.env("SLUICE_SHUTDOWN_DELAY", "0");
    command.env("SLUICE_SLACK_API_URL", &shell.env["SILENT"]).env("SLUICE_BAPI_ALLOW", "127.0.0.1");
    command
        .envs(items(&container["env"]).iter().map(|it| (text(&it["name"]), local(&it["value"]))));
    Process(command.spawn().unwrap())
}

/// Commands that write a volume's files to the current directory.
fn fill(volume: &Value, root: &str) -> String {
    if let Some(name) = volume["configMap"]["name"].as_str() {
        let get = format!("k get configmap {name} -o jsonpath='{{.data.*}}'");
        format!("{get} | sed 's|/etc/sluice|{root}&|' >settings.yaml\n")
    } else if let Some(name) = volume["secret"]["secretName"].as_str() {
        let each = "{{range $key, $value := .data}}echo {{$value}} | base64 -d >{{$key}};{{end}}";
        format!("k get secret {name} -o go-template='{each}' | bash\n")
    } else if let Some(name) = volume["secret"]["name"].as_str() {
        let [key, path] = ["key", "path"].map(|field| text(&volume["secret"]["items"][0][field]));
        format!("k get secret {name} -o jsonpath='{{.data.{key}}}' | base64 -d >{path}\n")
    } else if let Some(token) = volume.get("serviceAccountToken") {
        format!("token --audience {} >{}\n", token["audience"], token["path"])
    } else {
        items(&volume["projected"]["sources"]).iter().map(|source| fill(source, root)).collect()
    }
}
