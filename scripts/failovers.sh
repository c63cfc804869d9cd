#!/usr/bin/env bash
# Fails the store over under load, with real Sentinels, on several servers, and judges every history.
#
#   scripts/failovers.sh                 at least 200 failovers on the installed server, Redis 8 and Valkey
#   scripts/failovers.sh COUNT           at least COUNT
#   scripts/failovers.sh COUNT PROGRAM…  the same with these server programs
#
# Then it shows that the checkers find each missing protection. Redis 8 and Valkey come from conda-forge, by micromamba,
# and stay in .build/servers. SEED is the first seed. Reports go to .holdfast/failovers. The program must be built.
set -euo pipefail
cd "$(dirname "$0")/.."
holdfast="${HOLDFAST:-$(scripts/swift-build.sh --show-bin-path)/holdfast}"
count="${1:-200}"
shift || true
if [[ ! "$count" =~ ^[1-9][0-9]*$ ]]; then
    echo "failovers.sh: give the number of failovers, not $count" >&2
    exit 2
fi
report=.holdfast/failovers
rm -rf "$report"
mkdir -p "$report"

programs=("$@")
if (($# == 0)); then
    programs=("$(command -v redis-server || command -v valkey-server)")
    for package in redis-server=8 valkey-server=9; do
        program=".build/servers/$package/bin/${package%%=*}"
        if [[ ! -x "$program" ]] && ! micromamba create --yes --quiet --no-rc --prefix ".build/servers/$package" \
            --channel conda-forge "$package" >&2; then
            echo "failovers.sh: $package cannot be installed; install micromamba, or name the server programs" >&2
            exit 2
        fi
        programs+=("$program")
    done
fi

scenarios=(chaos/store-jobs.yml chaos/store-agents.yml chaos/store-counter.yml)
# Each scenario plans five failovers.
round=$((5 * ${#scenarios[@]} * ${#programs[@]}))
seeds=$(((count + round - 1) / round))
seed="${SEED:-1}" status=0
for program in "${programs[@]}"; do
    version="$("$program" --version | sed -E 's/^([A-Za-z]+) server v=([0-9.]+).*/\1-\2/')"
    echo "$version"
    HOLDFAST_REDIS_SERVER="$(realpath -s "$program")" "$holdfast" chaos run "${scenarios[@]}" --seed "$seed" \
        --seeds "$seeds" --quiet --report "$report/$version" || status=1
    seed=$((seed + seeds))
done
echo "failovers.sh: $(cat "$report"/*/*/history.jsonl | grep -c 'the Sentinels have promoted') failovers happened"

"$holdfast" chaos run chaos/store-jobs.yml chaos/store-forgets.yml --mutants --quiet --report "$report/mutants" ||
    status=1
# On Redis 7.0 and earlier WAIT also counts the writes of other connections, which hides this mutant.
for seed in 1 2 3 4 5; do
    result="$(HOLDFAST_REDIS_SERVER="$(realpath -s "${programs[-1]}")" "$holdfast" chaos run chaos/store-jobs.yml \
        --seed "$seed" --mutant barrier-write-off --json || true)"
    if grep -q 'is lost' <<<"$result"; then
        echo "failovers.sh: the mutant barrier-write-off was found in run $seed"
        exit "$status"
    fi
done
echo "failovers.sh: the mutant barrier-write-off survived five runs on ${programs[-1]}" >&2
exit 1
