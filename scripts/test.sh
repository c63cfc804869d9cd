#!/usr/bin/env bash
# Builds and runs the tests. The last line says how many ran; the exit status is that of the tests.
#
#   scripts/test.sh                      the model and all tests but the slow ones (`make test`)
#   scripts/test.sh --slow [NAME...]     the slow suites, or those whose names contain a NAME (`make test-slow`)
#   scripts/test.sh --filter TidyTests   the tests that these arguments choose, as for `swift test`
#   scripts/test.sh --suite NAME [...]   one suite, for which only the modules that it needs are built (`make test-core`)
set -euo pipefail
cd "$(dirname "$0")/.."
swift="${SWIFT:-swift}"
# Tests start Python hundreds of times. It compiles each module once, and keeps the result out of the sources.
export PYTHONPYCACHEPREFIX="$PWD/.build/pycache" PYTHONDONTWRITEBYTECODE=
# Plain `swift test` skips the slow suites. This script chooses them by their names.
export HOLDFAST_SLOW_TESTS=1
tests="$("$swift" build --show-bin-path)/holdfastPackageTests.xctest"

case "${1:-}" in
    "")
        battery=usual
        make --no-print-directory --jobs=3 test-programs test-packages test-model test-python-packages
        ;;
    --slow)
        make --no-print-directory --jobs=3 test-programs test-slow-packages test-python-packages
        exec python3 -m scripts.suites slow "$tests" "${@:2}"
        ;;
    --suite)
        battery=chosen
        if [[ "${2:-}" != *Tests ]] || ! compgen -G "Tests/*/$2" >/dev/null; then
            echo "test.sh: there is no suite '${2:-}': 'ls -d Tests/*/*Tests' lists them" >&2
            exit 2
        fi
        HOLDFAST_SUITE="$2" scripts/build.sh --product holdfastPackageTests
        shift 2
        ;;
    *)
        battery=chosen
        scripts/build.sh --build-tests
        ;;
esac

output="$(mktemp -d)"
jobs=()
trap 'for job in "${jobs[@]}"; do kill -- "-$job" 2>/dev/null || true; done; rm -rf "$output"' EXIT

# Runs tests one after the other: they start servers and workers by the dozen, and starving each other is not what they
# test. The program is called by itself, as `swift test` would, of which only one at a time may use a build directory.
lane() {
    local name="$1" status=0 began=$SECONDS
    shift
    "$tests" --testing-library swift-testing --no-parallel "$@" 2>&1 | tee "$output/lane-$name" || status=$?
    echo "The lane $name took $((SECONDS - began)) s." >>"$output/times"
    return "$status"
}

# Starts a command as a job of its own: what a shell without job control sends to the background ignores interrupts for
# ever, and so would the programs that tests interrupt.
start() {
    set -m
    "$@" &
    set +m
    jobs+=($!)
}

finish() {
    for job in "${jobs[@]}"; do wait "$job" || status=$?; done
    jobs=()
}

# Most tests wait for servers, leases and timers, so several lanes at a time need little longer than one. The last lane
# runs what no other lane takes, so that no test is forgotten.
lanes=('Holdfast(Commands|Chaos|AgentFiles|HTTP|MCP|Resources)Tests|TidyTests'
    'Holdfast(Locks|Documents|Redis)Tests|ReleasedTests')

status=0
case "$battery" in
    usual)
        python3 -m scripts.suites filters "$tests" >"$output/filters"
        { read -r alone && read -r tagged; } <"$output/filters"
        start lane alone --filter "$alone"
        finish
        others=()
        for modules in "${lanes[@]}"; do
            start lane "${#jobs[@]}" --filter "^($modules)\." --skip "$tagged"
            others+=(--skip "^($modules)\.")
        done
        start lane "${#jobs[@]}" "${others[@]}" --skip "$tagged"
        start scripts/python-tests.sh --core >"$output/python" 2>&1
        ;;
    chosen) lane 0 "$@" || status=$? ;;
esac
finish
[[ "$battery" == chosen ]] || cat "$output/python" "$output/times"

# What failed, once more: where it happened is thousands of lines above.
awk '
    / recorded an issue /   { lines = 12; if (!found++) print "\nFailures:" }
    / recorded an issue / || lines > 0 && !/(Test|Suite) .*(started|passed|failed)/ { print; lines--; next }
    { lines = 0 }' "$output"/lane-*

# "Test run with 12 tests in 3 suites passed after 4.5 seconds": one line of all lanes' numbers.
awk -v status="$status" '
    match($0, /Test run with [0-9]+ tests?( in [0-9]+ suites?)? (passed|failed) after [0-9.]+ seconds.*/) {
        split(substr($0, RSTART, RLENGTH), words, " ")
        for (i in words) {
            if (words[i] ~ /^tests?$/) tests += words[i - 1]
            if (words[i] ~ /^suites?$/) suites += words[i - 1]
            if (words[i] == "after" && words[i + 1] + 0 > seconds) seconds = words[i + 1] + 0
            if (words[i] ~ /^issues?\.?$/) issues += words[i - 1]
        }
        lanes++
    }
    END {
        print ""
        if (lanes < ARGC - 1) {
            print "make test: a test process died before its summary (status " status ")." > "/dev/stderr"
            exit status == 0 ? 1 : status
        }
        if (tests == 0) {
            print "make test: no test matched." > "/dev/stderr"
            exit 1
        }
        printf "Test run with %d tests in %d suites %s after %.3f seconds", tests, suites,
            status == 0 ? "passed" : "failed", seconds
        print issues ? " with " issues " issues." : "."
        exit status
    }' "$output"/lane-*
