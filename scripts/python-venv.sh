#!/usr/bin/env bash
# Installs what the tests of clients/python need into .build/python-venv.
set -euo pipefail
cd "$(dirname "$0")/.."
mapfile -t packages < <(find clients/python/tests -name requirements.txt -exec grep -hv '^#' {} + | sort -u)
exec scripts/python-packages.sh .build/python-venv "${packages[@]}"
