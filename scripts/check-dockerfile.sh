#!/usr/bin/env bash
# Copies what the Dockerfile has copied when it runs `swift build`, and lets SwiftPM load the package from that.
# It builds nothing. scripts/test-docker.sh executes the whole file.
set -euo pipefail
cd "$(dirname "$0")/.."
# With a fixed path, SwiftPM compiles the manifest only when it has changed.
stage="$PWD/.build/docker-stage"
rm -rf "$stage"
mkdir -p "$stage"
trap 'rm -rf "$stage"' EXIT

awk '/^FROM / { copies = "" } /^COPY / { copies = copies $0 "\n" } /^RUN swift build/ { printf "%s", copies; exit }' \
    Dockerfile | while read -r _ source destination; do
    if [[ "$destination" != "$source" && ("$destination" != ./ || ! -f "$source" || "$source" == */*) ]]; then
        echo "check-dockerfile: write 'COPY FOLDER FOLDER' or 'COPY FILE ./', not 'COPY $source $destination'" >&2
        exit 1
    fi
    tar --create --anchored --exclude-from .dockerignore "$source" | tar --extract --directory "$stage"
done
# Without a manifest, SwiftPM would take that of the checkout around this folder.
if [[ ! -e "$stage/Package.swift" ]] || ! "${SWIFT:-swift}" package --package-path "$stage" describe >/dev/null; then
    echo "check-dockerfile: the Dockerfile must copy Package.swift and each target's folder before 'swift build'" >&2
    exit 1
fi
