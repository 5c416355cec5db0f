//! The Consul client, against scripted responses in virtual time and against a real agent.

mod agent;
mod matching;
mod queries;
mod real;

use consul::{Consul, HealthWatch, PodIdentity, ServiceKey};

const POD: PodIdentity<'static> = PodIdentity {
    uid: "new",
    namespace: "shop",
    name: "web-0",
    ips: [Some("10.1.0.7"), Some("fd12::7")],
    host_ip: Some("10.0.0.1"),
};

fn watch(consul: &Consul, datacenter: &str, name: &str) -> HealthWatch {
    let service = ServiceKey { datacenter: Some(datacenter.to_owned()), name: name.to_owned() };
    HealthWatch::new(consul.clone(), service)
}
