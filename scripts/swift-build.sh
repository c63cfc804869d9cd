#!/usr/bin/env bash
# Runs `swift build` with the build system that our scripts expect: swift-build.sh --product holdfast
#
# That is `native`, the default up to Swift 6.3. The default of 6.4, `swiftbuild`, has other folders and a test program
# for each target, and it does not know the flags with which build.sh shortens the first build.
set -euo pipefail
swift="$(command -v "${SWIFT:-swift}")"

# SwiftPM compiles all manifests and plans the build again when any variable changes, and make, pip and a virtual
# environment each set their own. So it gets only those for our manifest, the toolchain and the way to the packages.
ours='HOLDFAST_(FUZZ|SIMULATOR|SUITE|TEST_INDEX|WARNINGS_AS_ERRORS)'
tools='SWIFT.+|CC|CXX|CPATH|C(PLUS)?_INCLUDE_PATH|(LD_)?LIBRARY_PATH|PKG_CONFIG_.+|LD_PRELOAD|GLIBC_TUNABLES'
places='HOME|TMPDIR|XDG_(CACHE|CONFIG|DATA)_HOME|TERM'
network='GIT_(CONFIG|SSH|SSL|ASKPASS).*|SSH_AUTH_SOCK|SSL_CERT_.+|CURL_CA_BUNDLE|[a-z]+_proxy|[A-Z]+_PROXY'
variables=("PATH=${swift%/*}:$(dirname "$(command -v git)"):/usr/local/bin:/usr/bin:/bin")
for name in $(compgen -e); do
    [[ ! "$name" =~ ^($ours|$tools|$places|$network)$ ]] || variables+=("$name=${!name}")
done

# Swift 6.4 warns of this choice at each call, and users cannot act on that. A dependency does not exclude its files for
# CMake, and SwiftPM warns of each in two lines.
deprecated="warning: .*'--build-system native' has been deprecated"
unhandled="^warning: 'swift-distributed-tracing': found 1 file(s) which are unhandled"
exec env --ignore-environment "${variables[@]}" "$swift" build --build-system native "$@" \
    2> >(sed --unbuffered -e "/$deprecated/d" -e "/$unhandled/,+1d" >&2)
