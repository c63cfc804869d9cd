#!/usr/bin/env bash
# Loads from Python at their usual size and at ten times that, beside DBOS, for `make bench SUBJECT=growth`:
#   growth.sh HOLDFAST [--only LOAD …] [--json FILE]
set -euo pipefail
here="$(cd "$(dirname "$0")" && pwd)"
exec "$here/beside-dbos.sh" "$here/runs/compare_growth.py" "$@"
