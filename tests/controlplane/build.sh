#!/bin/sh
# Builds target/controlplane/{controlplane,kubectl}: the second is a link to the first. Minutes with an
# empty Go cache, half a minute with a warm one; names each package that it compiles.
set -eu
cd "$(dirname "$0")"
out=../../target/controlplane
# Neither go.mod nor go.sum is written, and a checkout that git doesn't trust is no hindrance.
version=$(go list -mod=readonly -m -f '{{.Version}}' k8s.io/kubernetes)
minor=${version#v1.}
minor=${minor%%.*}
# Clients stumble over a server without a version.
package=k8s.io/component-base/version
mkdir -p "$out"
# The compiler spends much of its time collecting garbage.
GOGC=400 go build -v -mod=readonly -buildvcs=false -o "$out/controlplane" -ldflags "-s -w \
  -X $package.gitVersion=$version -X $package.gitMajor=1 -X $package.gitMinor=$minor \
  -X $package.gitTreeState=clean" .
ln -f "$out/controlplane" "$out/kubectl"
