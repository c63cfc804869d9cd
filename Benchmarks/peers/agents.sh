#!/usr/bin/env bash
# Durable agents beside LangGraph, DBOS and Temporal's development server, for `make bench SUBJECT=agents`:
#   agents.sh setup
#   agents.sh HOLDFAST [--steps N] [--rounds N] [--json FILE]
set -euo pipefail
here="$(cd "$(dirname "$0")" && pwd)"
build="$here/../../.build"
"$here/../../scripts/setup.sh" peers
"$here/../../scripts/python-packages.sh" "$build/peers-agents" \
    langgraph==1.3.4 langgraph-checkpoint-sqlite==3.1.2 dbos==3.8.0 temporalio==1.38.0
export PATH="$build/peers-temporal/bin:$PATH"
if ! command -v temporal >/dev/null && command -v micromamba >/dev/null; then
    micromamba create --yes --quiet --prefix "$build/peers-temporal" --channel conda-forge temporalio-cli=1.7.0 >&2
fi
[[ "${1:-}" != setup ]] || exit 0
export LANGSMITH_TRACING=false LANGCHAIN_TRACING_V2=false OTEL_SDK_DISABLED=true
export PYTHONPATH="$here/../servers:$here/../report"
export PYTHONPYCACHEPREFIX="$build/pycache" PYTHONDONTWRITEBYTECODE=
exec "$build/peers-agents/bin/python" "$here/agents/compare.py" "$@"
