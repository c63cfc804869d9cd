#!/usr/bin/env bash
# Runs the suite of the Python frameworks with the oldest and the newest versions that clients/python/pyproject.toml
# allows. It uses the debug build, or HOLDFAST_PROGRAM. Arguments replace the suite: tests/frameworks/test_langgraph.py
set -euo pipefail
cd "$(dirname "$0")/.."
directory="$PWD/.build/frameworks"
HOLDFAST_PROGRAM="${HOLDFAST_PROGRAM:-$("${SWIFT:-swift}" build --show-bin-path)/holdfast}"
export HOLDFAST_PROGRAM PYTHONPATH="$PWD/clients/python/src"
export PYTHONPYCACHEPREFIX="$PWD/.build/pycache" PYTHONDONTWRITEBYTECODE='' HOLDFAST_ALL_CELLS=1
(($# > 0)) || set -- tests/frameworks/suite tests/frameworks/grid

# The packages, and the names that their drivers have in the suite.
declare -A drivers=([langgraph]=langgraph [openai-agents]=openai_agents [pydantic-ai-slim]=pydantic_ai)
frameworks="($(IFS='|' && echo "${!drivers[*]}"))"

# Unlike pip, uv can look for the oldest versions.
scripts/python-packages.sh "$directory/uv" 'uv>=0.5'
uv() { "$directory/uv/bin/uv" --quiet --native-tls "$@"; }

# Prints NAME==VERSION for each framework.
versions() {
    grep -oE "\"${frameworks}[<>=][^\"]*" clients/python/pyproject.toml | tr -d '"' |
        uv pip compile - --python python3 --resolution "$1" | grep -E "^$frameworks=="
}

# Makes the environment $1 with the versions $2. The tests' other packages are the newest that fit those.
install() {
    uv venv --allow-existing --python python3 "$directory/$1"
    {
        echo "$2"
        sed -E '/^#/d; s/==.*//' clients/python/tests/requirements.txt clients/python/tests/frameworks/requirements.txt
    } | uv pip install --exact --upgrade --python "$directory/$1/bin/python" --requirement -
}

oldest="$(versions lowest-direct)"
newest="$(versions highest)"
newer=()
for package in "${!drivers[@]}"; do
    version="$(grep "^$package==" <<<"$oldest")"
    if grep -qxF "$version" <<<"$newest"; then
        echo "$version is both the oldest and the newest version, so it is tested once."
    else
        newer+=("${drivers[$package]}")
    fi
done

status=0
test_with() {
    echo "The $1 versions: ${2//$'\n'/, }"
    install "$1" "$2"
    (cd clients/python && "$directory/$1/bin/python" -m pytest --quiet "${@:3}") || status=1
}
test_with oldest "$oldest" "$@"
if ((${#newer[@]} > 0)); then
    selection="$(printf ' or %s' "${newer[@]}")"
    test_with newest "$newest" -k "${selection# or }" "$@"
fi
exit "$status"
