#!/usr/bin/env bash
# Builds and runs the tests. The last line says how many ran; the exit status is that of the tests.
#
#   scripts/test.sh                      the models and all tests but the slow ones (`make test`)
#   scripts/test.sh --usual NAME...      the same with only the suites whose names contain a NAME
#   scripts/test.sh --short              the slow suites that CI runs (`make test-slow-short`)
#   scripts/test.sh --slow [NAME...]     the slow suites, or those whose names contain a NAME (`make test-slow`)
#   scripts/test.sh --filter TidyTests   the tests that these arguments choose, as for `swift test`
#   scripts/test.sh --suite NAME [...]   one suite, for which only the modules that it needs are built (`make test-core`)
set -euo pipefail
if [[ "${1:-}" == --help || "${1:-}" == -h ]]; then exec sed -n '2,/^set /s/^# \{0,1\}//p' "$0"; fi
cd "$(dirname "$0")/.."
# Tests start Python hundreds of times. It compiles each module once, and keeps the result out of the sources.
export PYTHONPYCACHEPREFIX="$PWD/.build/pycache" PYTHONDONTWRITEBYTECODE=
# Plain `swift test` skips the slow suites. This script chooses them by their names.
export HOLDFAST_SLOW_TESTS=1
tests="$(scripts/swift-build.sh --show-bin-path)/holdfastPackageTests.xctest"

case "${1:-}" in
    "" | --usual)
        make --no-print-directory --jobs=3 test-programs test-packages test-python-packages
        # A suite whose tests are all left out by name would still start the servers of its traits.
        unset HOLDFAST_SLOW_TESTS
        exec python3 -m scripts.suites usual "$tests" "${@:2}"
        ;;
    --short)
        make --no-print-directory --jobs=2 test-programs test-python-packages
        exec python3 -m scripts.suites short "$tests" "${@:2}"
        ;;
    --slow)
        make --no-print-directory --jobs=3 test-programs test-slow-packages test-python-packages
        exec python3 -m scripts.suites slow "$tests" "${@:2}"
        ;;
    --suite)
        if [[ "${2:-}" != *Tests ]] || ! compgen -G "Tests/*/$2" >/dev/null; then
            echo "test.sh: there is no suite '${2:-}': 'ls -d Tests/*/*Tests' lists them" >&2
            exit 2
        fi
        HOLDFAST_SUITE="$2" scripts/build.sh --product holdfastPackageTests
        shift 2
        ;;
    *) scripts/build.sh --build-tests ;;
esac

output="$(mktemp)"
trap 'rm -f "$output"' EXIT
status=0
# The program is called by itself, because only one `swift test` at a time may use a build directory.
python3 scripts/suites/reaper.py $$ "$tests" --testing-library swift-testing --no-parallel "$@" </dev/null 2>&1 |
    tee "$output" || status=$?
python3 -m scripts.suites summary "$output" "$status"
