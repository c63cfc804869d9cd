#!/usr/bin/env bash
# The Python package beside RQ and aioredlock, for `make bench SUBJECT=python`:
#   python.sh setup
#   python.sh HOLDFAST [--seconds S] [--rounds N] [--json FILE] [WORK …]
set -euo pipefail
here="$(cd "$(dirname "$0")" && pwd)"
build="$here/../../.build"
"$here/run.sh" setup
"$here/../../scripts/python-packages.sh" "$build/peers-python" rq==3.1.0 redis==8.1.0
[[ "${1:-}" != setup ]] || exit 0
HOLDFAST_PROGRAM="$(realpath "$1")"
export HOLDFAST_PROGRAM PYTHONPATH="$here/../../clients/python/src:$here/python:$here/../servers"
export PYTHONPYCACHEPREFIX="$build/pycache" PYTHONDONTWRITEBYTECODE=
exec "$build/peers-python/bin/python" "$here/python/compare_python.py" "${@:2}"
