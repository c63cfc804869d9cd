#!/usr/bin/env bash
# The memory that the archive saves, and the time that it costs, for `make bench-archive`:
#   run.sh HOLDFAST [--runs N] [--json FILE]
set -euo pipefail
here="$(cd "$(dirname "$0")" && pwd)"
build="$here/../../.build"
"$here/../../scripts/python-packages.sh" "$build/peers-agents" \
    langgraph==1.3.4 langgraph-checkpoint-sqlite==3.1.2 dbos==3.8.0
export PYTHONPATH="$here/../../clients/python/src:$here/../servers:$here/../report"
export PYTHONPYCACHEPREFIX="$build/pycache" PYTHONDONTWRITEBYTECODE=
exec "$build/peers-agents/bin/python" "$here/measure_archive.py" "$@"
