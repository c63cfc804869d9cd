#!/usr/bin/env bash
# Runs uv, which it installs into .build first: uv.sh pip list
# It needs a fraction of pip's time for the environments of the tests, and can look for the oldest versions.
set -euo pipefail
version=0.14.0
home="$(dirname "$0")/../.build/uv-$version"

mkdir -p "$home"
exec {lock}<"$home"
flock "$lock"
if [[ ! -e "$home/installed" ]]; then
    if ! python3 -c 'import ensurepip, venv' 2>/dev/null; then
        echo "Python's venv is missing: sudo apt-get install -y python3 python3-venv python3-pip" >&2
        exit 1
    fi
    python3 -m venv "$home"
    "$home/bin/pip" --quiet --disable-pip-version-check install "uv==$version"
    touch "$home/installed"
fi
exec {lock}<&-
# uv does not read the settings of pip, which may name a mirror.
if [[ "$1" == pip && -z "${UV_DEFAULT_INDEX:-}" ]]; then
    mirror="$("$home/bin/pip" config list | sed -n "/\.index-url=/{s/^[^']*'//;s/'$//p;q}")"
    [[ -z "$mirror" ]] || export UV_DEFAULT_INDEX="$mirror"
fi
exec "$home/bin/uv" --quiet --system-certs "$@"
