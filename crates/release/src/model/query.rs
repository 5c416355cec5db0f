//! Filters and pages. The values of a repeated filter are alternatives.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use view::named_enum;

use super::{Moment, ReleaseState};

/// One page of a list.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
#[schemars(rename = "{T}List")]
pub struct Listing<T> {
    pub items: Vec<T>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub next_page_token: Option<String>,
}

named_enum! {
    /// A filter of the overview.
    Show {
        NeedsYou = "needsYou",
        Failing = "failing",
        Moving = "moving",
        Held = "held",
        Silent = "silent",
        Behind = "behind",
    }
}

/// The filters of all lists. Each list uses those that apply to it.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct ListQuery {
    /// Text to search for, in any case.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub q: Option<String>,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub service: Vec<String>,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub stage: Vec<String>,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub cluster: Vec<String>,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub state: Vec<ReleaseState>,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub by: Vec<String>,
    /// The start of a commit hash.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub commit: Vec<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub since: Option<Moment>,
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub needs_you: bool,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub show: Vec<Show>,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub release: Vec<String>,
    /// Lists the events after this number, oldest first.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub after: Option<i64>,
    /// 50 by default, at most 200.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub limit: Option<u32>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub page_token: Option<String>,
}

/// Whether a value passes a repeatable filter.
pub fn passes<T: PartialEq<V>, V: ?Sized>(filter: &[T], value: &V) -> bool {
    filter.is_empty() || filter.iter().any(|wanted| wanted == value)
}

impl ListQuery {
    pub fn matches_text(&self, text: &str) -> bool {
        self.q.as_ref().is_none_or(|q| text.to_lowercase().contains(&q.trim().to_lowercase()))
    }

    pub fn matches_commit(&self, commit: Option<&str>) -> bool {
        self.commit.is_empty()
            || commit
                .is_some_and(|commit| self.commit.iter().any(|start| commit.starts_with(start)))
    }

    /// Sorts items by a unique key and cuts out the requested page.
    pub fn page_of<T>(
        &self,
        items: impl IntoIterator<Item = T>,
        key: impl Fn(&T) -> String,
    ) -> Listing<T> {
        let keyed = items.into_iter().map(|item| (key(&item), item));
        let mut rest: Vec<_> =
            keyed.filter(|(key, _)| Some(key) > self.page_token.as_ref()).collect();
        rest.sort_by(|a, b| a.0.cmp(&b.0));
        let size = self.page_size();
        let next_page_token = (rest.len() > size).then(|| rest[size - 1].0.clone());
        Listing {
            items: rest.into_iter().take(size).map(|(_, item)| item).collect(),
            next_page_token,
        }
    }

    /// How many items a page has.
    pub fn page_size(&self) -> usize {
        self.limit.unwrap_or(50).clamp(1, 200) as usize
    }
}
