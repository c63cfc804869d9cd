#!/usr/bin/env bash
# Builds Examples/StockService as a user would: in a folder of its own, with the manifest of
# docs/swift/first-service.md, and against the last commit by its git URL.
# Then the example's tests use that program.
set -euo pipefail
cd "$(dirname "$0")/.."
work="$(mktemp -d)"
trap 'rm -rf "$work"' EXIT

git init --quiet --bare "$work/holdfast.git"
git push --quiet "$work/holdfast.git" HEAD:refs/heads/main
mkdir -p "$work/stock/Sources"
cp -r Examples/StockService "$work/stock/Sources/"
sed -n '/^\/\/ swift-tools-version/,/^)$/p' docs/swift/first-service.md |
    sed "s|https://git.example.com/|file://$work/|" >"$work/stock/Package.swift"
"${SWIFT:-swift}" build --package-path "$work/stock" --product StockService
STOCK_SERVICE="$work/stock/.build/debug/StockService" scripts/test.sh --suite StockServiceTests
