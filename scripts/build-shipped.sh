#!/usr/bin/env bash
# Builds the optimised program, with Swift's runtime inside, and installs it or makes the packages.
#
#   scripts/build-shipped.sh install PREFIX [DESTDIR]
#   scripts/build-shipped.sh package
#
# All clones build in one cache, so the dependencies are compiled once. HOLDFAST_CACHE names its folder, which is
# ~/.cache/holdfast by default. If it is empty or cannot be written, the build is in .build/shipped.
set -euo pipefail
cd "$(dirname "$0")/.."
if [[ "$*" != package && "${1:-}" != install ]]; then
    sed -n '2,8s/^# \{0,1\}//p' "$0" >&2
    exit 2
fi

cache="${HOLDFAST_CACHE-${XDG_CACHE_HOME:-${HOME:-.build}/.cache}/holdfast}"
if [[ -z "$cache" ]] || ! mkdir -p "$cache/shipped" 2>/dev/null || [[ ! -w "$cache/shipped" ]]; then cache=.build; fi
mkdir -p "$cache/shipped"
scratch="$(realpath "$cache/shipped")"
echo "build-shipped: building in $scratch" >&2
# Another clone would replace the program before it is packed.
exec {lock}>"$scratch.lock"
if ! flock --nonblock "$lock"; then
    echo "build-shipped: waiting for another build there" >&2
    flock "$lock"
fi

# The program is stripped, so information for debuggers would be lost anyway.
flags=(--configuration release --static-swift-stdlib --disable-local-rpath --scratch-path "$scratch"
    -debug-info-format none -Xcxx -fmodules -Xcxx "-fmodules-cache-path=$scratch/ModuleCache")
# The linker leaves out the part of Foundation that knows time zones, unless a function beside them is asked for.
# shellcheck disable=SC2016
flags+=(-Xlinker '--undefined=$sSB30FoundationInternationalizationE9formattedSSyF')
if [[ "$1" == package ]]; then
    scripts/static-libraries.sh "$scratch/static"
    flags+=(-Xlinker -L -Xlinker "$scratch/static/lib")
fi
scripts/swift-build.sh "${flags[@]}" --product holdfast
"scripts/$1.sh" "$(scripts/swift-build.sh "${flags[@]}" --show-bin-path)/holdfast" "${@:2}"
