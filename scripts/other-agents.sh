#!/usr/bin/env bash
# Tests small agents on other frameworks and on Holdfast, with `holdfast verify agent`. Prints three tables;
# docs/evidence/systems-compared.md explains them. It needs PostgreSQL, and Temporal's command line or
# micromamba to install it.
#
#   scripts/other-agents.sh [crashes|races] [SYSTEM …]
set -euo pipefail
cd "$(dirname "$0")/.."
holdfast="${HOLDFAST:-$(scripts/swift-build.sh --show-bin-path)/holdfast}"
work="${HOLDFAST_OTHER_AGENTS:-$PWD/.build/other-agents}"

scripts/python-packages.sh "$work/python" openai-agents==0.28.0 openai==3.76.1 langgraph==1.3.4 langchain==1.7.1 \
    langchain-openai==1.8.11 langgraph-checkpoint-postgres==3.2.0 'psycopg[binary]==3.3.11' dbos==3.8.0 \
    temporalio==1.38.0 pydantic-ai-slim==2.82.0

export PATH="$work/temporal/bin:$PATH"
if [[ "$*" =~ ^(crashes|races)?$ || " $* " == *" temporal "* ]] && ! command -v temporal >/dev/null; then
    if ! command -v micromamba >/dev/null; then
        echo "Install Temporal's command line (https://docs.temporal.io/cli) or micromamba, or name other systems" >&2
        exit 69
    fi
    micromamba create --yes --quiet --prefix "$work/temporal" --channel conda-forge temporalio-cli=1.7.0
fi

# Python must keep what it has compiled, because each process imports some more. No framework may send traces.
unset PYTHONDONTWRITEBYTECODE
export LANGSMITH_TRACING=false LANGCHAIN_TRACING_V2=false OPENAI_AGENTS_DISABLE_TRACING=1 OTEL_SDK_DISABLED=true
export TEMPORAL_VERSION_CHECK_DISABLED=1 PYTHONPYCACHEPREFIX="$work/bytecode"
export PYTHONPATH="$PWD/clients/python/src:$PWD/Benchmarks/servers"
[[ $# != 0 ]] || rm -rf "$work/reports"
exec "$work/python/bin/python" Benchmarks/other-agents/compare.py "$holdfast" "$work/reports" "$@"
