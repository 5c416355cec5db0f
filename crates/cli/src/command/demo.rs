//! `sluice demo`: a cluster, an operator and a rollout from start to end, with nothing else needed.

use std::path::Path;

use clap::ValueEnum;
use cluster::Clock;
use serde::Serialize;
use tokio::sync::oneshot;
use verbs::Session;

use crate::connection::ConnectionArgs;
use crate::demo::page::DemoPage;
use crate::demo::slack::Transcript;
use crate::demo::{batches, canary, checks, install, operator, percent, traffic};
use crate::embedded;
use crate::embedded::Embedded;
use crate::exit::{CommandResult, Exit, Failure};
use crate::out::{Format, Out, PlainFormat};

/// The available demos.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
enum Demo {
    /// A Rollout that stops a bad version at its canary, and finishes a good one
    Canary,
    /// A StatefulsetRollout, to 25 and to 100 percent
    Percent,
    /// A Rollout of a Deployment, in steps of 1, 50% and 100%, each approved
    Batches,
    /// A Rollout whose new version is ready but slow: its checks fail, and it is rolled back
    Checks,
    /// A Rollout that sends 5% and then 50% of the requests to its new Pods, through an HTTPRoute
    Traffic,
}

/// Show a rollout on an embedded cluster, and serve the release page
#[derive(clap::Args, Debug)]
pub(crate) struct DemoArgs {
    /// Which demo to run; by default canary, and percent with JSON or YAML
    #[arg(value_enum, value_name = "STORY")]
    story: Option<Demo>,

    #[command(flatten)]
    cluster: embedded::EmbeddedArgs,

    /// Exit when the rollout is done, and serve no release page
    #[arg(long)]
    once: bool,

    /// Also print what this Slack channel would show; nothing is sent to Slack
    #[arg(long, value_name = "NAME", conflicts_with = "output")]
    slack_channel: Option<String>,

    /// Output format; JSON and YAML print only the final state
    #[arg(short, long, value_enum, value_name = "FORMAT", default_value = "text")]
    output: PlainFormat,
}

impl DemoArgs {
    /// Scripts that name no story expect the document of a StatefulsetRollout.
    fn story(&self) -> Demo {
        self.story.unwrap_or(if self.output == PlainFormat::Text {
            Demo::Canary
        } else {
            Demo::Percent
        })
    }
}

/// Runs the command.
pub(crate) async fn run(flags: &DemoArgs, out: &mut Out) -> CommandResult {
    let shutdown = process::signals::shutdown()?;
    let cluster = Embedded::start(&flags.cluster).await?;
    let kubeconfig = cluster.kubeconfig().to_owned();
    let connection = ConnectionArgs {
        kubeconfig: Some(kubeconfig.clone()),
        namespace: Some("default".to_owned()),
        ..ConnectionArgs::default()
    };
    let with_page = flags.output == PlainFormat::Text && !flags.once;
    let page = if with_page { Some(DemoPage::open(out).await?) } else { None };
    let page_url = page.as_ref().map(|page| page.url.clone());
    if flags.output == PlainFormat::Text {
        let (url, file) = (&cluster.url, kubeconfig.display());
        out.line(&format!("embedded cluster at {url}, kubeconfig in {file}"))?;
    }
    let (stop, stopped) = oneshot::channel::<()>();
    let serving = cluster.run();
    let story = async {
        let session = connection.open().await?;
        install(&session).await?;
        let slack = flags.slack_channel.is_some().then(Transcript::new);
        let metrics = checks::metrics::stand_in(&session);
        let operating =
            operator(&kubeconfig, slack.as_ref().map(|it| it.client.clone()), metrics, async {
                let _ = stopped.await;
            });
        let playing = async {
            let exit = play(flags, &session, slack, page_url.as_deref(), out).await;
            // The operator ends in order, as it would in a cluster.
            let _ = stop.send(());
            exit
        };
        let both = async { tokio::join!(operating, playing) };
        let (operated, played) = DemoPage::beside(page, &session, both).await?;
        played.and_then(|exit| operated.map(|()| exit))
    };
    let outcome = tokio::select! { biased;
        () = shutdown => Ok(Exit::Done),
        served = serving => served.map(|()| Exit::Done).map_err(Failure::from),
        played = story => played,
    };
    // It leads nowhere any more.
    let _ = std::fs::remove_file(&kubeconfig);
    outcome
}

async fn play(
    flags: &DemoArgs,
    session: &Session,
    slack: Option<Transcript>,
    page_url: Option<&str>,
    out: &mut Out,
) -> CommandResult {
    let mut silence = Out::nowhere();
    let text = flags.output == PlainFormat::Text;
    let clock = Clock::system();
    let printer = if text { &mut *out } else { &mut silence };
    let channel = flags.slack_channel.as_deref();
    let exit = match flags.story() {
        Demo::Canary => canary::play(session, printer, &clock, channel).await?,
        Demo::Percent => percent::play(session, printer, &clock, channel).await?,
        Demo::Batches => batches::play(session, printer, &clock, channel).await?,
        Demo::Checks => checks::play(session, printer, &clock, channel).await?,
        Demo::Traffic => traffic::play(session, printer, &clock, channel).await?,
    };
    if let Some(mut slack) = slack {
        slack.print(out).await?;
    }
    if !text {
        match flags.story() {
            Demo::Percent => document(flags, out, &percent::view(session).await?)?,
            Demo::Canary | Demo::Batches | Demo::Checks | Demo::Traffic => {
                document(flags, out, &batches::view(session).await?)?;
            }
        }
    }
    if exit == Exit::Done && text {
        out.line(&format!("\ndone: {}", flags.story().end()))?;
    }
    if flags.once {
        return Ok(exit);
    }
    if let Some(url) = page_url {
        out.text(&hints(flags.story(), &flags.cluster.kubeconfig, url))?;
    }
    std::future::pending().await
}

fn document(flags: &DemoArgs, out: &mut Out, view: &impl Serialize) -> std::io::Result<()> {
    out.document(Format::from(flags.output), view, |_| String::new())
}

impl Demo {
    /// What is so when all went well.
    fn end(self) -> &'static str {
        match self {
            Self::Canary | Self::Percent => "every Pod runs v2",
            Self::Batches => "every Pod runs v2, and the Deployment is handed back to Kubernetes",
            Self::Checks => "v2 reached 2 of 10 Pods, and every Pod runs v1 again",
            Self::Traffic => "every Pod runs v2, and the Service and the route are as before",
        }
    }

    /// What may be tried then; `sluice` is how it was started.
    fn commands(self, sluice: &str) -> String {
        match self {
            Self::Checks => checks::commands(sluice),
            Self::Percent => {
                let name = percent::NAME;
                format!(
                    "kubectl get ssr,sts,pdb,pods\n  \
                     {sluice} get {name} -w\n  \
                     kubectl patch ssr {name} --type=json -p '[{{\"op\":\"replace\",\"path\":\
                     \"/spec/statefulset/spec/template/spec/containers/0/image\",\"value\":\
                     \"bedrock-tester:v3\"}},{{\"op\":\"replace\",\"path\":\"/spec/percent\",\
                     \"value\":50}}]'\n  \
                     {sluice} status {name} --for=percent=50\n  \
                     {sluice} plan {name}\n  \
                     {sluice} undo {name}\n"
                )
            }
            Self::Canary | Self::Batches | Self::Traffic => {
                let name = batches::NAME;
                format!(
                    "kubectl get rollouts,batchreleases,deployments,replicasets,pods\n  \
                     {sluice} get rollout/{name} -w\n  \
                     kubectl set image deployment/{name} {name}=registry.example.com/web:v3\n  \
                     {sluice} status rollout/{name} --for=paused\n  \
                     {sluice} approve rollout/{name}\n  \
                     {sluice} abort rollout/{name}\n"
                )
            }
        }
    }
}

/// They end with the page's address, because the first line has scrolled away by now.
fn hints(story: Demo, kubeconfig: &Path, url: &str) -> String {
    let kubeconfig = std::path::absolute(kubeconfig).unwrap_or_else(|_| kubeconfig.to_owned());
    let kubeconfig = kubeconfig.display();
    // As it was started, which is hardly by its bare name: `cargo run` puts nothing on the PATH.
    let sluice = std::env::current_exe().unwrap_or_else(|_| "sluice".into());
    let sluice = sluice.display().to_string();
    let commands = story.commands(&sluice);
    format!(
        "\nThe release page, the cluster and the operator stay until Ctrl-C. In another terminal:\n\n  \
         export KUBECONFIG={kubeconfig} SLUICE_SERVER={url}\n  \
         {commands}  \
         {sluice} releases\n\n\
         An image with `broken` or `crash` in its name shows how a rollout fails.\n\n\
         This rollout is at {url}/rollouts\n\
         A release waits for you at {url}\n"
    )
}
