#!/usr/bin/env bash
# Runs the core tests of the Python package on the oldest Python that it allows, and on the newest of conda-forge.
# It needs micromamba, and uses the debug build or HOLDFAST_PROGRAM.
# PYTHONS='3.13 3.14' chooses other versions, and arguments go to pytest.
set -euo pipefail
cd "$(dirname "$0")/.."
if ! hash micromamba; then
    echo "test-pythons: install micromamba, which fetches the versions of Python" >&2
    exit 1
fi
HOLDFAST_PROGRAM="${HOLDFAST_PROGRAM:-$(scripts/swift-build.sh --show-bin-path)/holdfast}"
export HOLDFAST_PROGRAM PYTHONPATH="$PWD/clients/python/src"
export PYTHONPYCACHEPREFIX="$PWD/.build/pycache" PYTHONDONTWRITEBYTECODE=''
oldest="$(sed -n 's/^requires-python = ">=\(.*\)"/\1/p' clients/python/pyproject.toml)"
# The pinned versions need not exist for each Python.
mapfile -t packages < <(sed -E '/^#/d; s/==.*//' clients/python/tests/requirements.txt)
# Their tests are all slow, and import packages that these environments lack.
subfolders=("$PWD"/clients/python/tests/*/)

status=0
for version in ${PYTHONS:-$oldest 3}; do
    environment="$PWD/.build/pythons/$version"
    rm -rf "$environment"
    micromamba create --yes --quiet --no-pyc --prefix "$environment" --override-channels --channel conda-forge \
        "python=$version" pip
    python="$environment/bin/python"
    "$python" --version
    "$python" -m pip --quiet install --no-compile --root-user-action ignore "${packages[@]}"
    (cd clients/python && "$python" -m pytest --quiet -m 'not slow' "${subfolders[@]/#/--ignore=}" "$@") || status=1
done
exit "$status"
