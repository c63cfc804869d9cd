#!/usr/bin/env bash
# Runs Tests/Project/TidyTests without SwiftPM, which would first fetch all dependencies and plan the whole build.
set -euo pipefail
cd "$(dirname "$0")/.."
compiler="${SWIFT:-swift}c"
built="$PWD/.build/tidy"
mkdir -p "$built"
# The program knows the path of its checkout, so the paths are inputs too.
checkout=("$PWD"/Tests/Support/Checkout/*.swift)
tests=("$PWD"/Tests/Project/TidyTests/*.swift)
inputs="$("$compiler" --version 2>&1 && sha256sum scripts/check-tidy.sh "${checkout[@]}" "${tests[@]}")"

if [[ "$inputs" != "$(cat "$built/inputs" 2>/dev/null)" ]]; then
    flags=(-swift-version 6 -package-name holdfast -whole-module-optimization)
    "$compiler" "${flags[@]}" -module-name Checkout -parse-as-library -emit-module -emit-object "${checkout[@]}" \
        -o "$built/Checkout.o"
    printf 'import Testing\nawait __swiftPMEntryPoint() as Never\n' >"$built/main.swift"
    "$compiler" "${flags[@]}" -module-name TidyTests -I "$built" "${tests[@]}" "$built"/{main.swift,Checkout.o} \
        -o "$built/tests"
    echo "$inputs" >"$built/inputs"
fi
exec "$built/tests" --quiet
