#!/usr/bin/env bash
# Makes an environment of Python with these packages: python-packages.sh DIRECTORY PACKAGE …
# Instant if it has them. An environment that lacks one, or has another version, is made anew.
set -euo pipefail
environment="$1"
shift
uv="$(dirname "$0")/uv.sh"

mkdir -p "$(dirname "$environment")"
# The checks and the tests ask for the same environment side by side.
exec {lock}>"$environment.lock"
flock "$lock"
installed="$environment/packages.txt"
if [[ -x "$environment/bin/python" && -e "$installed" ]] && ! grep -qvxFf "$installed" <(printf '%s\n' "$@"); then
    exit 0
fi
rm -rf "$environment"
"$uv" venv --python python3 "$environment"
"$uv" pip install --python "$environment/bin/python" "$@"
printf '%s\n' "$@" >"$installed"
