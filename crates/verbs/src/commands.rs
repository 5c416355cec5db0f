//! Builds the command lines that messages suggest. Pasted into a shell, they reach the same cluster and
//! namespace as the command that printed them.

use engine::shell::quoted;

/// How the user reaches the cluster.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Commands {
    /// How the CLI was started; by default as `sluice`.
    pub program: Option<&'static str>,
    /// `--kubeconfig`, if given.
    pub kubeconfig: Option<String>,
    /// `--context`, if given.
    pub context: Option<String>,
}

impl Commands {
    /// A command of the CLI.
    pub fn sluice(&self, namespace: &str, arguments: &[&str]) -> String {
        self.line(self.program(), namespace, arguments)
    }

    /// A command of kubectl.
    pub fn kubectl(&self, namespace: &str, arguments: &[&str]) -> String {
        self.line("kubectl", namespace, arguments)
    }

    /// The words that start the CLI.
    pub fn program(&self) -> &'static str {
        self.program.unwrap_or("sluice")
    }

    fn line(&self, program: &str, namespace: &str, arguments: &[&str]) -> String {
        let mut words = vec![program.to_owned()];
        // Always with the namespace: the line may be pasted where the default is another.
        words.extend(arguments.iter().copied().chain(["-n", namespace]).map(quoted));
        self.on_cluster(&words.join(" "))
    }

    /// Appends the flags that choose the cluster. In a pipe, they go to the last command.
    pub fn on_cluster(&self, line: &str) -> String {
        let mut words = vec![line.to_owned()];
        let context = if line.starts_with("helm ") { "--kube-context" } else { "--context" };
        for (flag, value) in [(context, &self.context), ("--kubeconfig", &self.kubeconfig)] {
            words.extend(value.iter().map(|value| format!("{flag}={}", quoted(value))));
        }
        words.join(" ")
    }
}
