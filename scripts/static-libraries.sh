#!/usr/bin/env bash
# Fills a folder with static libraries, so that a program linked with -L FOLDER/lib needs only glibc and libgcc_s.
#
#   scripts/static-libraries.sh FOLDER
#
# They are Debian's. Only libcurl is compiled here, from Debian's sources with their security patches: Debian's own
# build needs some thirty libraries, for protocols that Holdfast never uses.
set -euo pipefail
mkdir -p "$1"
folder="$(realpath "$1")"
cd "$(dirname "$0")/.."
# shellcheck source=/dev/null
release="$(. /etc/os-release && echo "$ID $VERSION_CODENAME")"
if [[ "$release" != "debian "* ]]; then
    echo "static-libraries: packages are made on Debian, best on Debian 12; here 'make install' works" >&2
    exit 1
fi
release="${release#debian }"

# Each library with the package that has its licence.
libraries=(hiredis:libhiredis-dev rabbitmq:librabbitmq-dev sqlite3:libsqlite3-dev z:zlib1g-dev ssl:libssl-dev
    crypto:libssl-dev nghttp2:libnghttp2-dev expat:libexpat1-dev minizip:libminizip-dev uchardet:libuchardet-dev
    "stdc++:libstdc++-$(gcc -dumpversion)-dev")
mapfile -t packages < <(printf '%s\n' "${libraries[@]#*:}" libcurl4-openssl-dev | sort -u)
inputs="$(dpkg-query --show "${packages[@]}" && cat scripts/static-libraries.sh packaging/glibc-2.34.c)"
[[ "$inputs" != "$(cat "$folder/inputs" 2>/dev/null)" ]] || exit 0

build_curl() {
    local apt=(apt-get -qq -o "Dir::Etc::SourceList=$PWD/sources.list" -o Dir::Etc::SourceParts=/nonexistent
        -o "Dir::State::Lists=$PWD/lists" -o "Dir::Cache=$PWD/cache" -o "APT::Sandbox::User=$(id -un)")
    mkdir -p lists/partial cache
    printf 'deb-src http://deb.debian.org/%s main\n' "debian $release" "debian-security $release-security" >sources.list
    "${apt[@]}" update
    "${apt[@]}" source curl
    cd curl-*/
    # Sources/Base/HoldfastHTTP finds the certificates at run time.
    ./configure --disable-shared --with-pic --disable-dependency-tracking --with-openssl --with-nghttp2 --with-zlib \
        --without-{ca-bundle,ca-path,brotli,zstd,libidn2,libpsl,librtmp,libssh2,libgsasl} --with-ca-fallback \
        --disable-{dict,file,ftp,gopher,imap,ldap,ldaps,manual,mqtt,pop3,rtsp,smb,smtp,telnet,tftp}
    make --directory lib --jobs "${JOBS:-$(nproc)}"
    cp lib/.libs/libcurl.a ..
}
curl="$folder/curl-$(dpkg-query --show --showformat '${Version}' libcurl4-openssl-dev)"
if [[ ! -e "$curl/libcurl.a" ]]; then
    echo "static-libraries: compiling libcurl, for about two minutes; the log is $curl/log" >&2
    rm -rf "$folder"/curl-*
    mkdir "$curl"
    (cd "$curl" && build_curl) >"$curl/log" 2>&1
fi

rm -rf "${folder:?}/lib"
mkdir "$folder/lib"
for library in "${libraries[@]%:*}"; do
    ln -s "$(gcc -print-file-name="lib$library.a")" "$folder/lib/"
done
gcc -O2 -fPIC -Wall -Werror -c packaging/glibc-2.34.c -o "$folder/lib/glibc.o"
# A linker script, so that -lcurl brings along what a shared libcurl would.
echo "INPUT(\"$folder/lib/glibc.o\") GROUP(\"$curl/libcurl.a\" -lnghttp2 -lssl -lcrypto -lz)" >"$folder/lib/libcurl.a"
# The same for two libraries that need others.
for pair in minizip:z uchardet:stdc++; do
    rm "$folder/lib/lib${pair%:*}.a"
    echo "GROUP(\"$(gcc -print-file-name="lib${pair%:*}.a")\" -l${pair#*:})" >"$folder/lib/lib${pair%:*}.a"
done

{
    dpkg-query --show --showformat 'Linked statically: ${source:Package} ${source:Version}\n' "${packages[@]}"
    # Foundation contains its own copy of ICU.
    for package in "${packages[@]}" libicu-dev; do tail --verbose --lines=+1 "/usr/share/doc/$package/copyright"; done
    tail --verbose --lines=+1 /usr/share/common-licenses/MPL-1.1 # uchardet
} >"$folder/licences"
echo "$inputs" >"$folder/inputs"
# SwiftPM does not watch these libraries, so it would keep a program that was linked with others.
rm -f "$folder/../release/holdfast"
