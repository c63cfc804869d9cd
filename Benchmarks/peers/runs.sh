#!/usr/bin/env bash
# Steps and whole runs from Python beside DBOS, all with their default settings, for `make bench SUBJECT=runs`:
#   runs.sh HOLDFAST [--seconds S] [--rounds N] [--delay 1ms] [--one-server] [--json FILE]
set -euo pipefail
here="$(cd "$(dirname "$0")" && pwd)"
exec "$here/beside-dbos.sh" "$here/runs/compare_runs.py" "$@"
