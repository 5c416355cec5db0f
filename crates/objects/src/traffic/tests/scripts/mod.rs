//! Real scripts, through the router.

mod custom;
mod edits;
mod ingress;

use engine::traffic::{Routing, Split};
use serde_json::{Value, json};

use super::{Site, object, routing};
use crate::traffic::script::{Call, Output, Scripts, Sources};
use crate::traffic::{Change, Part, Router, Write};

const FORK: Part = Part::Scripted(0);
const RECORD: &str = "sluice.dev/script-changes";

/// Splits each backend of the Service, and for matches puts a copy of its rule in front.
const SPLIT: &str = "
local rules = {}
for _, rule in ipairs(obj.data.spec.rules) do
  for _, stable in ipairs(rule.to) do
    if stable.name == obj.stableService and obj.matches then
      table.insert(rules, {path = rule.path, headers = obj.matches[1].headers, to = {{name = obj.canaryService}}})
    elseif stable.name == obj.stableService then
      stable.weight = obj.stableWeight
      table.insert(rule.to, {name = obj.canaryService, port = stable.port, weight = obj.canaryWeight})
    end
  end
  table.insert(rules, rule)
end
obj.data.spec.rules = rules
return obj.data";

struct Scripted {
    site: Site,
    source: &'static str,
}

fn run(call: &Call) -> Output {
    script::run(&call.source, &call.input).map_err(|it| it.to_string())
}

impl Scripted {
    /// Steps of 20%, 100% and a header, through a Fork with this spec.
    fn new(source: &'static str, spec: &Value) -> Self {
        let fork = json!({"apiVersion": "mesh.example/v1", "kind": "Fork", "name": "shop"});
        let mut site = Site::new(json!({"customNetworkRefs": [fork]}), &steps());
        site.objects.insert(FORK, object("shop", spec));
        Self { site, source }
    }

    fn ask<T>(&self, what: impl FnOnce(Router<'_>) -> T) -> T {
        let keys = ["Fork.mesh.example", "ingress.own", "ingress.nginx"];
        let data =
            keys.iter().map(|it| (format!("lua.traffic.routing.{it}"), self.source)).collect();
        let sources = Scripts { sources: Sources::Known(data), results: Vec::new() };
        self.site.ask(|router| {
            let scripts =
                Router { scripts: &sources, ..router }.run_scripts(&self.site.spec().steps, run);
            what(Router { scripts: &scripts, ..router })
        })
    }

    fn problem(&self) -> String {
        self.ask(|it| it.script_problem(&self.site.spec().steps))
            .unwrap_or_else(|| self.site.problem())
    }

    fn found(&self) -> Option<Split> {
        self.ask(|it| it.found().split)
    }

    /// Routes a step, from 1, after which there must be no more to write. Returns how many writes it took.
    fn step(&mut self, step: usize) -> usize {
        self.route(&routing(self.site.spec().steps[step - 1]))
    }

    fn route(&mut self, routing: &Routing) -> usize {
        let writes = self.ask(|it| it.writes(routing));
        for Write { part, change, .. } in &writes {
            match change {
                Change::Create(body) | Change::Patch(body) => {
                    let stored =
                        self.site.objects.entry(*part).or_insert_with(|| object("", &json!({})));
                    json_patch::merge(stored, body);
                }
                Change::Delete => drop(self.site.objects.remove(part)),
            }
        }
        assert_eq!(self.ask(|it| it.writes(routing)), [], "routing twice");
        writes.len()
    }

    fn fork(&mut self) -> &mut Value {
        self.site.edit(FORK)
    }

    /// Leaves the status as the only place that has the record.
    fn lose_record(&mut self) {
        let status = json!({"traffic": {"scriptChanges": self.site.ask(|it| it.script_changes())}});
        self.site.rollout.status = Some(serde_json::from_value(status).unwrap());
        self.site.objects.remove(&Part::CanaryService);
        crate::workload::unmark(self.fork(), "annotations", RECORD);
    }

    /// Restores without any script.
    fn restored(&mut self) -> Value {
        self.site.restore();
        self.fork().clone()
    }
}

fn steps() -> Value {
    json!([{"traffic": "20%"}, {"traffic": "100%"}, {"matches": [super::by_header("user", "a")]}])
}
