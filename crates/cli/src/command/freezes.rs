//! `sluice freezes`: lists the freezes of a release server, creates one, or lifts one.

use release::model::{FreezeView, LiftRequest, Listing, Moment, NewFreeze};
use server::client::ReleaseClient;

use crate::exit::{CommandResult, Exit, Failure};
use crate::out::{Out, PlainFormat};
use crate::release_server::ReleaseServer;
use crate::show::freezes as show;

const EXAMPLES: &str = "\
Examples:
  sluice freezes create --stage prod --reason 'Year end' --end 2027-01-02T08:00:00+01:00
  sluice freezes create --stage prod --service billing --reason Audit --start 2h --end 3d
  sluice freezes lift ID --note 'The audit is over'";

/// List the freezes that hold launches and promotions, or create or lift one
#[derive(clap::Args, Debug)]
#[command(after_help = EXAMPLES)]
pub(crate) struct FreezesArgs {
    #[command(subcommand)]
    command: Option<FreezeCommand>,

    #[command(flatten)]
    list: ListFlags,

    /// Output format
    #[arg(short, long, global = true, value_enum, value_name = "FORMAT", default_value = "text")]
    output: PlainFormat,

    #[command(flatten)]
    server: ReleaseServer,
}

#[derive(clap::Args, Debug, Default, PartialEq)]
struct ListFlags {
    /// Only those that cover these services
    #[arg(long, value_name = "NAME", value_delimiter = ',')]
    service: Vec<String>,

    /// Only in these stages
    #[arg(long, value_name = "NAME", value_delimiter = ',')]
    stage: Vec<String>,

    /// Also those that have ended or were lifted
    #[arg(long)]
    all: bool,
}

#[derive(clap::Subcommand, Debug)]
enum FreezeCommand {
    /// Freeze a stage, or some services in it, as an administrator
    Create(CreateFlags),
    /// End a freeze early, as an administrator; what it held then waits for `releases resume`
    Lift {
        /// The freeze's id
        #[arg(value_name = "ID", value_parser = id)]
        id: String,

        /// Why, for the audit trail
        #[arg(long, value_name = "TEXT")]
        note: Option<String>,
    },
}

#[derive(clap::Args, Debug)]
struct CreateFlags {
    /// The stage, such as prod
    #[arg(long, value_name = "NAME")]
    stage: String,

    /// Only these services; by default all
    #[arg(long, value_name = "NAME", value_delimiter = ',')]
    service: Option<Vec<String>>,

    /// Why, in one line; everybody who is held reads it
    #[arg(long, value_name = "TEXT")]
    reason: String,

    /// An RFC 3339 time, or a duration from now such as 90m or 2d; by default now
    #[arg(long, value_name = "TIME")]
    start: Option<String>,

    /// An RFC 3339 time, or a duration from the start
    #[arg(long, value_name = "TIME")]
    end: String,
}

/// It becomes part of a path.
fn id(text: &str) -> Result<String, &'static str> {
    let is_id = !text.is_empty() && text.chars().all(|it| it.is_ascii_hexdigit() || it == '-');
    is_id.then(|| text.to_owned()).ok_or("expected an id as `sluice freezes` lists it")
}

/// Runs the command.
pub(crate) async fn run(args: &FreezesArgs, out: &mut Out) -> CommandResult {
    let FreezesArgs { command, list, output, server } = args;
    let client = server.client()?;
    let freeze: FreezeView = match command {
        None => {
            let freezes = list.read(&client).await?;
            out.document((*output).into(), &freezes, |paint| show::list(paint, &freezes.items))?;
            return Ok(Exit::Done);
        }
        // Ignoring the filter in `freezes --service a create` would freeze every service.
        Some(_) if *list != ListFlags::default() => {
            return Err(Failure::Usage("put the flags after the verb".to_owned()));
        }
        Some(FreezeCommand::Create(flags)) => client.post("/v1/freezes", &flags.request()).await?,
        Some(FreezeCommand::Lift { id, note }) => {
            let request = LiftRequest { note: note.clone() };
            client.post(&format!("/v1/freezes/{id}/lift"), &request).await?
        }
    };
    out.document((*output).into(), &freeze, |_| show::changed(&freeze, server))?;
    Ok(Exit::Done)
}

impl CreateFlags {
    fn request(&self) -> NewFreeze {
        NewFreeze {
            stage: self.stage.clone(),
            services: self.service.clone(),
            reason: self.reason.clone(),
            start: self.start.clone(),
            end: self.end.clone(),
        }
    }
}

impl ListFlags {
    async fn read(&self, client: &ReleaseClient) -> Result<Listing<FreezeView>, Failure> {
        let ever = Moment::default().timestamp().to_string();
        let mut filters = vec![("limit", "200")];
        filters.extend(self.service.iter().map(|it| ("service", it.as_str())));
        filters.extend(self.stage.iter().map(|it| ("stage", it.as_str())));
        filters.extend(self.all.then_some(("since", ever.as_str())));
        let mut all = Listing { items: Vec::new(), next_page_token: Some(String::new()) };
        while let Some(token) = all.next_page_token.take() {
            let query = [&filters[..], &[("pageToken", token.as_str())]].concat();
            let page: Listing<FreezeView> = client.get("/v1/freezes", &query).await?;
            all.items.extend(page.items);
            all.next_page_token = page.next_page_token;
        }
        Ok(all)
    }
}
