#!/usr/bin/env bash
# Starts the chat example from this repository. The first call builds the program and installs the Python packages.
# Arguments go to demo.py: Examples/chat/run.sh --port 8001
set -euo pipefail
cd "$(dirname "$0")/../.."
if [[ -z "${HOLDFAST_PROGRAM:-}" ]]; then
    make build
    export HOLDFAST_PROGRAM="$PWD/.build/debug/holdfast"
fi
mapfile -t packages <Examples/chat/requirements.txt
scripts/python-packages.sh .build/chat-venv "${packages[@]}"
PYTHONPATH="$PWD/clients/python/src" exec .build/chat-venv/bin/python Examples/chat/demo.py "$@"
