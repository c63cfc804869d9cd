#!/usr/bin/env bash
# The Python package beside RQ, DBOS and aioredlock, for `make bench-python`:
#   python.sh setup
#   python.sh HOLDFAST [--seconds S] [--steps N] [--rounds N] [--json FILE] [WORK …]
set -euo pipefail
here="$(cd "$(dirname "$0")" && pwd)"
build="$here/../../.build"
"$here/run.sh" setup
"$here/../../scripts/python-packages.sh" "$build/peers-agents" \
    langgraph==1.3.4 langgraph-checkpoint-sqlite==3.1.2 dbos==3.8.0
"$here/../../scripts/python-packages.sh" "$build/peers-python" rq==3.1.0 redis==8.1.0
[[ "${1:-}" != setup ]] || exit 0
HOLDFAST_PROGRAM="$(realpath "$1")"
export HOLDFAST_PROGRAM PYTHONPATH="$here/../../clients/python/src:$here/python"
export PYTHONPYCACHEPREFIX="$build/pycache" PYTHONDONTWRITEBYTECODE=
exec "$build/peers-python/bin/python" "$here/python/compare_python.py" "${@:2}"
