#!/usr/bin/env bash
# What the commit barrier and the witness cost, beside DBOS on PostgreSQL: store.sh HOLDFAST [--steps N] [--rounds N]
# It needs PostgreSQL's initdb, in PATH or from Debian's package postgresql.
set -euo pipefail
here="$(cd "$(dirname "$0")" && pwd)"
environment="$here/../../.build/peers-agents"
"$here/../../scripts/python-packages.sh" "$environment" \
    langgraph==1.3.4 langgraph-checkpoint-sqlite==3.1.2 dbos==3.8.0
for programs in /usr/lib/postgresql/*/bin; do PATH="$PATH:$programs"; done
export PYTHONPATH="$here/../servers:$here/../report" PYTHONPYCACHEPREFIX="$here/../../.build/pycache"
exec "$environment/bin/python" "$here/agents/compare_replicated.py" "$@"
