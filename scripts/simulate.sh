#!/usr/bin/env bash
# Builds the simulator and runs it: simulate.sh locks --seeds 1000. With --built first, it only runs it.
set -euo pipefail
cd "$(dirname "$0")/.."
if [[ "${1:-}" == --built ]]; then shift; else scripts/build.sh --product simulator >&2; fi
# The servers' files are small and short-lived, and a disk would only slow them.
[[ ! -w /dev/shm ]] || export TMPDIR=/dev/shm
SWIFT_DETERMINISTIC_HASHING=1 exec .build/debug/simulator "$@"
