#!/usr/bin/env bash
# Runs a battery of chaos scenarios with the program that is built. The exit status is that of `holdfast chaos run`.
# Arguments: smoke, maintenance, full or long; what follows is passed on. Reports go to .holdfast/chaos-report.
# The smoke battery is a part of CI. HOLDFAST_PROGRAM names another program.
set -euo pipefail
cd "$(dirname "$0")/.."
holdfast="${HOLDFAST_PROGRAM:-$(scripts/swift-build.sh --show-bin-path)/holdfast}"
battery="${1:-smoke}"
shift || true
report=.holdfast/chaos-report
rm -rf "$report"

# Runs a command in a network of its own, where the kernel can be told to drop packets and nobody else has any. Without
# the right to make one, the faults that need it are skipped with that reason.
alone() {
    if command -v nft >/dev/null && unshare --net ip link set lo up 2>/dev/null; then
        unshare --net -- sh -c 'ip link set lo up && exec "$@"' sh "$@"
    else
        "$@"
    fi
}

# Runs a command, and ends it if the battery has taken ten minutes.
bounded() {
    local status=0
    timeout --foreground --kill-after=30 $((SECONDS < 600 ? 600 - SECONDS : 1)) "$@" || status=$?
    if ((status == 124 || status == 137)); then
        echo "chaos.sh: the battery had not ended after 600 s, and was ended" >&2
        exit 1
    fi
    return "$status"
}

# Runs SEEDS seeds of a scenario that mostly waits, JOBS of them side by side. Each has a process of its own, so that
# judging one history does not delay the faults of another run.
side_by_side() { # scenario, options …
    local scenario=$1 seeds=${SEEDS:-50} jobs=${JOBS:-4} job first=1 count pids=() pid status=0 result
    shift
    # Background jobs of a script ignore control-C.
    trap 'kill "${pids[@]}" 2>/dev/null; wait; exit 130' INT TERM
    for ((job = 0; job < jobs && job < seeds; job++)); do
        count=$(((seeds + jobs - 1 - job) / jobs))
        "$holdfast" chaos run "$scenario" --seed "$first" --seeds "$count" --report "$report/from-$first" "$@" &
        pids+=($!)
        first=$((first + count))
    done
    for pid in "${pids[@]}"; do
        result=0
        wait "$pid" || result=$?
        # A violation outweighs a run without a verdict.
        if ((result != 0 && status != 1)); then status=$result; fi
    done
    echo "chaos.sh: $seeds seeds took $SECONDS s, and ended with status $status; see $report"
    exit "$status"
}

case "$battery" in
    smoke)
        # Locks, jobs and runs, briefly, and those of their mutants that are found almost at once.
        bounded "$holdfast" chaos run chaos/{counter,readers,jobs,takeover}.yml --seconds 8 --hunt fence-off \
            --hunt counted-out --hunt key-off --hunt two-step-claim --hunt silence-counts-as-death \
            --report "$report/locks-and-jobs" "$@"
        # A short run pauses only one holder of an account, and a stale write needs a rival for that very account.
        bounded "$holdfast" chaos run chaos/agents.yml --seconds 8 --seeds 3 --hunt fence-off --hunt key-off \
            --report "$report/agents" "$@"
        echo "chaos.sh: the battery took $SECONDS s"
        ;;
    maintenance) side_by_side chaos/maintenance.yml --quiet "$@" ;;
    full) alone "$holdfast" chaos run chaos/*.yml --seeds 2 --mutants --report "$report" "$@" ;;
    long) alone "$holdfast" chaos run chaos/*.yml --seeds 40 --seconds 60 --mutants --report "$report" "$@" ;;
    *)
        echo "chaos.sh: smoke, maintenance, full or long, not $battery" >&2
        exit 2
        ;;
esac
