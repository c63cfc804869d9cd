#!/bin/sh
# Installs the frameworks that Tests/Support/LockFile and Examples/shop use into .build/examples-venv, where the tests look for
# them.
set -eu
cd "$(dirname "$0")/.."
exec scripts/python-packages.sh .build/examples-venv \
    'openai-agents==0.28.0' 'langchain==1.7.0' 'langchain-openai==1.8.11' 'fastapi==0.168.5' 'pytest==9.0.3'
