#!/usr/bin/env bash
# Writes an image archive for `ctr images import` or `kind load image-archive`. Needs no registry.
#
#   images.sh pause ARCHIVE              local.test/pause:1
#   images.sh workloads ARCHIVE          local.test/web:1 to :3, and local.test/etcd:1 to :3
#   images.sh sluice ARCHIVE TAG SOURCE  local.test/sluice:TAG, from a binary or the output of `cargo xtask image`
set -euo pipefail
tools=${SLUICE_NODE_TOOLS:?run eval \"\$(.ci/tools)\"}
what=$1 archive=$2
umask 022
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
root=$work/root out=$work/out
mkdir "$root" "$out"

# image NAME USER ENTRYPOINT...: adds an image with the files in $root.
image() {
    local name=$1 user=$2 digest
    shift 2
    tar -C "$root" -cf "$work/layer" .
    digest=$(sha256sum <"$work/layer" | cut -c1-64)
    mv "$work/layer" "$out/$digest.tar"
    jq -n --arg digest "sha256:$digest" --arg user "$user" --arg architecture "$(dpkg --print-architecture)" \
        '{os: "linux", $architecture, config: {User: $user, Entrypoint: $ARGS.positional},
          rootfs: {type: "layers", diff_ids: [$digest]}}' --args -- "$@" >"$out/$name.json"
    jq -n --arg name "$name" --arg digest "$digest" \
        '{Config: "\($name).json", RepoTags: ["local.test/\($name)"], Layers: ["\($digest).tar"]}' >>"$work/images"
    jq -s . "$work/images" >"$out/manifest.json"
}

# add_libraries PROGRAM
add_libraries() {
    { ldd "$1" 2>/dev/null || true; } | { grep -o '/[^ ]*' || true; } | while read -r library; do
        install -D "$library" "$root$library"
    done
}

case $what in
pause)
    install "$tools/busybox" "$root/sleep"
    image pause:1 0 /sleep inf
    ;;
workloads)
    install -D "$tools/busybox" "$root/bin/busybox"
    for applet in httpd printf sh sleep timeout wget; do ln -s busybox "$root/bin/$applet"; done
    mkdir "$root/www"
    for version in 1 2 3; do
        echo "v$version" >"$root/www/index.html"
        image "web:$version" 0 /bin/sh -c 'trap exit TERM; httpd -f -p 8080 -h /www & wait'
    done
    rm -r "${root:?}"/*
    install "$tools/etcd" "$root/etcd"
    add_libraries "$root/etcd"
    for version in 1 2 3; do image "etcd:$version" 0 /etcd; done
    ;;
sluice)
    tag=$3 source=$4
    if [ -d "$source" ]; then
        cp -r "$source"/. "$out"
        jq --arg name "local.test/sluice:$tag" '.manifests[0].annotations["io.containerd.image.name"] = $name' \
            "$source/index.json" >"$out/index.json"
    else
        # The path, user and entry point of the real image.
        strip -o "$root/sluice" "$source"
        add_libraries "$source"
        install -D -m 644 {,"$root"}/etc/ssl/certs/ca-certificates.crt
        image "sluice:$tag" 65532:65532 /sluice
    fi
    ;;
*)
    echo "no such image: $what" >&2
    exit 2
    ;;
esac
tar -C "$out" -cf "$archive" --transform 's|^\./||' .
