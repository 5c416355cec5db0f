//! Tokens and shared secrets.

use std::fmt;
use std::path::PathBuf;

use http::HeaderValue;

/// A credential. Neither `Debug` nor any error shows it.
#[derive(Clone, PartialEq, Eq)]
pub struct Secret(SecretSource);

#[derive(Clone, PartialEq, Eq)]
enum SecretSource {
    Value(String),
    File(PathBuf),
}

/// A secret cannot be used.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{0}")]
pub struct SecretError(String);

impl Secret {
    /// A fixed secret.
    pub fn value(value: impl Into<String>) -> Self {
        Self(SecretSource::Value(value.into()))
    }

    /// The content of a file, which may be replaced at any time.
    pub fn file(path: impl Into<PathBuf>) -> Self {
        Self(SecretSource::File(path.into()))
    }

    /// The current secret, without a byte order mark and surrounding white space.
    ///
    /// # Errors
    /// It is empty, or its file cannot be read.
    pub fn read(&self) -> Result<String, SecretError> {
        let text = match &self.0 {
            SecretSource::Value(value) => value.clone(),
            // A mounted Secret is in memory, so reading it costs no more than checking it for changes.
            SecretSource::File(path) => crate::text::read(path)
                .map_err(|error| SecretError(format!("cannot read {self:?}: {error}")))?,
        };
        // A variable that was filled from a file has its mark too.
        match text.trim_start_matches('\u{feff}').trim() {
            "" => Err(SecretError(format!("{self:?} is empty"))),
            secret => Ok(secret.to_owned()),
        }
    }

    /// The current secret as an `Authorization` header.
    ///
    /// # Errors
    /// As for [`header`](Self::header).
    pub fn bearer(&self) -> Result<HeaderValue, SecretError> {
        self.header("Bearer ")
    }

    /// A header value made of `prefix` and the current secret.
    ///
    /// # Errors
    /// It cannot be read, or is not valid in a header.
    pub fn header(&self, prefix: &str) -> Result<HeaderValue, SecretError> {
        let mut value = HeaderValue::try_from(format!("{prefix}{}", self.read()?))
            .map_err(|_| SecretError(format!("{self:?} has a line break or control character")))?;
        value.set_sensitive(true);
        Ok(value)
    }
}

impl fmt::Debug for Secret {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        match &self.0 {
            SecretSource::Value(_) => formatter.write_str("the secret"),
            SecretSource::File(path) => write!(formatter, "the secret in {}", path.display()),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_secret_follows_its_file() {
        let directory = tempfile::tempdir().unwrap();
        let path = directory.path().join("token");
        let secret = Secret::file(&path);
        assert!(secret.read().unwrap_err().to_string().contains(path.to_str().unwrap()));
        for (content, expect) in [("one\n", Some("one")), ("two\n", Some("two")), (" \n", None)] {
            std::fs::write(&path, content).unwrap();
            assert_eq!(secret.read().ok().as_deref(), expect);
        }
    }

    #[test]
    fn a_byte_order_mark_is_no_part_of_a_secret() {
        let file = tempfile::NamedTempFile::new().unwrap();
        let marked = "\u{feff}sesame\r\n";
        for bytes in
            [marked.into(), Vec::from_iter(marked.encode_utf16().flat_map(u16::to_le_bytes))]
        {
            std::fs::write(&file, bytes).unwrap();
            assert_eq!(Secret::file(file.path()).read().unwrap(), "sesame");
        }
        assert_eq!(Secret::value(marked).read().unwrap(), "sesame");
    }

    #[test]
    fn a_secret_is_never_printed() {
        for secret in ["sesame", "open\nsesame"].map(Secret::value) {
            assert!(!format!("{secret:?} {:?}", secret.bearer()).contains("sesame"));
        }
    }
}
