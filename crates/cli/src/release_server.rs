//! The flags that choose a release server, and its errors as exit codes.

use std::path::{Path, PathBuf};

use engine::shell::quoted;
use outbound::{ExtraRoots, Secret};
use release::ErrorCode;
use release::model::ReleaseState;
use server::access::secure_url;
use server::client::{ClientError, ReleaseClient};
use server::http::printable;

use crate::exit::Failure;
use crate::stderr::print_error;

const DEFAULT_URL: &str = "http://127.0.0.1:8088";

/// Shared by every command that talks to `sluice server`.
#[derive(clap::Args, Debug)]
#[command(next_help_heading = "Release server")]
pub(crate) struct ReleaseServer {
    /// The address of `sluice server`
    #[arg(long, global = true, env = "SLUICE_SERVER", hide_env_values = true, value_name = "URL")]
    #[arg(default_value = DEFAULT_URL, value_parser = origin)]
    server: String,

    /// A file with an API token or OIDC token; by default the token in SLUICE_TOKEN
    #[arg(
        long,
        global = true,
        env = "SLUICE_TOKEN_FILE",
        hide_env_values = true,
        value_name = "FILE"
    )]
    token_file: Option<PathBuf>,

    /// Certificate authorities in PEM to trust besides the system's
    #[arg(
        long,
        global = true,
        env = "SLUICE_CA_FILE",
        hide_env_values = true,
        value_name = "FILE"
    )]
    ca_file: Option<PathBuf>,
}

/// A client that also trusts the certificate authorities of `--ca-file`.
pub(crate) fn http_client(ca_file: Option<&Path>) -> Result<outbound::Client, Failure> {
    let client = ExtraRoots::read(ca_file).and_then(|roots| outbound::Client::trusting(&roots));
    client.map_err(|error| Failure::Failed(format!("--ca-file: {error}")))
}

/// Parses a scheme, host and port.
pub(crate) fn origin(text: &str) -> Result<String, String> {
    let text = text.trim_end_matches('/').to_ascii_lowercase();
    let plain = !text.contains(['?', '#', '@']);
    match text.parse::<http::Uri>() {
        Ok(url)
            if plain && matches!(url.scheme_str(), Some("http" | "https")) && url.path() == "/" =>
        {
            Ok(text)
        }
        _ => Err("expected a URL without a path, like https://sluice.example.com".to_owned()),
    }
}

impl ReleaseServer {
    pub(crate) fn client(&self) -> Result<ReleaseClient, Failure> {
        if let Ok(url) = self.server.parse() {
            process::proxy::check(&url).map_err(|error| Failure::Failed(error.to_string()))?;
        }
        // There is no flag for the token itself, because other users can see a command line.
        let variable = std::env::var("SLUICE_TOKEN").ok().filter(|token| !token.is_empty());
        let token = self.token_file.as_ref().map(Secret::file).or(variable.map(Secret::value));
        if token.is_some() && secure_url(&self.server).is_err() {
            print_error(&format!("warning: the token goes to {} unencrypted", self.server));
        }
        let client = ReleaseClient::new(http_client(self.ca_file.as_deref())?, &self.server, token);
        Ok(client.on_delay(|url| print_error(&format!("waiting for an answer from {url}"))))
    }

    /// A `sluice releases` command to copy, with the flags that the environment does not cover.
    pub(crate) fn command(&self, arguments: &str) -> String {
        self.command_of("releases", arguments)
    }

    pub(crate) fn command_of(&self, name: &str, arguments: &str) -> String {
        let mut command = format!("{} {name} {arguments}", crate::program::program());
        if self.server != std::env::var("SLUICE_SERVER").as_deref().unwrap_or(DEFAULT_URL) {
            command += &format!(" --server {}", self.server);
        }
        for (flag, variable, file) in [
            ("--token-file", "SLUICE_TOKEN_FILE", &self.token_file),
            ("--ca-file", "SLUICE_CA_FILE", &self.ca_file),
        ] {
            if let Some(file) = file
                && std::env::var_os(variable).is_none_or(|known| known != file.as_os_str())
            {
                command += &format!(" {flag} {}", quoted(&file.to_string_lossy()));
            }
        }
        printable(&command)
    }
}

impl From<ClientError> for Failure {
    fn from(error: ClientError) -> Self {
        let problem = match error {
            ClientError::Refused(problem) => problem,
            ClientError::Invalid(why) => return Self::Failed(why),
            ClientError::Unreachable(why) => {
                let remedy = "check --server and its scheme, --ca-file and HTTPS_PROXY";
                return Self::Failed(format!("{why}; {remedy}, or start `sluice server`"));
            }
        };
        let is_held = problem.releases.iter().any(|it| it.state == ReleaseState::Held);
        // The server's remedies for these speak of headers and fields.
        let remedy = match problem.code {
            ErrorCode::SignInRequired => Some("Set SLUICE_TOKEN or --token-file to a valid token."),
            ErrorCode::ReleaseInTheWay if is_held => Some(
                "To pass a freeze that holds it, run `sluice releases resume` with --pass-freeze \
                 and --note. To launch over it, add --supersede.",
            ),
            ErrorCode::ReleaseInTheWay => {
                Some("Finish it first. To launch over it, add --supersede.")
            }
            ErrorCode::PlanChanged => Some("Run the command again to see the new plan."),
            ErrorCode::Frozen => Some("Try again later, or add --pass-freeze and --note."),
            ErrorCode::NoteRequired => Some("Add --note."),
            _ if problem.errors.iter().any(|error| error.pointer == "/images") => {
                Some("Give --image NAME=IMAGE for each entry under `images` that the service uses.")
            }
            _ => problem.remedy.as_deref(),
        };
        let mut message = printable(&format!("{} ({})", problem.detail, problem.code));
        message.extend(remedy.map(|remedy| format!("\n  {}", printable(remedy))));
        if matches!(problem.code, ErrorCode::ClusterFailed | ErrorCode::NothingReached) {
            message +=
                "\n  `sluice releases show` gives the cause, and the commands that you can use.";
        }
        match problem.status {
            _ if problem.code == ErrorCode::Frozen => Self::Blocked(message),
            401 | 403 | 404 => Self::NotFound(message),
            500.. => {
                Self::Failed(format!("{message}\n  Request id: {}", printable(&problem.request_id)))
            }
            _ => Self::Failed(message),
        }
    }
}
