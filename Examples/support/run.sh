#!/usr/bin/env bash
# Starts the support shop from this repository. The first call builds the program and installs the Python packages.
# Arguments go to demo.py: Examples/support/run.sh --port 8001
set -euo pipefail
cd "$(dirname "$0")/../.."
if [[ -z "${HOLDFAST_PROGRAM:-}" ]]; then
    make build
    export HOLDFAST_PROGRAM="$PWD/.build/debug/holdfast"
fi
mapfile -t packages <Examples/support/requirements.txt
scripts/python-packages.sh .build/support-venv "${packages[@]}"
PYTHONPATH="$PWD/clients/python/src" exec .build/support-venv/bin/python Examples/support/demo.py "$@"
