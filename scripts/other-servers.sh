#!/usr/bin/env bash
# Tests everything that talks to Redis with servers of other versions than the installed one.
#
#   scripts/other-servers.sh                     a short battery, a part of `make test-slow`
#   scripts/other-servers.sh all                 every test of the modules that use Redis (`make test-servers`)
#   scripts/other-servers.sh short|all PROGRAM…  the same with these server programs
#
# The servers come from conda-forge, by micromamba, and stay in .build/servers. Without micromamba there are none, and
# this is said. `scripts/build.sh --build-tests` must have run before.
set -euo pipefail
cd "$(dirname "$0")/.."
battery="${1:-short}"
shift || true
servers=.build/servers
export HOLDFAST_SLOW_TESTS=1

# Suites whose scripts use each command of Redis that we need, and those that read what versions tell differently.
short='^(HoldfastRedisTests\.ServerTests|HoldfastResourcesTests\.(RedisResourceTests|LedgerTests)'
short+='|HoldfastLocksTests\.(LockNodeTests|ForgetIdleTests|SharedLockTests|SemaphoreTests|HeldLocksTests)'
short+='|HoldfastLocksTests\.NextTokenTests'
short+='|HoldfastJobsTests\.(ScriptTests|CompletionTests|TakeTests|LimitTests|UniqueTests|GroupTests|QueueTests)'
short+='|HoldfastCommandsTests\.ShellUseTests/theDocumentedRightsAreEnough\(\)'
short+='|HoldfastAgentsTests\.RunStoreTests|HoldfastChaosTests\.InjectorTests/aCutTakesTheNewestWritesOfANode\(\))/'
# Most tests wait for servers, so two versions at a time take little longer than one. The short battery runs beside other
# tests, and leaves the processors to them.
case "$battery" in
    short) filter="$short" together=1 ;;
    all) filter='^Holdfast(Redis|RedisTLS|Locks|Resources|Jobs|Agents)Tests\.' together=2 ;;
    *)
        echo "other-servers.sh: short or all, not $battery" >&2
        exit 2
        ;;
esac

programs=("$@")
if (($# == 0)); then
    if ! command -v micromamba >/dev/null; then
        echo "other-servers.sh: skipped, because there is no micromamba to install other servers with" >&2
        exit 0
    fi
    # The oldest version that jobs work with, and the newest minor version of each later one.
    # The short battery leaves out the 7, which Debian's own server has.
    packages=(redis-server=6.2 redis-server=8 valkey-server=9)
    [[ "$battery" == short ]] || packages+=(redis-server=7.4)
    for package in "${packages[@]}"; do
        place="$servers/$package"
        program="$place/bin/${package%%=*}"
        if [[ ! -x "$program" ]]; then
            rm -rf "$place"
            if ! micromamba create --yes --quiet --no-rc --prefix "$place" --channel conda-forge "$package" >&2; then
                echo "other-servers.sh: $package is left out, because it cannot be installed" >&2
                continue
            fi
        fi
        programs+=("$program")
    done
fi

tests="$(scripts/swift-build.sh --show-bin-path)/holdfastPackageTests.xctest"
output="$(mktemp -d)"
trap 'rm -rf "$output"' EXIT

judge() { # server program: prints one line, and after a failure what went wrong
    local program version log status=0
    program="$(realpath "$1")"
    version="$("$program" --version | sed -E 's/^([A-Za-z]+) server v=([0-9.]+).*/\1 \2/')"
    log="$output/${version// /-}"
    HOLDFAST_REDIS_SERVER="$program" "$tests" --testing-library swift-testing --no-parallel --filter "$filter" \
        >"$log" 2>&1 || status=$?
    echo "$version: $(grep -E 'Test run with [1-9][0-9]* test' "$log" | tail -n 1 | sed 's/^[^T]*//' ||
        echo "the tests ended with status $status, without a summary")"
    if ((status != 0)) || ! grep -qE 'Test run with [1-9][0-9]* test' "$log"; then
        grep -A 6 ' recorded an issue ' "$log" || tail -n 20 "$log"
        return 1
    fi
}

status=0 running=()
for program in "${programs[@]}"; do
    judge "$program" &
    running+=($!)
    if ((${#running[@]} == together)); then
        wait "${running[0]}" || status=1
        running=("${running[@]:1}")
    fi
done
for process in "${running[@]}"; do wait "$process" || status=1; done
exit "$status"
