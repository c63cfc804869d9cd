#!/usr/bin/env bash
# Builds without optimisation, for the demonstration and for tests. Arguments are those of `swift build`.
#
# SwiftPM compiles everything again when a flag changes, so every make target and script builds through this one. It
# leaves out the index for editors and the information for debuggers, and links with lld where there is one.
# HOLDFAST_BUILD_FLAGS replaces these flags: set it to nothing for a debugger, or to share a build with `swift build`.
set -euo pipefail
cd "$(dirname "$0")/.."
swift="${SWIFT:-swift}"
export HOLDFAST_SIMULATOR=1
# The compiler is quicker with its heap in huge pages.
export GLIBC_TUNABLES="${GLIBC_TUNABLES-glibc.malloc.hugetlb=1}"

if [[ -n "${HOLDFAST_BUILD_FLAGS+set}" ]]; then
    read -ra flags <<<"$HOLDFAST_BUILD_FLAGS"
    exec scripts/swift-build.sh "${flags[@]}" "$@"
fi

built="$(scripts/swift-build.sh --show-bin-path)"
flags=(--disable-index-store -debug-info-format none)
# With modules, Clang reads BoringSSL's headers once and not for each of its files.
flags+=(-Xcxx -fmodules -Xcxx "-fmodules-cache-path=$built/ModuleCache")
# These passes only check the compiler's own work.
for check in -disable-llvm-verify -sil-verify-none -disable-experimental-parser-round-trip; do
    flags+=(-Xswiftc -Xfrontend -Xswiftc "$check")
done
# Test targets keep their index; Package.swift says why.
export HOLDFAST_TEST_INDEX="$built/index/store"
if [[ -x /usr/bin/ld.lld || -x "$(dirname "$(realpath "$(command -v "$swift")")")/ld.lld" ]]; then
    flags+=(-Xswiftc -use-ld=lld)
fi
# The first build of each product compiles each module in one piece, which is quicker. Later builds compile file by
# file. The flags for that stand in a file, so that SwiftPM does not see them change, and reuses what it has built.
mode="$built/compiler-mode"
flags+=(-Xswiftc "@$mode")
mkdir -p "$built"

product="$*${HOLDFAST_SUITE:-}"
was_built="$built/has${product//[^[:alnum:]]/-}"
# The build of all tests includes every product.
if [[ ! -e "$was_built" && ! -e "$built/has--build-tests" ]]; then
    echo "-whole-module-optimization -no-emit-module-separately-wmo -disable-batch-mode -num-threads $(nproc)" >"$mode"
    # A later build would trust these records, and link the objects of both kinds together.
    find "$built" -maxdepth 2 -name '*.priors' -delete
    scripts/swift-build.sh "${flags[@]}" "$@" |
        sed --unbuffered '/^remark: Incremental compilation has been disabled/d'
    touch "$was_built"
else
    : >"$mode"
    scripts/swift-build.sh "${flags[@]}" "$@"
fi
