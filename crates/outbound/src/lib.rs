//! The HTTP client for everything but Kubernetes.
