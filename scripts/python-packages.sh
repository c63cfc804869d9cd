#!/usr/bin/env bash
# Makes an environment of Python with these packages: python-packages.sh DIRECTORY PACKAGE …
# Quick if they are there. An environment that lacks one, or has another version, is made anew.
set -euo pipefail
environment="$1"
shift

has_packages() {
    "$environment/bin/python" - "$@" 2>/dev/null <<'END'
import sys
from importlib.metadata import version

from pip._vendor.packaging.requirements import Requirement

sys.exit(any(version(package.name) not in package.specifier for package in map(Requirement, sys.argv[1:])))
END
}

if has_packages "$@"; then exit 0; fi
if ! python3 -c 'import ensurepip, venv' 2>/dev/null; then
    echo "Python's venv is missing: sudo apt-get install -y python3 python3-venv python3-pip" >&2
    exit 1
fi
rm -rf "$environment"
mkdir -p "$(dirname "$environment")"
python3 -m venv "$environment"
# Most modules are never imported, so Python compiles them only when they are.
if ! "$environment/bin/pip" --quiet --disable-pip-version-check install --no-compile "$@"; then
    rm -rf "$environment"
    exit 1
fi
