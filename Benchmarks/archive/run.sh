#!/usr/bin/env bash
# The memory that the archive saves, and the time that it costs, for `make bench SUBJECT=archive`:
#   run.sh HOLDFAST [--runs N] [--json FILE]
set -euo pipefail
here="$(cd "$(dirname "$0")" && pwd)"
exec "$here/../peers/beside-dbos.sh" "$here/measure_archive.py" "$@"
