//! Turns the launch form into a request, and finds what else could be chosen.
//!
//! Each choice narrows the next: service, version, stage, clusters. In the form, one that is missing
//! or no longer fits gets a default. That launches nothing unseen, because a launch carries its
//! plan's hash. A link means what it says, so a name that fits nothing is refused.

use bedrock::Bedrock;
use release::model::{LaunchRequest, ListQuery, VersionView, passes};

use super::fields::FormFields;
use super::frame::Frame;
use super::text::FEW_CLUSTERS;
use crate::Problem;

#[derive(Default)]
pub(super) struct LaunchChoice {
    pub(super) request: LaunchRequest,
    pub(super) services: Vec<String>,
    pub(super) versions: Vec<VersionView>,
    pub(super) has_older: bool,
    pub(super) stages: Vec<String>,
    pub(super) clusters: Vec<String>,
}

impl LaunchChoice {
    /// Stops at the first problem, with the options up to there filled in.
    pub(super) async fn fill(&mut self, frame: &Frame, form: &FormFields) -> Result<(), Problem> {
        self.request.note = form.filled("note");
        self.request.pass_freeze = form.get("passFreeze") == "true";
        self.request.plan = form.filled("plan");
        let pasted = form.all("bedrock").pop().or_else(|| match form.get("paste") {
            "" => None,
            "sample" => Some(bedrock::SAMPLE.to_owned()),
            _ => Some(String::new()),
        });
        if pasted.is_none() {
            self.services = known_services(frame).await?;
        }
        let bedrock = if self.services.is_empty() {
            self.pasted_version(frame, form, &pasted.unwrap_or_default()).await?
        } else {
            self.known_version(frame, form).await?
        };
        self.place(frame, form, &bedrock)?;
        self.request.phases = form.percentages("phases")?;
        Ok(())
    }

    async fn pasted_version(
        &mut self,
        frame: &Frame,
        form: &FormFields,
        text: &str,
    ) -> Result<Bedrock, Problem> {
        // Browsers send CRLF, which would make it another version than the same file from CI.
        let text = self.request.bedrock.insert(text.replace("\r\n", "\n"));
        if text.trim().is_empty() {
            return Err(Problem::invalid("/bedrock", "Paste a bedrock.yaml to see its plan."));
        }
        // What was typed must survive while the file is half edited.
        let typed = form.pairs().iter().filter_map(|(name, image)| {
            Some((name.strip_prefix("image.")?.to_owned(), image.trim().to_owned()))
        });
        self.request.images = typed.collect();
        let bedrock = frame.releases().parse(&frame.caller, text.clone()).await?;
        self.services = bedrock.services.keys().cloned().collect();
        self.request.service = pick(form, "service", &self.services)?;
        self.request.version = form.filled("version");
        let built = bedrock.built_images(bedrock.service(&self.request.service)?);
        let image =
            |name: &str| (name.to_owned(), self.request.images.remove(name).unwrap_or_default());
        self.request.images = built.into_iter().map(image).collect();
        Ok(bedrock)
    }

    async fn known_version(
        &mut self,
        frame: &Frame,
        form: &FormFields,
    ) -> Result<Bedrock, Problem> {
        let service = pick(form, "service", &self.services)?;
        self.request.service.clone_from(&service);
        let older = form.get("older") == "true";
        let limit = Some(if older { 200 } else { 5 });
        let query = ListQuery { service: vec![service.clone()], limit, ..ListQuery::default() };
        let listing = frame.releases().versions(&frame.caller, &query).await?;
        (self.versions, self.has_older) =
            (listing.items, !older && listing.next_page_token.is_some());

        if is_link(form) && form.all("version").iter().any(|name| name.trim().is_empty()) {
            return Err(Problem::invalid("/version", "The link's version is empty.")
                .with_remedy("Choose one."));
        }
        let same_service = ["", &service].contains(&form.get("shownService"));
        let newest = self.versions.first().map(|version| version.name.clone());
        let name = form.filled("version").filter(|_| same_service).or(newest).unwrap_or_default();
        let mut version = frame.releases().version(&frame.caller, &service, &name).await?;
        let text = version.bedrock.take().unwrap_or_default();
        if self.versions.iter().all(|listed| listed.name != name) {
            self.versions.push(version);
        }
        self.request.version = Some(name);
        Ok(frame.releases().parse(&frame.caller, text).await?)
    }

    fn place(
        &mut self,
        frame: &Frame,
        form: &FormFields,
        bedrock: &Bedrock,
    ) -> Result<(), Problem> {
        let request = &mut self.request;
        let order = &frame.releases().settings().stages;
        self.stages = bedrock.service(&request.service)?.stages.keys().cloned().collect();
        self.stages
            .retain(|stage| frame.caller.permissions.may_view(&request.service, Some(stage)));
        self.stages
            .sort_by_key(|name| order.iter().take_while(|stage| stage.name != *name).count());
        request.stage = pick(form, "stage", &self.stages)?;
        self.clusters.clone_from(&bedrock.stage(&request.service, &request.stage)?.1.clusters);
        request.clusters.clone_from(&self.clusters);
        if form.get("shownService") == request.service && form.get("shownStage") == request.stage {
            let ticked = form.all("clusters");
            request.clusters.retain(|cluster| ticked.contains(cluster));
            request.supersede = form.get("supersede") == "true";
        } else if is_link(form) {
            // The command's flag is `--cluster`.
            let named = [form.all("clusters"), form.all("cluster")].concat();
            if let Some(unknown) = named.iter().find(|name| !self.clusters.contains(name)) {
                request.clusters.clear();
                return Err(unknown_name("cluster", unknown, &self.clusters));
            }
            request.clusters.retain(|cluster| passes(&named, cluster));
        }
        // In a request, no clusters would mean all of them.
        if request.clusters.is_empty() {
            return Err(Problem::invalid("/clusters", "Choose at least one cluster."));
        }
        Ok(())
    }
}

/// The form says what it showed, and a link doesn't.
fn is_link(form: &FormFields) -> bool {
    form.all("shownService").is_empty()
}

fn pick(form: &FormFields, field: &str, options: &[String]) -> Result<String, Problem> {
    let wanted = form.get(field);
    match options.iter().find(|option| *option == wanted) {
        None if is_link(form) && !form.all(field).is_empty() => {
            Err(unknown_name(field, wanted, options))
        }
        found => Ok(found.or(options.first()).cloned().unwrap_or_default()),
    }
}

fn unknown_name(field: &str, name: &str, options: &[String]) -> Problem {
    let remedy = match options.len() {
        1..=FEW_CLUSTERS => format!("Choose from {}.", options.join(", ")),
        _ => "Choose one in the form.".to_owned(),
    };
    Problem::invalid(&format!("/{field}"), format!("There is no {field} {name:?} to launch."))
        .with_remedy(remedy)
}

async fn known_services(frame: &Frame) -> Result<Vec<String>, Problem> {
    let mut query = ListQuery { limit: Some(200), ..ListQuery::default() };
    let mut names = Vec::new();
    loop {
        let listing = frame.releases().services(&frame.caller, &query).await?;
        names.extend(listing.items.into_iter().map(|service| service.name));
        query.page_token = listing.next_page_token;
        if query.page_token.is_none() {
            return Ok(names);
        }
    }
}
