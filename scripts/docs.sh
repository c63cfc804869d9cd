#!/usr/bin/env bash
# Builds the manual as a site in .build/site, and fails on a broken link or anchor. It needs no Swift.
set -euo pipefail
cd "$(dirname "$0")/.."
environment="$PWD/.build/docs-venv"
# The reference formats its signatures with ruff.
scripts/python-packages.sh "$environment" mkdocs==1.6.1 mkdocs-material==9.8.3 mkdocstrings==1.0.8 \
    mkdocstrings-python==2.0.12 griffelib==2.5.0 pymdown-extensions==14.0.1 ruff==0.17.7
PATH="$environment/bin:$PATH" NO_MKDOCS_2_WARNING=1 mkdocs build
echo "Open file://$PWD/.build/site/index.html"
