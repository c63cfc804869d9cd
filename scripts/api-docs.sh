#!/usr/bin/env bash
# Builds the API reference of every library product with DocC, from the debug build. A broken link fails it.
#
#   scripts/api-docs.sh            the site, in .build/api-docs
#   scripts/api-docs.sh --check    only looks for broken links (a part of `make test-slow`)
set -euo pipefail
cd "$(dirname "$0")/.."
swift="${SWIFT:-swift}"
built="$(scripts/swift-build.sh --show-bin-path)"
tools="$("$swift" -print-target-info | sed -nE 's/.*"runtimeResourcePath": "(.*)".*/\1/p')/../../bin"
site=.build/api-docs
work="$(mktemp -d)"
trap 'rm -rf "$work"' EXIT

maps=()
for map in "$built"/*.build/module.modulemap {Sources/*,.build/checkouts/*/Sources}/*/{,include/}module.modulemap; do
    [[ ! -f "$map" ]] || maps+=(-Xcc "-fmodule-map-file=$map")
done

archives=()
status=0
while read -r module; do
    echo "api-docs: $module" >&2
    mkdir "$work/$module"
    # Users find the names of these modules in the module that exports them.
    parts=HoldfastValues
    [[ "$module" != HoldfastAgents ]] || parts=HoldfastRunCore,HoldfastModels,HoldfastRunStore,HoldfastRunArchive
    [[ "$module" != HoldfastResources ]] || parts=HoldfastFencing
    "$tools/swift-symbolgraph-extract" -module-name "$module" -I "$built/Modules" -output-dir "$work/$module" \
        -module-cache-path "$built/ModuleCache" -target "$(basename "$(dirname "$built")")" \
        -minimum-access-level public -skip-synthesized-members -skip-inherited-docs -emit-extension-block-symbols \
        "-experimental-allowed-reexported-modules=$parts" "${maps[@]}"
    archives+=("$work/$module.doccarchive")
    "$tools/docc" convert --additional-symbol-graph-dir "$work/$module" --output-path "${archives[-1]}" \
        --fallback-display-name "$module" --fallback-bundle-identifier "$module" --warnings-as-errors \
        --disable-parameters-and-returns-validation || status=1
done < <(sed -nE 's/^ *\.library\(name: "([A-Za-z]+)".*/\1/p' Package.swift)
if ((status != 0)); then
    echo "api-docs: mend the comments above. Write names of other modules in single backticks." >&2
    exit 1
fi
[[ "${1:-}" != --check ]] || exit 0

rm -rf "$site"
"$tools/docc" merge "${archives[@]}" --output-path "$site" --synthesized-landing-page-name Holdfast
echo "Run 'python3 -m http.server --directory $site 8000', and open http://localhost:8000/documentation/"
