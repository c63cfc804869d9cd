#!/usr/bin/env bash
# Runs a benchmark in Python with our package, DBOS and LangGraph: beside-dbos.sh SCRIPT [ARGUMENT …]
set -euo pipefail
here="$(cd "$(dirname "$0")" && pwd)"
build="$here/../../.build"
"$here/../../scripts/python-packages.sh" "$build/peers-agents" \
    langgraph==1.3.4 langgraph-checkpoint-sqlite==3.1.2 dbos==3.8.0
export PYTHONPATH="$here/../../clients/python/src:$here/../servers:$here/../report"
export PYTHONPYCACHEPREFIX="$build/pycache" PYTHONDONTWRITEBYTECODE=
exec "$build/peers-agents/bin/python" "$@"
