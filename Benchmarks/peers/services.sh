#!/usr/bin/env bash
# Locks beside etcd, ZooKeeper and PostgreSQL, for `make bench SUBJECT=locks`:
#   services.sh setup
#   services.sh HOLDFAST [--seconds S] [--rounds N] [--json FILE]
set -euo pipefail
here="$(cd "$(dirname "$0")" && pwd)"
environment="$here/../../.build/peers-services"
"$here/../../scripts/setup.sh" peers
"$here/../../scripts/python-packages.sh" "$environment" kazoo==2.11.0 'psycopg[binary]==3.3.11'
[[ "${1:-}" != setup ]] || exit 0
export PYTHONPATH="$here/../servers" PYTHONPYCACHEPREFIX="$here/../../.build/pycache" PYTHONDONTWRITEBYTECODE=
exec "$environment/bin/python" "$here/services/compare_services.py" "$@"
