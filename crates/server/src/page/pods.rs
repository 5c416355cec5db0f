//! The Pods of one cluster, in the order that the person chose. The script draws the grid.

use std::collections::BTreeMap;

use release::model::{Link, PodDetail, PodGrid};

use super::fields::{PageUrl, Tab};

/// `letters`, `suffixes` and `nodes` have an entry for each Pod, in the order of the grid.
pub(super) struct PodSection {
    pub(super) name: String,
    pub(super) cluster: String,
    /// The address of a Pod's Events and log but for its name, if the person may read them.
    pub(super) reports: Option<String>,
    /// Complete but for the Pod's name.
    pub(super) command: String,
    pub(super) letters: String,
    pub(super) suffixes: Vec<String>,
    pub(super) nodes: Vec<String>,
    /// With the position in the grid, and the Pod's name.
    pub(super) details: Vec<(usize, String, PodDetail)>,
    /// To the logs of the Pods in `details`, by name.
    pub(super) links: BTreeMap<String, Vec<Link>>,
    pub(super) key: [(char, &'static str, u32); 5],
    pub(super) orders: [Tab; 3],
}

impl PodSection {
    /// `None` if no Pods are known.
    pub(super) fn new(grid: PodGrid, url: &PageUrl, command: String) -> Option<Self> {
        let on_nodes =
            grid.nodes.iter().flat_map(|(node, pods)| pods.iter().map(move |pod| (pod, node)));
        let nodes: BTreeMap<_, _> = on_nodes.collect();
        let mut pods: Vec<(u32, char)> = (0..).zip(grid.pods.chars()).collect();
        match url.query.get("order") {
            "state" => pods.sort_by_key(|(_, letter)| "bmlon".find(*letter)),
            "node" => pods.sort_by_key(|(index, _)| nodes.get(index)),
            _ => {}
        }
        let suffix = |index: u32| match grid.suffixes.get(index as usize) {
            Some(suffix) => suffix.clone(),
            None => (grid.first + index).to_string(),
        };
        let mut details: BTreeMap<_, _> =
            grid.details.into_iter().map(|it| (it.index, it)).collect();
        let details = pods.iter().enumerate().filter_map(|(position, (index, _))| {
            let detail = details.remove(index)?;
            Some((position, format!("{}-{}", grid.name, suffix(*index)), detail))
        });
        let node = |index| nodes.get(index).copied().cloned().unwrap_or_default();
        let order = |(label, value)| {
            let tab = url.tab(label, "order", value, None);
            Tab { href: tab.href + "#pods", ..tab }
        };
        (!pods.is_empty()).then_some(Self {
            details: details.collect(),
            letters: pods.iter().map(|(_, letter)| letter).collect(),
            suffixes: pods.iter().map(|(index, _)| suffix(*index)).collect(),
            nodes: pods.iter().map(|(index, _)| node(index)).collect(),
            key: [
                ('b', "broken", grid.counts.broken),
                ('m', "moving", grid.counts.moving),
                ('o', "old", grid.counts.old),
                ('n', "new", grid.counts.new),
                ('l', "leaked", grid.counts.leaked),
            ],
            orders: [("By number", ""), ("By state", "state"), ("By node", "node")].map(order),
            name: grid.name,
            cluster: String::new(),
            links: BTreeMap::new(),
            reports: None,
            command,
        })
    }

    pub(super) fn with_links(self, of_pod: impl Fn(&str) -> Vec<Link>) -> Self {
        let links = self.details.iter().map(|(_, name, _)| (name.clone(), of_pod(name)));
        Self { links: links.filter(|(_, links)| !links.is_empty()).collect(), ..self }
    }

    /// The names of the first few broken Pods.
    pub(super) fn broken(&self) -> Vec<&str> {
        let is_broken = |position: usize| self.letters.as_bytes()[position] == b'b';
        self.details.iter().filter(|it| is_broken(it.0)).map(|it| it.1.as_str()).take(3).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_pod_keeps_its_name_and_details_in_every_order() {
        let grid = PodGrid {
            name: "db".into(),
            first: 5,
            pods: "onb".into(),
            details: vec![PodDetail {
                index: 2,
                node: None,
                since: None,
                message: "crashes".into(),
            }],
            nodes: [("a".into(), vec![1, 2]), ("b".into(), vec![0])].into(),
            ..PodGrid::default()
        };
        for (url, letters, suffixes, broken) in [
            ("/", "onb", "567", 2),
            ("/?order=state", "bon", "756", 0),
            ("/?order=node", "nbo", "675", 1),
        ] {
            let url = PageUrl::of(&url.parse().unwrap());
            let pods = PodSection::new(grid.clone(), &url, String::new()).unwrap();
            assert_eq!((&*pods.letters, &*pods.suffixes.concat()), (letters, suffixes));
            assert_eq!((pods.details[0].0, &*pods.details[0].1), (broken, "db-7"));
            assert_eq!(pods.nodes[broken], "a");
        }
    }
}
