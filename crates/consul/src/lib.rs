//! Service health from Consul, by shared blocking queries.
