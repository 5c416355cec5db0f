//! Fakes of Consul, Slack and the release API.
