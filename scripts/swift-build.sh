#!/usr/bin/env bash
# Runs `swift build` with the build system that our scripts expect: swift-build.sh --product holdfast
#
# That is `native`, the default up to Swift 6.3. The default of 6.4, `swiftbuild`, has other folders and a test program
# for each target, and it does not know the flags with which build.sh shortens the first build.
set -euo pipefail
# Swift 6.4 warns of this choice at each call, and users cannot act on that. A dependency does not exclude its files for
# CMake, and SwiftPM warns of each in two lines.
deprecated="warning: .*'--build-system native' has been deprecated"
unhandled="^warning: 'swift-distributed-tracing': found 1 file(s) which are unhandled"
exec "${SWIFT:-swift}" build --build-system native "$@" \
    2> >(sed --unbuffered -e "/$deprecated/d" -e "/$unhandled/,+1d" >&2)
