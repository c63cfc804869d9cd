#!/usr/bin/env bash
# Retrieval beside LlamaIndex and rank-bm25, for `make bench SUBJECT=documents`:
#   documents.sh HOLDFAST CRANFIELD [--copies N]
# CRANFIELD is a folder with cran.all.1400.gz, cran.qry.gz and cranqrel.gz.
set -euo pipefail
here="$(cd "$(dirname "$0")" && pwd)"
environment="${PEERS_DOCUMENTS:-$here/../../.build/peers-documents}"
"$here/../../scripts/python-packages.sh" "$environment" \
    llama-index-core==0.14.26 rank-bm25==0.2.2 onnxruntime==1.32.0 tokenizers==0.23.3 huggingface_hub==2.8.0
exec "$environment/bin/python" "$here/documents/compare.py" "$@"
