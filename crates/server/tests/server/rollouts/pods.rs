//! A Pod's Events and log.

use release::ErrorCode::{InvalidRequest, NotFound};
use release::model::PodQuery;
use serde_json::json;
use view::Activity::Stuck;

use super::{App, actions, watch};
use crate::harness::{Rig, TestCluster, caller, eventually, request};

#[tokio::test]
async fn a_crashing_pod_shows_why_and_no_other_pod_can_be_read_through_it() {
    let cluster = TestCluster::start().await;
    let other = App { name: "web-admin", ..App::web(&cluster) };
    let (web, _) = tokio::join!(App::web(&cluster).install(), other.install());
    let rollouts = watch(&cluster);
    web.deploy("v2-crash").await;
    let detail = web.until(&rollouts, Stuck, "v2-crash").await;
    assert_eq!(actions(&detail), ["pause", "rollback"]);
    let broken = detail.pods.suffixes[detail.pods.pods.find('b').unwrap()].clone();
    let (key, broken) = (web.key(), format!("{}-{broken}", detail.pods.name));
    let read = async |pod: &str, container: Option<&str>| {
        rollouts.pod(&caller(), &key, pod, &PodQuery { container: container.map(Into::into) }).await
    };

    let uid = &cluster.get(&format!("pods/{broken}")).await["metadata"]["uid"];
    for number in 0..25 {
        let event = json!({"apiVersion": "v1", "kind": "Event", "metadata": {"name": format!("e{number}")},
            "involvedObject": {"kind": "Pod", "namespace": "default", "name": broken, "uid": uid},
            "type": "Warning", "reason": "BackOff", "message": format!("try\n{number}"),
            "lastTimestamp": format!("2999-01-01T00:00:{number:02}Z")});
        web.send("POST", "/api/v1/namespaces/default/events", event).await;
    }
    let report = eventually("a restart", async || {
        Some(read(&broken, None).await.unwrap()).filter(|it| it.logs.iter().any(|log| log.previous))
    })
    .await;
    assert!(report.logs.last().unwrap().text.ends_with("exit status 1"), "{report:?}");
    assert_eq!((report.events.len(), &*report.events[0].message), (20, "try 24"));
    let command = format!("kubectl logs {broken} -c app --previous -n default --context=mine");
    assert_eq!((report.command, report.lacks), (command, Vec::new()));
    assert_eq!(read(&broken, Some("app&follow=true")).await.unwrap_err().code, InvalidRequest);

    let bare = json!({"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "web-0", "labels": {"app": "web"}},
        "spec": web.template("v1")["spec"]});
    cluster.send("POST", "pods", bare).await;
    let pods = cluster.get("pods").await;
    let mut names =
        pods["items"].as_array().unwrap().iter().map(|it| it["metadata"]["name"].as_str().unwrap());
    let foreign = names.find(|it| it.starts_with("web-admin-")).unwrap();
    for pod in [foreign, "web-0", "none", "", "../secrets", &format!("{broken}/log?")] {
        assert_eq!(read(pod, None).await.unwrap_err().code, NotFound, "{pod}");
    }
}

#[tokio::test]
async fn a_release_shows_the_logs_of_its_own_pods() {
    let rig = Rig::start(&["a"]).await;
    let (release, _) = tokio::join!(
        rig.install(request("cart", "v1", &["a"])),
        App::db(rig.cluster("a")).install()
    );
    let read = async |cluster, pod| {
        rig.releases.release_pod(&caller(), &release.id, cluster, pod, &PodQuery::default()).await
    };
    let report = read("a", "cart-dev-0").await.unwrap();
    assert!(report.logs[0].text.contains("app:v1") && !report.logs[0].previous, "{report:?}");
    for (cluster, pod) in [("a", "db-0"), ("b", "cart-dev-0")] {
        assert_eq!(read(cluster, pod).await.unwrap_err().code(), NotFound);
    }
}
