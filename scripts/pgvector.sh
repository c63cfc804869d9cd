#!/usr/bin/env bash
# Installs PostgreSQL with pgvector for the tests of shared libraries, and prints the directory of its programs.
#
# Debian 12 has no pgvector, so both come from conda-forge, by micromamba, and stay in .build/servers. Without
# micromamba the exit status is 1, and the tests leave out the search by meaning.
set -euo pipefail
place="$(cd "$(dirname "$0")/.." && pwd)/.build/servers/pgvector=0.8.1"
if [[ ! -e "$place/installed" ]]; then
    command -v micromamba >/dev/null || exit 1
    rm -rf "$place"
    micromamba create --yes --quiet --no-rc --prefix "$place" --channel conda-forge postgresql=18 pgvector=0.8.1 >&2
    touch "$place/installed"
fi
echo "$place/bin"
