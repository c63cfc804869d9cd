#!/usr/bin/env bash
# Makes an environment of Python with these packages: python-packages.sh DIRECTORY PACKAGE …
# Instant if it has them. An environment that was made with other packages is made anew.
set -euo pipefail
environment="$1"
shift
uv="$(dirname "$0")/uv.sh"

mkdir -p "$(dirname "$environment")"
# The checks and the tests ask for the same environment side by side.
exec {lock}>"$environment.lock"
flock "$lock"
if [[ -x "$environment/bin/python" && "$(cat "$environment/packages.txt" 2>/dev/null)" == "$*" ]]; then exit 0; fi
rm -rf "$environment"
"$uv" venv --python python3 "$environment"
"$uv" pip install --python "$environment/bin/python" "$@"
echo "$*" >"$environment/packages.txt"
