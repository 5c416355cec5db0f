//! The flags that choose a launch of a `bedrock.yaml`, and the objects that it would write to one cluster.

use std::collections::{BTreeMap, BTreeSet};

use bedrock::pod_security::Target;
use bedrock::{Bedrock, Objects, RenderInput};
use manifests::{ManifestFile, ManifestSet};
use release::decide::version;
use release::model::{GitSource, Moment, VersionRequest};

use crate::bedrock_file::{self, only, usage};
use crate::exit::Failure;
use crate::stderr::print_error;

const PLACEHOLDER: &str = "PLACEHOLDER";
const DEFAULT_NAMESPACE: &str = "default";

#[derive(clap::Args, Debug, Default, PartialEq)]
#[command(next_help_heading = "For a bedrock.yaml")]
pub(crate) struct BedrockFlags {
    /// The stage; optional if there is only one
    #[arg(long, value_name = "NAME")]
    stage: Option<String>,

    /// The cluster, as the file names it; optional if the stage has only one
    #[arg(long, value_name = "NAME")]
    cluster: Option<String>,

    /// Only this service; by default all that run in the stage and cluster
    #[arg(long, value_name = "NAME")]
    service: Option<String>,

    /// The name of the version; by default a placeholder
    #[arg(long, value_name = "NAME")]
    version: Option<String>,

    /// What was built for an entry under `images`; by default a placeholder
    #[arg(long, value_name = "[NAME=]IMAGE")]
    image: Vec<String>,

    /// The version's Git branch
    #[arg(long, value_name = "NAME")]
    branch: Option<String>,

    /// The version's Git commit
    #[arg(long, value_name = "HASH")]
    commit: Option<String>,

    /// The version's Git repository
    #[arg(long, value_name = "URL")]
    origin: Option<String>,

    /// The cluster's Consul datacenter, if the server's settings give it one
    #[arg(long, value_name = "NAME")]
    dc: Option<String>,
}

/// The part of the file that the flags choose.
struct Choice<'a> {
    services: Vec<&'a str>,
    stage: String,
    cluster: String,
}

/// What is known of the cluster.
#[derive(Clone, Copy)]
pub(crate) struct Cluster<'a> {
    pub(crate) namespace: Option<&'a str>,
    /// The `podManagementPolicy` of the StatefulSet that exists already.
    pub(crate) live_policy: Option<&'a str>,
}

pub(crate) struct Launch {
    pub(crate) stage: String,
    pub(crate) cluster: String,
    /// The objects and the phases of each service.
    pub(crate) services: Vec<(Objects, Vec<u8>)>,
    /// What stands in for the flags that were not given.
    pub(crate) assumed: BTreeSet<String>,
}

impl BedrockFlags {
    pub(crate) fn is_given(&self) -> bool {
        *self != Self::default()
    }

    /// The one `bedrock.yaml` among the files.
    pub(crate) fn file<'a>(
        &self,
        set: &'a ManifestSet,
    ) -> Result<Option<&'a ManifestFile>, Failure> {
        let found: Vec<_> = set.files().iter().filter(|it| it.is_bedrock()).collect();
        let why = match (found.as_slice(), set.files()) {
            ([], _) if !self.is_given() => return Ok(None),
            // Its syntax error says more than that it was not recognized.
            ([], [file]) if file.error.is_some() => return Ok(Some(file)),
            ([], _) => {
                "the files have no bedrock.yaml, which flags such as --stage are for".to_owned()
            }
            ([file], _) => return Ok(Some(*file)),
            (several, _) => {
                let names = Vec::from_iter(several.iter().map(|it| it.name.as_str()));
                format!("give one bedrock.yaml at a time: {}", names.join(", "))
            }
        };
        Err(Failure::Usage(why))
    }

    /// Renders the file `name`, and prints its warnings.
    pub(crate) fn render(
        &self,
        name: &str,
        text: &str,
        cluster: Cluster<'_>,
    ) -> Result<Launch, Failure> {
        let file = bedrock_file::parse(name, text)?;
        let choice = self.choose(&file)?;
        let mut assumed = BTreeSet::new();
        let images = self.images(&file, &choice, &mut assumed)?;
        if self.version.is_none() {
            assumed.insert(format!("the version is {PLACEHOLDER}; give --version"));
        }
        let mut services = Vec::new();
        for service in &choice.services {
            let (spec, stage) = file.stage(service, &choice.stage).map_err(|it| usage(&it))?;
            let namespace = spec.namespace.as_deref().or(cluster.namespace);
            if namespace.is_none() {
                assumed.insert(format!("the cluster's namespace is {DEFAULT_NAMESPACE}; give -n"));
            }
            let request = self.version_request(service, text, &images);
            let (version, _) = version::from_request(&request, "", Moment::default())
                .map_err(|refusal| Failure::Usage(refusal.to_string()))?;
            let input = RenderInput {
                service,
                stage: &choice.stage,
                cluster: &choice.cluster,
                version: &version.name,
                images: &version.images,
                branch: version.git.branch.as_deref(),
                commit: version.git.commit.as_deref(),
                origin: version.git.origin.as_deref(),
                phases: &stage.orchestration.phases,
                namespace: namespace.unwrap_or(DEFAULT_NAMESPACE),
                dc: self.dc.as_deref(),
                live_pod_management_policy: cluster.live_policy,
            };
            let objects = bedrock::render(&file, &input).map_err(|it| usage(&it))?;
            services.push((objects, stage.orchestration.phases.clone()));
            let target = Target::new(&file, service, input.stage, input.cluster);
            for it in target.map_err(|it| usage(&it))?.warnings(text) {
                let place = format!("{name}:{}:{}", it.line, it.column);
                print_error(&format!("warning: {place}: {}. {}", it.message, it.remedy));
            }
        }
        Ok(Launch { stage: choice.stage, cluster: choice.cluster, services, assumed })
    }

    fn choose<'a>(&self, file: &'a Bedrock) -> Result<Choice<'a>, Failure> {
        let services: Vec<_> = match &self.service {
            Some(name) => {
                file.service(name).map_err(|it| usage(&it))?;
                file.services.iter().filter(|(it, _)| *it == name).collect()
            }
            None => file.services.iter().collect(),
        };
        let owner = self.service.as_deref().unwrap_or("the file");
        let stages = services.iter().flat_map(|(_, spec)| spec.stages.keys());
        let stage = pick("stage", self.stage.as_deref(), stages, owner)?;
        let in_stage = services
            .iter()
            .filter_map(|&(name, spec)| Some((name, &spec.stages.get(&stage)?.clusters)));
        let clusters = in_stage.clone().flat_map(|(_, clusters)| clusters);
        let owner = format!("the stage {stage} of {owner}");
        let cluster = pick("cluster", self.cluster.as_deref(), clusters, &owner)?;
        let in_cluster = in_stage.filter(|(_, clusters)| clusters.contains(&cluster));
        Ok(Choice { services: in_cluster.map(|(name, _)| name.as_str()).collect(), stage, cluster })
    }

    /// Those of `--image`, and a placeholder for each other one that the services need.
    fn images(
        &self,
        file: &Bedrock,
        choice: &Choice<'_>,
        assumed: &mut BTreeSet<String>,
    ) -> Result<BTreeMap<String, String>, Failure> {
        let services = choice.services.iter().filter_map(|name| file.services.get(*name));
        let built: BTreeSet<&str> = services.flat_map(|it| file.built_images(it)).collect();
        let mut images = bedrock_file::images(&self.image, &built)?;
        for name in built {
            images.entry(name.to_owned()).or_insert_with(|| {
                // No registry can have this host, should somebody apply the output.
                let image = format!("placeholder.invalid/{name}:{PLACEHOLDER}");
                assumed.insert(format!("the image {name} is {image}; give --image {name}=IMAGE"));
                image
            });
        }
        Ok(images)
    }

    fn version_request(
        &self,
        service: &str,
        text: &str,
        images: &BTreeMap<String, String>,
    ) -> VersionRequest {
        VersionRequest {
            service: service.to_owned(),
            version: Some(self.version.as_deref().unwrap_or(PLACEHOLDER).to_owned()),
            bedrock: text.to_owned(),
            images: images.clone(),
            git: Some(GitSource {
                branch: self.branch.clone(),
                commit: self.commit.clone(),
                origin: self.origin.clone(),
                ..GitSource::default()
            }),
            ..VersionRequest::default()
        }
    }
}

/// The value of the flag `--{noun}`, which must be one of `known`, or else the only one.
fn pick<'a>(
    noun: &str,
    given: Option<&str>,
    known: impl Iterator<Item = &'a String>,
    owner: &str,
) -> Result<String, Failure> {
    let known: BTreeSet<&str> = known.map(String::as_str).collect();
    match given {
        None => only(known, &format!("--{noun} NAME")),
        Some(name) if known.contains(name) => Ok(name.to_owned()),
        Some(name) => Err(Failure::Usage(format!(
            "{owner} has no {noun} {name:?}; give --{noun} with one of: {}",
            Vec::from_iter(known).join(", ")
        ))),
    }
}
