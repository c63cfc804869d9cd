#!/usr/bin/env bash
# Earlier releases had this name for the command.
exec "$(dirname "$0")/venv.sh" examples
