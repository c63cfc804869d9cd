#!/usr/bin/env bash
# The delays that the user of a chat sees, for `make bench SUBJECT=serving`:
#   run.sh HOLDFAST [--seconds S] [--conversations N] [--only start|tokens|stop|kill …] [--json FILE]
set -euo pipefail
here="$(cd "$(dirname "$0")" && pwd)"
export PYTHONPATH="$here/../../clients/python/src:$here/../servers:$here/../report"
export PYTHONPYCACHEPREFIX="$here/../../.build/pycache" PYTHONDONTWRITEBYTECODE=
exec python3 "$here/measure_serving.py" "$@"
