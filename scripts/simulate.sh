#!/usr/bin/env bash
# Builds the simulator and runs it: simulate.sh [--optimized] [--built] locks --seeds 1000
#
# --optimized takes a build of its own, which pays for a long run. --built leaves out the build.
set -euo pipefail
cd "$(dirname "$0")/.."
program=.build/debug/simulator
build=(scripts/build.sh)
export SIMULATOR_COMMAND=scripts/simulate.sh
if [[ "${1:-}" == --optimized ]]; then
    shift
    SIMULATOR_COMMAND+=" --optimized"
    program=.build/simulator/release/simulator
    # The state machines check their invariants with `assert`, so this build keeps assertions.
    build=(env HOLDFAST_SIMULATOR=1 scripts/swift-build.sh -c release --scratch-path .build/simulator
        -debug-info-format none -Xcxx -fmodules -Xcxx "-fmodules-cache-path=$PWD/.build/simulator/ModuleCache"
        -Xswiftc -enable-testing -Xswiftc -assert-config -Xswiftc Debug)
fi
if [[ "${1:-}" == --built ]]; then shift; else "${build[@]}" --product simulator >&2; fi
# The servers' files are small and short-lived, and a disk would only slow them.
[[ ! -w /dev/shm ]] || export TMPDIR=/dev/shm
SWIFT_DETERMINISTIC_HASHING=1 exec "$program" "$@"
