#!/usr/bin/env bash
# Runs the suite of the Python frameworks with the oldest and the newest versions that clients/python/pyproject.toml
# allows, and with each version of the OpenAI Agents SDK between them, whose private parts change with each one.
# It uses the debug build, or HOLDFAST_PROGRAM. Arguments replace the suite: tests/frameworks/test_langgraph.py
#
# --short kills each feature once, with the oldest versions and those that are newer than the other tests have. It is a
# part of `make test-slow`.
set -euo pipefail
cd "$(dirname "$0")/.."
directory="$PWD/.build/frameworks"
HOLDFAST_PROGRAM="${HOLDFAST_PROGRAM:-$(scripts/swift-build.sh --show-bin-path)/holdfast}"
export HOLDFAST_PROGRAM PYTHONPATH="$PWD/clients/python/src"
export PYTHONPYCACHEPREFIX="$PWD/.build/pycache" PYTHONDONTWRITEBYTECODE=''
tests="$PWD/clients/python/tests/frameworks"
# The words in the names of the chosen cells, further packages, and the versions that other tests cover.
if [[ "${1:-}" == --short ]]; then
    cells='kill_in_a_call' further=() covered="$(<"$tests/requirements.txt")"
    set -- "$tests/suite/test_table.py"
else
    cells='test' further=(llama-index-core llama-index-llms-openai 'langgraph-'{cli,api}'[inmem]') covered=''
    export HOLDFAST_ALL_CELLS=1
fi
(($# > 0)) || set -- "$tests"/{suite,grid} "$tests"/test_{openai,pydantic,langgraph,other,provider,web,known_hooks}*.py

# The packages, and the words in the names of their tests.
declare -A drivers=([langgraph]=langgraph [openai-agents]=openai [pydantic-ai-slim]=pydantic)
frameworks="($(IFS='|' && echo "${!drivers[*]}"))"

# Prints NAME==VERSION for each framework.
versions() {
    grep -oE "\"${frameworks}[<>=][^\"]*" clients/python/pyproject.toml | tr -d '"' |
        scripts/uv.sh pip compile - --python python3 --resolution "$1" | grep -E "^$frameworks=="
}

# Makes the environment $1 with the versions $2. The tests' other packages are the newest that fit those.
install() {
    scripts/uv.sh venv --allow-existing --python python3 "$directory/$1"
    {
        printf '%s\n' "$2" "${further[@]}"
        sed -E '/^#/d; s/==.*//' clients/python/tests/requirements.txt clients/python/tests/frameworks/requirements.txt
    } | scripts/uv.sh pip install --exact --upgrade --python "$directory/$1/bin/python" --requirement -
}

oldest="$(versions lowest-direct)"
newest="$(versions highest)"
newer=()
for package in "${!drivers[@]}"; do
    version="$(grep "^$package==" <<<"$newest")"
    if grep -qxF "$version" <<<"$oldest"; then
        echo "$version is both the oldest and the newest version, so it is tested once."
    elif grep -qxF "$version" <<<"$covered"; then
        echo "$version is the newest version, and the other tests use it."
    else
        newer+=("$package")
    fi
done

# Prints pytest's expression for the tests of the given packages.
selection() {
    local words=''
    for package; do words+=" or ${drivers[$package]}"; done
    echo "(${words# or }) and ($cells)"
}

status=0
test_with() {
    echo "The $1 versions: ${2//$'\n'/, }"
    install "$1" "$2"
    (cd clients/python && "$directory/$1/bin/python" -m pytest --quiet "${@:3}") || status=1
}
test_with oldest "$oldest" -k "$cells" "$@"
if ((${#newer[@]} > 0)); then
    test_with newest "$newest" -k "$(selection "${newer[@]}")" "$@"
fi
# The short form leaves out the versions between.
[[ -z "$covered" ]] || exit "$status"
minor() { sed -nE 's/^openai-agents==0\.([0-9]+).*/\1/p' <<<"$1"; }
published="$("$directory/oldest/bin/python" -m pip index versions openai-agents)"
for ((between = $(minor "$oldest") + 1; between < $(minor "$newest"); between++)); do
    version="openai-agents==0.$between.*"
    if grep -qE "[ ,]0\.$between\." <<<"$published"; then
        test_with between "$version" -k "$(selection openai-agents)" "$@"
    else
        echo "$version is left out, because the index does not have it."
    fi
done
exit "$status"
