#!/usr/bin/env bash
# Checks the types of the Python package, and runs its tests with the debug build or with HOLDFAST_PROGRAM.
# --core runs the part of `make test`, --alone those that race real time, --slow the rest, and --types no test.
# Other arguments go to pytest: scripts/python-tests.sh -k lock
set -euo pipefail
cd "$(dirname "$0")/.."
scripts/venv.sh python
python="$PWD/.build/python-venv/bin/python"
[[ "${1:-}" == --types ]] || HOLDFAST_PROGRAM="${HOLDFAST_PROGRAM:-$(scripts/swift-build.sh --show-bin-path)/holdfast}"
export HOLDFAST_PROGRAM PYTHONPATH="$PWD/clients/python/src"
export PYTHONPYCACHEPREFIX="$PWD/.build/pycache" PYTHONDONTWRITEBYTECODE=
cd clients/python
# Here, and not in lint.sh, because only this environment has the frameworks and their types.
[[ "${1:---types}" != --types ]] || "$python" -m mypy --no-error-summary
# In a battery, a test that hangs ends the run with the stacks of all threads.
bounded=(-o faulthandler_timeout=600 -o faulthandler_exit_on_timeout=true)
case "${1:-}" in
    --types) exit ;;
    --core) set -- "${bounded[@]}" -m "not slow and not alone" "${@:2}" ;;
    --alone) set -- "${bounded[@]}" -m alone tests/test_*.py "${@:2}" ;;
    --slow) set -- "${bounded[@]}" -m "slow and not alone" "${@:2}" ;;
esac
exec "$python" -m pytest --quiet "$@"
