# Made by `cargo xtask generate`; do not edit.
apiVersion: v2
appVersion: "0.12.0"
description: Releases a new version to a set number of Pods at a time
kubeVersion: ">=1.29.0-0"
name: sluice
version: "0.12.0"
