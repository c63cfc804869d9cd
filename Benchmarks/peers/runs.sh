#!/usr/bin/env bash
# Steps and whole runs from Python beside DBOS, all with their default settings, for `make bench-runs`:
#   runs.sh HOLDFAST [--seconds S] [--rounds N] [--delay 1ms] [--one-server] [--json FILE]
set -euo pipefail
here="$(cd "$(dirname "$0")" && pwd)"
build="$here/../../.build"
"$here/../../scripts/python-packages.sh" "$build/peers-agents" \
    langgraph==1.3.4 langgraph-checkpoint-sqlite==3.1.2 dbos==3.8.0
export PYTHONPATH="$here/../../clients/python/src:$here/../servers:$here/../report"
export PYTHONPYCACHEPREFIX="$build/pycache" PYTHONDONTWRITEBYTECODE=
exec "$build/peers-agents/bin/python" "$here/runs/compare_runs.py" "$@"
