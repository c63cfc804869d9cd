#!/usr/bin/env bash
# Measures and rewrites the charts and tables of docs/evidence/benchmarks.md, for `make bench SUBJECT=report`.
# PROGRAMS is the folder of the optimised holdfast. Locks and jobs also need holdfast-bench there.
#   report.sh setup      only installs the peers
#   report.sh PROGRAMS [--seconds S] [--rounds N] [--steps N] [--only SUBJECT …] [--docs FOLDER]
set -euo pipefail
here="$(cd "$(dirname "$0")" && pwd)"
if [[ "${1:-}" == setup ]]; then
    for peers in run jobs services agents python; do "$here/peers/$peers.sh" setup; done
    exit 0
fi
# Python must keep what it has compiled, or every start of a peer takes seconds longer.
export PYTHONPYCACHEPREFIX="$here/../.build/pycache" PYTHONDONTWRITEBYTECODE=
exec python3 "$here/report/measure_all.py" "$@"
