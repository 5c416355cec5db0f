//! The list of releases, and with `--watch` the events that follow it.

use cluster::Clock;
use release::model::{Listing, ReleaseView};
use server::client::{ReleaseClient, StreamItem};

use crate::exit::{CommandResult, Exit, Failure};
use crate::out::{Out, PlainFormat};
use crate::show::releases as show;
use crate::stderr::print_error;

#[derive(clap::Args, Debug, Default, PartialEq)]
pub(super) struct ListFlags {
    /// Only these services
    #[arg(long, value_name = "NAME", value_delimiter = ',')]
    service: Vec<String>,

    /// Only these stages
    #[arg(long, value_name = "NAME", value_delimiter = ',')]
    stage: Vec<String>,

    /// Only releases in these clusters
    #[arg(long, value_name = "NAME", value_delimiter = ',')]
    cluster: Vec<String>,

    /// Only these states: running, waiting, paused, held, blocked, silent, failed, done
    #[arg(long, value_name = "STATE", value_delimiter = ',')]
    state: Vec<String>,

    /// Only releases that wait for a person
    #[arg(long)]
    needs_you: bool,

    /// How many to list, newest first; 50 by default
    #[arg(long, value_name = "NUMBER", value_parser = clap::value_parser!(u32).range(1..))]
    limit: Option<u32>,

    /// After the list, print each event as it happens; JSON and YAML print only the events
    #[arg(short, long, conflicts_with_all = ["cluster", "state", "needs_you"])]
    watch: bool,
}

impl ListFlags {
    pub(super) async fn run(
        &self,
        client: &ReleaseClient,
        format: PlainFormat,
        out: &mut Out,
    ) -> CommandResult {
        if !self.watch {
            return self.print(client, format, out).await.map(|()| Exit::Done);
        }
        // Opened before the list is read, so that nothing falls between the two.
        let mut stream = client.follow(&self.query()).await?;
        let text = format == PlainFormat::Text;
        if text {
            self.print(client, format, out).await?;
        }
        let mut connected = true;
        loop {
            let item = stream.next().await?;
            note_connection(&mut connected, &item);
            match item {
                StreamItem::Event(event) if text => out.line(&show::event(&event))?,
                StreamItem::Event(event) => out.change(format.into(), &event)?,
                StreamItem::Reset if text => self.print(client, format, out).await?,
                StreamItem::Reset => print_error("warning: events may have been missed"),
                StreamItem::Progress | StreamItem::Ping | StreamItem::Disconnected => {}
            }
        }
    }

    fn query(&self) -> Vec<(&str, &str)> {
        [
            ("service", &self.service),
            ("stage", &self.stage),
            ("cluster", &self.cluster),
            ("state", &self.state),
        ]
        .into_iter()
        .flat_map(|(name, values)| values.iter().map(move |value| (name, value.as_str())))
        .chain(self.needs_you.then_some(("needsYou", "true")))
        .collect()
    }

    async fn print(
        &self,
        client: &ReleaseClient,
        format: PlainFormat,
        out: &mut Out,
    ) -> Result<(), Failure> {
        let limit = self.limit.unwrap_or(50) as usize;
        let mut all = Listing { items: Vec::new(), next_page_token: Some(String::new()) };
        while let Some(token) = all.next_page_token.as_ref().filter(|_| all.items.len() < limit) {
            let missing = (limit - all.items.len()).to_string();
            let query = [self.query(), vec![("limit", &missing), ("pageToken", token)]].concat();
            let page: Listing<ReleaseView> = client.get("/v1/releases", &query).await?;
            all.items.extend(page.items);
            all.next_page_token = page.next_page_token;
        }
        Ok(out.document(format.into(), &all, |paint| {
            match self.needs_you && all.items.is_empty() {
                true => "No release needs you.\n".to_owned(),
                false => show::list(paint, &all, Clock::system().now()),
            }
        })?)
    }
}

/// Says once that the connection is down, and once that it is back.
pub(super) fn note_connection(connected: &mut bool, item: &StreamItem) {
    let now = *item != StreamItem::Disconnected;
    if std::mem::replace(connected, now) != now {
        print_error(if now { "connected again" } else { "warning: lost the server; trying again" });
    }
}
