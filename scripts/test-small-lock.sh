#!/usr/bin/env bash
# Builds the program of docs/swift/locks-alone.md as a user would: in a folder of its own, and against the last commit
# by its git URL. It must link no C library of ours but hiredis, and its update must take effect once.
set -euo pipefail
cd "$(dirname "$0")/.."
work="$(mktemp -d)"
server=
trap '[[ -z "$server" ]] || { kill "$server" && wait; }; rm -rf "$work"' EXIT

git init --quiet --bare "$work/holdfast.git"
git push --quiet "$work/holdfast.git" HEAD:refs/heads/main
mkdir -p "$work/chairs/Sources/Chairs"
sed -n '/^\/\/ swift-tools-version/,/^)$/p' docs/swift/locks-alone.md |
    sed "s|https://git.example.com/|file://$work/|" >"$work/chairs/Package.swift"
sed -n '/^import HoldfastFencing/,/^await store.close/p' docs/swift/locks-alone.md \
    >"$work/chairs/Sources/Chairs/main.swift"
scripts/swift-build.sh --package-path "$work/chairs" --product Chairs
built="$work/chairs/.build/debug"

expect() { # what it is, the right text, the found one
    [[ "$2" == "$3" ]] || { echo "test-small-lock: $1 must be '$2', not '$3'" >&2 && exit 1; }
}
modules="$(find "$built/Modules/" -name 'Holdfast*.swiftmodule' -printf '%f\n' |
    sed 's/^Holdfast//; s/\..*//' | sort | xargs)"
expect "the modules" "Fencing Locks Redis Runtime Values" "$modules"
toolchain='^(libswift|lib_?Foundation|libdispatch|libBlocksRuntime|ld-linux|lib(c|m|dl|pthread|util|gcc_s|stdc\+\+)$)'
libraries="$(readelf --dynamic "$built/Chairs" | sed -nE 's/.*NEEDED.*\[(.*)\.so.*/\1/p' |
    grep -vE "$toolchain" | xargs)"
expect "the libraries" libhiredis "$libraries"

"${HOLDFAST_REDIS_SERVER:-redis-server}" --port 0 --unixsocket "$work/redis.sock" --dir "$work" --appendonly yes \
    --appendfsync always >"$work/redis.log" &
server=$!
until [[ -S "$work/redis.sock" ]]; do kill -0 "$server" && sleep 0.1; done
for _ in 1 2; do expect "the number of chairs" 9 "$("$built/Chairs" "unix://$work/redis.sock")"; done
echo "test-small-lock: passed"
