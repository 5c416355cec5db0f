//! Evaluates the scripts of `docs/guides/gitops.md` by the rules of Argo CD and Flux.

use std::io::Write;
use std::process::{Command, Stdio};

use kube_cel::cel::{self, Context, Program};
use serde_json::Value;

/// The interpreter in Argo CD implements this version of the language.
const LUA: &str = "lua5.1";

/// Argo CD's sandbox has no `string` library. The result is printed as JSON, which `%q` gives for these texts.
const SANDBOX: &str = r#"
local function json(value)
  if type(value) == "string" then return (string.format("%q", value):gsub("\n", "n")) end
  if type(value) ~= "table" then return tostring(value) end
  local parts = {}
  for key, item in pairs(value) do
    parts[#parts + 1] = (value[1] and "" or json(key) .. ":") .. json(item)
  end
  return string.format(value[1] and "[%s]" or "{%s}", table.concat(parts, ","))
end
local run = assert(loadstring(script))
setfenv(run, {obj = obj, ipairs = ipairs, pairs = pairs, table = table})
print(json(run()))
"#;

/// The YAML blocks of the page, without Helm's templates.
pub(super) struct Page(Vec<Value>);

impl Page {
    pub(super) fn read() -> Self {
        let path = concat!(env!("CARGO_MANIFEST_DIR"), "/../../docs/guides/gitops.md");
        let text = std::fs::read_to_string(path).unwrap();
        let blocks = text.split("```yaml\n").skip(1).filter_map(|rest| rest.split("```").next());
        let blocks = blocks.filter(|block| !block.contains("{{"));
        Self(blocks.map(|block| serde_saphyr::from_str(block).unwrap()).collect())
    }

    /// The entry of `argocd-cm` for the object's kind.
    fn customization(&self, what: &str, object: &Value) -> &str {
        let (group, _) = object["apiVersion"].as_str().unwrap().split_once('/').unwrap();
        let kind = object["kind"].as_str().unwrap();
        let key = format!("resource.customizations.{what}.{group}_{kind}");
        self.0.iter().find_map(|block| block["data"][&key].as_str()).expect(&key)
    }

    pub(super) fn argo_health(&self, object: &Value) -> String {
        let health = lua(self.customization("health", object), object);
        health["status"].as_str().unwrap().to_owned()
    }

    /// The object without what Argo CD ignores in it.
    pub(super) fn argo_compares(&self, object: &Value) -> Value {
        let rules = self.0.iter().filter_map(|it| it["spec"]["ignoreDifferences"].as_array());
        let rules = rules.flatten().filter(|rule| rule["kind"] == object["kind"]);
        let paths = rules.flat_map(|rule| rule["jqPathExpressions"].as_array().unwrap());
        paths.fold(object.clone(), |object, path| {
            run("jq", &format!("del({})", path.as_str().unwrap()), &object.to_string())
        })
    }

    fn actions(&self, object: &Value) -> Value {
        serde_saphyr::from_str(self.customization("actions", object)).unwrap()
    }

    /// The names of the actions that Argo CD offers.
    pub(super) fn argo_offers(&self, object: &Value) -> Vec<String> {
        let found = lua(self.actions(object)["discovery.lua"].as_str().unwrap(), object);
        let enabled = found.as_object().unwrap().iter().filter(|(_, it)| it["disabled"] != true);
        let mut names: Vec<String> = enabled.map(|(name, _)| name.clone()).collect();
        names.sort();
        names
    }

    /// The object as an action leaves it.
    pub(super) fn argo_action(&self, name: &str, object: &Value) -> Value {
        let actions = self.actions(object);
        let action =
            actions["definitions"].as_array().unwrap().iter().find(|it| it["name"] == name);
        lua(action.unwrap()["action.lua"].as_str().unwrap(), object)
    }

    /// Flux compares the generations first, and then takes the first expression that is true.
    pub(super) fn flux_health(&self, object: &Value) -> &'static str {
        let observed = object["status"]["observedGeneration"].as_i64();
        if observed.is_some_and(|it| object["metadata"]["generation"] != it) {
            return "InProgress";
        }
        let checks = self.0.iter().filter_map(|it| it["spec"]["healthCheckExprs"].as_array());
        let check = checks
            .flatten()
            .find(|it| it["apiVersion"] == object["apiVersion"] && it["kind"] == object["kind"])
            .expect("a health check for this kind");
        let mut context = Context::default();
        for (name, value) in object.as_object().unwrap() {
            context.add_variable(name.as_str(), value).unwrap();
        }
        let holds = |expression: &str| {
            let result = Program::compile(expression).unwrap().execute(&context).unwrap();
            result == cel::Value::Bool(true)
        };
        [("inProgress", "InProgress"), ("failed", "Failed"), ("current", "Current")]
            .into_iter()
            .find(|(field, _)| check[*field].as_str().is_some_and(holds))
            .map_or("InProgress", |(_, result)| result)
    }
}

fn lua(script: &str, object: &Value) -> Value {
    let program = format!("obj = {}\nscript = [==[{script}]==]\n{SANDBOX}", literal(object));
    run(LUA, "-", &program)
}

fn run(program: &str, argument: &str, input: &str) -> Value {
    let mut command = Command::new(program);
    command.arg(argument).stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::piped());
    let mut child = command.spawn().unwrap();
    child.stdin.take().unwrap().write_all(input.as_bytes()).unwrap();
    let output = child.wait_with_output().unwrap();
    assert!(output.stderr.is_empty(), "{}\n{input}", String::from_utf8_lossy(&output.stderr));
    serde_json::from_slice(&output.stdout).unwrap()
}

fn literal(value: &Value) -> String {
    let table = |items: Vec<String>| format!("{{{}}}", items.join(","));
    match value {
        Value::Null => "nil".to_owned(),
        Value::Array(items) => table(items.iter().map(literal).collect()),
        Value::Object(fields) => {
            table(fields.iter().map(|(key, it)| format!("[{key:?}]={}", literal(it))).collect())
        }
        scalar => scalar.to_string(),
    }
}
