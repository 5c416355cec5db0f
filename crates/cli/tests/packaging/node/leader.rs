//! Labels etcd's leader, as a database's own agent would, and counts its elections.

use super::NAMESPACE;
use crate::kubelet::Process;
use crate::shell::{Shell, items, text};
use serde_json::{Value, json};

/// The member that would go first if it did not lead. Then its successor would have to go too.
const FIRST: &str = "etcd-4";

pub(super) struct Leader<'a> {
    shell: &'a Shell,
    /// Keeps the label `role=primary` on the leader.
    _agent: Process,
    /// The Raft term, which each election raises.
    term: u64,
}

impl<'a> Leader<'a> {
    /// Gives the lead to [`FIRST`], and waits for its label.
    pub(super) fn start(shell: &'a Shell) -> Self {
        let members = shell.json(&call("services/etcd", "cluster/member/list", &json!({})));
        let member = |field: &str, value: &str| {
            items(&members["members"]).iter().find(|it| it[field] == value).expect(value)
        };
        let leader = member("ID", text(&shell.json(&status())["leader"]));
        if leader["name"] != FIRST {
            let pod = format!("pods/{}", text(&leader["name"]));
            let target = json!({"targetID": member("name", FIRST)["ID"]});
            shell.run(&call(&pod, "maintenance/transfer-leadership", &target));
        }
        std::fs::write(shell.path("etcd.json"), members.to_string()).unwrap();
        let agent = format!(
            r#"labelled=
            while sleep 1; do
                id=$({} 2>/dev/null | jq -er .leader) && [ "$id" != "$labelled" ] || continue
                pod=$(jq -r --arg id "$id" '.members[] | select(.ID == $id).name' $WORK/etcd.json)
                kubectl label pod "$pod" --overwrite role=primary || continue
                kubectl label pods -l "role,statefulset.kubernetes.io/pod-name!=$pod" role- || continue
                labelled=$id
            done >/dev/null"#,
            status()
        );
        let agent = Process(shell.command(&agent).spawn().unwrap());
        shell.eventually(&format!("test \"$(kubectl get pods -l role -o name)\" = pod/{FIRST}"));
        Self { shell, _agent: agent, term: term(shell) }
    }

    /// The leader went last, so there was one election.
    pub(super) fn check(self) {
        let by_age = "kubectl get pods -l app=etcd -o name --sort-by=.metadata.creationTimestamp";
        let (order, elections) = (self.shell.run(by_age), term(self.shell) - self.term);
        println!("elections of etcd: {elections}, in the order {}", order.replace('\n', " "));
        assert!(order.ends_with(FIRST), "{order}");
        assert_eq!(elections, 1);
    }
}

/// A command that calls etcd's JSON gateway through the API server.
fn call(target: &str, method: &str, body: &Value) -> String {
    let path = format!("/api/v1/namespaces/{NAMESPACE}/{target}:2379/proxy/v3/{method}");
    format!("kubectl create --request-timeout=10s --raw {path} -f - <<<'{body}'")
}

fn status() -> String {
    call("services/etcd", "maintenance/status", &json!({}))
}

fn term(shell: &Shell) -> u64 {
    text(&shell.json(&status())["raftTerm"]).parse().unwrap()
}
