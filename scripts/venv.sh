#!/usr/bin/env bash
# Makes the Python environments of the tests in .build/NAME-venv: venv.sh python rq celery examples api
# HOLDFAST_RQ_VENV, HOLDFAST_CELERY_VENV and HOLDFAST_API_VENV choose other places, for the tests too.
set -euo pipefail
cd "$(dirname "$0")/.."
install=scripts/python-packages.sh

for name in "${@:-}"; do
    case "$name" in
        python)
            mapfile -t packages < <(find clients/python/tests -name requirements.txt -exec grep -hv '^#' {} + | sort -u)
            "$install" .build/python-venv "${packages[@]}"
            ;;
        rq)
            venv="${HOLDFAST_RQ_VENV:-.build/rq-venv}"
            # From redis 8.2 on, a worker of rq that ends waits a minute for its subscription. rq-dashboard imports six
            # without asking for it.
            packages=('redis<8.2' 'rq-dashboard==0.9.0' six)
            # mcp is the reference for the Model Context Protocol: 2.x without sessions, and 1.x with them.
            "$install" "$venv" 'rq>=3.0,<4' 'mcp==2.3.0' "${packages[@]}"
            "$install" "$venv-2.12" 'rq==2.12.0' 'mcp==1.30.0' "${packages[@]}"
            ;;
        celery) # The newest version, and the oldest that we support.
            venv="${HOLDFAST_CELERY_VENV:-.build/celery-venv}"
            "$install" "$venv" 'celery[redis]==5.7.0'
            "$install" "$venv-5.4" 'celery[redis]==5.4.0' kombu==5.4.2 redis==5.2.1
            ;;
        examples) # For Tests/Support/LockFile and Examples/shop.
            "$install" .build/examples-venv \
                'openai-agents==0.28.0' 'langchain==1.7.0' 'langchain-openai==1.8.11' 'fastapi==0.168.5' 'pytest==9.0.3'
            ;;
        api) # Tests the gateway against its own OpenAPI document.
            "$install" "${HOLDFAST_API_VENV:-.build/api-venv}" 'schemathesis==4.32.5'
            ;;
        *)
            echo "Name some of python, rq, celery, examples and api, as in: $0 python rq" >&2
            exit 2
            ;;
    esac
done
