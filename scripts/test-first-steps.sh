#!/usr/bin/env bash
# Follows a new user's first steps on the newest Python: the README's `pip install .`, its examples, and the first
# example of each framework. The install reuses the build of `make test`. Arguments go to pytest.
#
# --short leaves out the README's commands that break servers, which take minutes.
set -euo pipefail
cd "$(dirname "$0")/.."
left_out=short
if [[ "${1:-}" == --short ]]; then
    left_out=whole
    shift
fi
environment="$PWD/.build/first-steps"
python="$PWD/.build/newest-python/bin/python"
export PYTHONPYCACHEPREFIX="$PWD/.build/pycache" PYTHONDONTWRITEBYTECODE=''
unset PYTHONPATH HOLDFAST_PROGRAM

if ! command -v micromamba >/dev/null; then
    echo "test-first-steps: there is no micromamba to fetch the newest Python with, so this uses python3" >&2
    python=python3
elif [[ ! -x "$python" ]]; then
    micromamba create --yes --quiet --no-pyc --prefix "${python%/bin/python}" --override-channels \
        --channel conda-forge python=3
fi
"$python" --version
"$python" -m venv --clear "$environment"
export PATH="$environment/bin:$PATH"

# The versions are those of the other tests, so that a new release of a framework does not fail this commit.
grep -hE '^(lang|openai|pydantic-ai|pottery|pytest|redis)' clients/python/tests/{,frameworks/}requirements.txt \
    >"$environment/versions.txt"
read -ra words < <(grep '^pip install \. ' README.md)
"${words[@]}" pydantic-ai-slim openai-agents --quiet --no-compile --constraint "$environment/versions.txt"

pytest --quiet -p no:cacheprovider Tests/Project/FirstSteps -k "not [$left_out]" "$@"
cd clients/python
HOLDFAST_PROGRAM="$environment/bin/holdfast" pytest --quiet tests/test_annotations.py \
    tests/frameworks/test_{tool_hints,framework_docs}.py \
    -k 'annotations or tool_hints or three_lines or first_crash' "$@"
