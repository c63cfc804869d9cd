#!/usr/bin/env bash
# Follows the upgrade steps of CHANGELOG.md from 0.9.0, with its real program and Python package.
# It builds that program from git, which takes some minutes once, or uses RELEASED_PROGRAM.
set -euo pipefail
cd "$(dirname "$0")/.."
commit=48a7322a
release="$PWD/.build/release-$commit"
if [[ ! -d "$release" ]]; then
    rm -rf "$release.new"
    mkdir -p "$release.new"
    git archive "$commit" | tar --extract --directory "$release.new"
    mv "$release.new" "$release"
fi
if [[ -z "${RELEASED_PROGRAM:-}" ]]; then
    "$release/scripts/build.sh" --product holdfast
    RELEASED_PROGRAM="$release/.build/debug/holdfast"
fi
export RELEASED_PROGRAM RELEASED_PACKAGE="$release/clients/python/src"
exec scripts/python-tests.sh "$PWD/Tests/Project/Upgrade/test_upgrade.py" "$@"
