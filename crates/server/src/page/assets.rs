//! The stylesheet, the script and the icon, built into the binary.

use std::sync::LazyLock;

use axum::extract::{Path, RawQuery};
use axum::response::{IntoResponse, Response};
use http::StatusCode;
use http::header::{CACHE_CONTROL, CONTENT_TYPE};
use release::ids::sha256_hex;

/// Also for pages that are written to a file.
pub const STYLESHEET: &str = include_str!("../../assets/sluice.css");

const ASSETS: [(&str, &str, &str); 3] = [
    ("sluice.css", "text/css; charset=utf-8", STYLESHEET),
    ("sluice.js", "text/javascript; charset=utf-8", include_str!("../../assets/sluice.js")),
    ("icon.svg", "image/svg+xml", include_str!("../../assets/icon.svg")),
];

static HASH: LazyLock<String> = LazyLock::new(|| {
    sha256_hex(ASSETS.map(|(.., text)| text).concat().as_bytes())[..12].to_owned()
});

pub(super) fn url(name: &str) -> String {
    format!("/assets/{name}?{}", *HASH)
}

pub(super) async fn serve(Path(name): Path<String>, RawQuery(hash): RawQuery) -> Response {
    let Some((_, media_type, text)) = ASSETS.into_iter().find(|asset| asset.0 == name) else {
        return StatusCode::NOT_FOUND.into_response();
    };
    // During an upgrade, a replica may be asked for the other version's file.
    let ours = hash.as_ref() == Some(&HASH);
    let caching = if ours { "public, max-age=31536000, immutable" } else { "no-store" };
    ([(CONTENT_TYPE, media_type), (CACHE_CONTROL, caching)], text).into_response()
}

#[cfg(test)]
mod tests {
    #[test]
    fn script_and_style_are_under_40_kb() {
        let bytes: usize = super::ASSETS.iter().map(|(.., text)| text.len()).sum();
        assert!(bytes < 40_000, "{bytes}");
    }
}
