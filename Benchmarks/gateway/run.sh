#!/usr/bin/env bash
# The gateway beside the Swift API and a bare HTTP route, for `make bench SUBJECT=gateway`:
# run.sh PROGRAMS [--seconds N] [--streams N] [--only run|job|lock|streams …]
set -euo pipefail
if ! command -v wrk >/dev/null; then
    echo "this needs wrk: sudo apt-get install -y wrk" >&2
    exit 1
fi
here="$(dirname "$0")"
PYTHONPATH="$here/../servers:$here/../report" exec python3 -B "$here/compare.py" "$@"
