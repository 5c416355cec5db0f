//! The release API and page: bedrock.yaml, launches and phases over many clusters.
