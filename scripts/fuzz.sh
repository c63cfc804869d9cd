#!/usr/bin/env bash
# Looks for inputs that break our parsers, with libFuzzer: it changes inputs, and goes on from those that reach new code.
#
#   make fuzz                                         every parser for a minute
#   make fuzz TARGET=agent-file SECONDS_EACH=600      one parser
#   make fuzz TARGET=agent-file INPUT=FILE            one input again
#
# A parser breaks if it crashes, takes 10 seconds or 2 GiB, or if what must hold for every input does not: see
# Tests/Support/Parsers. Add what you find to ParserTests, in its shortest form. The first build takes half an hour.
set -euo pipefail
cd "$(dirname "$0")/.."
target="${TARGET:-}" seconds="${SECONDS_EACH:-60}" input="${INPUT:-}"
swift=(scripts/swift-build.sh --configuration release -debug-info-format none --scratch-path .build/fuzz
    --product parser-fuzzer)
# libFuzzer handles crashes itself.
export HOLDFAST_FUZZ=1 SWIFT_BACKTRACE=enable=no
"${swift[@]}"
fuzzer="$("${swift[@]}" --show-bin-path)/parser-fuzzer"

found=()
for parser in ${target:-$("$fuzzer")}; do
    export FUZZ_PARSER="$parser" FUZZ_FOLDER=".build/fuzz/found/$parser"
    mkdir -p "$FUZZ_FOLDER/inputs"
    if [[ -n "$input" ]]; then exec "$fuzzer" "$input" </dev/null; fi
    # The inputs that reached new code stay there for the next time.
    if "$fuzzer" -max_total_time="$seconds" -print_funcs=0 -timeout=10 -rss_limit_mb=2048 -len_control=100 \
        -artifact_prefix="$FUZZ_FOLDER/" "$FUZZ_FOLDER/inputs" </dev/null >"$FUZZ_FOLDER/log" 2>&1; then
        echo "$parser: $(tail -n 1 "$FUZZ_FOLDER/log")"
    else
        grep -E 'Fatal error|^SUMMARY|^==.*ERROR|Test unit written' "$FUZZ_FOLDER/log" || tail "$FUZZ_FOLDER/log"
        found+=("$parser")
    fi
done
if ((${#found[@]})); then
    echo "make fuzz: broken: ${found[*]}. The logs are in .build/fuzz/found." >&2
    exit 1
fi
