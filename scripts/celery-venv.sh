#!/bin/sh
# Installs Python's Celery, beside which the tests run agents, into .build/celery-venv, and the oldest version that we
# support into .build/celery-venv-5.4. The tests look for them there, or where HOLDFAST_CELERY_VENV points to (the
# second one beside it).
set -eu
cd "$(dirname "$0")/.."
venv="${HOLDFAST_CELERY_VENV:-.build/celery-venv}"
scripts/python-packages.sh "$venv" 'celery[redis]==5.7.0'
scripts/python-packages.sh "$venv-5.4" 'celery[redis]==5.4.0' kombu==5.4.2 redis==5.2.1
