#!/usr/bin/env bash
# Makes a .deb, a .tar.gz and the wheel of the Python package in dist: scripts/package.sh PROGRAM
#
# PROGRAM must be linked with the libraries of scripts/static-libraries.sh, as `make package` does.
set -euo pipefail
program="$(realpath "$1")"
cd "$(dirname "$0")/.."
for tool in dpkg-deb dpkg-shlibdeps objcopy; do
    if ! command -v "$tool" >/dev/null; then
        echo "package: $tool is missing: run scripts/setup.sh" >&2
        exit 1
    fi
done
needed="$(objdump --private-headers "$program")"
if others="$(awk '$1 == "NEEDED" { print $2 }' <<<"$needed" | grep -vE '^(libc|libm|libgcc_s|ld-linux.*)\.so')"; then
    echo "package: $program needs ${others//$'\n'/, }, which other systems may lack: run 'make package'" >&2
    exit 1
fi
glibc="$(grep -oP 'GLIBC_\K2\.[0-9]+' <<<"$needed" | sort --version-sort | tail -n 1)"
version="$("$program" --version | cut -d ' ' -f 1)"
architecture="$(dpkg --print-architecture)"
# Files get the time of the commit, and not that of the build.
SOURCE_DATE_EPOCH="${SOURCE_DATE_EPOCH:-$(git log -1 --format=%ct 2>/dev/null || date +%s)}"
export SOURCE_DATE_EPOCH
umask 022
mkdir -p dist
work="$(mktemp -d)"
trap 'rm -rf "$work"' EXIT
chmod 755 "$work"

lay_out() { # prefix, folder
    scripts/install.sh "$program" "$1" "$2"
    cat "$(dirname "$program")/../../static/licences" packaging/notices.txt \
        >>"$2$1/share/doc/holdfast/third-party-licences"
}

lay_out /usr/local "$work/archive"
scripts/bundled-server.sh "$work/archive/usr/local/libexec/holdfast" \
    >>"$work/archive/usr/local/share/doc/holdfast/third-party-licences"
# Only files, so that unpacking into a prefix leaves its folders as they are.
archive="dist/holdfast-$version-linux-$architecture.tar.gz"
(cd "$work/archive/usr/local" && find . -type f -printf '%P\n' | sort) |
    tar --create --directory "$work/archive/usr/local" --files-from - --owner 0 --group 0 --numeric-owner \
        --mtime "@$SOURCE_DATE_EPOCH" | gzip -9n >"$archive"

scripts/python-packages.sh .build/wheel-venv hatchling==1.33.0 pip
HOLDFAST_WHEEL_PROGRAM="$work/archive/usr/local/bin/holdfast" HOLDFAST_WHEEL_PLATFORM="manylinux_${glibc/./_}" \
    .build/wheel-venv/bin/pip --quiet --disable-pip-version-check wheel --no-index --no-build-isolation \
    --wheel-dir dist ./clients/python

# Debian's own places for the same files. It has servers of its own, and keeps them patched.
lay_out /usr "$work/deb"
root="$work/deb" documents="$work/deb/usr/share/doc/holdfast"
mkdir -p "$root/DEBIAN" "$root/etc/holdfast" "$root/usr/share/zsh/vendor-completions"
mv "$root/usr/share/zsh/site-functions/_holdfast" "$root/usr/share/zsh/vendor-completions/"
mv "$documents/examples/services.env" "$root/etc/holdfast/"
rmdir "$root/usr/share/zsh/site-functions"
rm "$documents/LICENSE" # Debian has it in /usr/share/common-licenses
cp packaging/debian/copyright "$documents/"
# Whoever makes the package answers for it, as with Debian's own tools; else the author of what it is made from.
maintainer="${DEBFULLNAME:-} <${DEBEMAIL:-}>"
if [[ -z "${DEBFULLNAME:-}" || -z "${DEBEMAIL:-}" ]]; then
    maintainer="$(git log -1 --format='%an <%ae>' 2>/dev/null || echo 'root <root@localhost>')"
fi
printf 'holdfast (%s) unstable; urgency=medium\n\n  * %s\n\n -- %s  %s\n' "$version" "Release $version." "$maintainer" \
    "$(date --utc --rfc-email --date "@$SOURCE_DATE_EPOCH")" >"$work/changelog"
gzip -9nc "$work/changelog" >"$documents/changelog.gz"
gzip -9n "$root/usr/share/man/man1/holdfast.1" "$documents/third-party-licences"

install -D --mode=644 packaging/debian/lintian-overrides "$root/usr/share/lintian/overrides/holdfast"
install --mode=755 packaging/debian/{postinst,prerm,postrm} "$root/DEBIAN"
echo /etc/holdfast/services.env >"$root/DEBIAN/conffiles"
# Both tools of dpkg want a source package around them.
mkdir "$work/debian"
control="$(<packaging/debian/control)"
echo "${control/@MAINTAINER@/"$maintainer"}" >"$work/debian/control"
(
    cd "$work"
    dpkg-shlibdeps -Tsubstitutions deb/usr/bin/holdfast
    dpkg-gencontrol -lchangelog -fdebian/files -Tsubstitutions -Pdeb -v"$version"
    cd deb
    find . -path ./DEBIAN -prune -o -type f -printf '%P\0' | sort -z | xargs -0 md5sum >DEBIAN/md5sums
)
dpkg-deb --root-owner-group --build "$root" "dist/holdfast_${version}_$architecture.deb" >/dev/null
ls dist/holdfast*"$version"*
