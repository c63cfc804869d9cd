#!/usr/bin/env bash
# Tries the packages in dist as a new user would, on bare Debian systems: scripts/test-install.sh [RELEASE…]
#
# It needs root, for debootstrap and chroot. The systems stay in .build/bare, and each test runs in a copy.
set -euo pipefail
cd "$(dirname "$0")/.."
if ((EUID != 0)) || ! command -v debootstrap >/dev/null; then
    echo "test-install: install debootstrap, and run this as root: sudo $0" >&2
    exit 1
fi
(($# > 0)) || set -- bookworm trixie
version="$(<Sources/Hosts/HoldfastCommands/VERSION)"
work="$(mktemp -d)"
trap 'rm -rf "$work"' EXIT
umask 022

# The systems have no network, so they get all that they install as files.
given="$work/given"
mkdir -p "$given/wheels"
cp dist/holdfast*"$version"* README.md docs/agent-files/writing-a-file.md docs/verify/lock-libraries.md \
    Tests/Project/Install/*.py "$given"
cp clients/python/README.md "$given/package-readme.md"
python3 -m pip --quiet --disable-pip-version-check download --dest "$given/wheels" pytest hatchling \
    redis psycopg async-timeout typing-extensions
git init --quiet "$given/repository"
git ls-files -z --cached --others --exclude-standard clients/python |
    xargs -0 cp --parents --no-dereference --target-directory "$given/repository"
git -C "$given/repository" add .
git -C "$given/repository" -c user.name=Test -c user.email=test@example.com commit --quiet --no-gpg-sign --message Add
for name in trusted unknown; do
    openssl req -x509 -newkey rsa:2048 -nodes -days 2 -subj "/CN=$name" -addext subjectAltName=IP:127.0.0.1 \
        -keyout "$given/$name.key" -out "$given/$name.pem" 2>/dev/null
done

make_system() { # release, folder
    echo "test-install: making a bare Debian $1, which takes some minutes; the log is $2.log" >&2
    rm -rf "$2" "$2.new"
    mkdir -p "$2.new"
    {
        debootstrap --variant=minbase --include=python3,python3-venv "$1" "$2.new"
        cp /etc/hosts "$2.new/etc/"
        chroot "$2.new" useradd --create-home user
        chroot "$2.new" apt-get update
        chroot "$2.new" apt-get install --yes --no-install-recommends --download-only git postgresql
    } >"$2.log" 2>&1
    mv "$2.new" "$2"
}

# The namespaces end whatever a command leaves running.
inside() { # user, command …
    # shellcheck disable=SC2016
    timeout 900 unshare --mount --net --pid --fork --kill-child bash -euc '
        ip link set lo up
        mount --types proc proc "$0/proc"
        chroot --userspec "$1:$1" "$0" env -i HOME=/home/user PATH=/usr/bin:/usr/sbin LANG=C.UTF-8 "${@:2}"' "$root" "$@"
}

for release in "$@"; do
    # A system from before PostgreSQL was needed is made again.
    compgen -G ".build/bare/$release/var/cache/apt/archives/postgresql_*" >/dev/null ||
        make_system "$release" "$PWD/.build/bare/$release"
    root="$work/$release"
    cp --archive ".build/bare/$release" "$root"
    cp --archive "$given" "$root/given"
    # Pottery needs a compiled package, which must fit this system's Python.
    python3 -m pip --quiet --disable-pip-version-check download --dest "$root/given/wheels" --only-binary :all: \
        --python-version "$(chroot "$root" python3 --version | cut -d ' ' -f 2)" pottery
    chroot "$root" chown --recursive user /given
    certificates="$root/etc/ssl/certs/ca-certificates.crt"
    cat "$given/trusted.pem" >>"$certificates"
    # The server's first sync would otherwise wait for this copy to reach the disk.
    sync

    echo "Debian $release, from the wheel"
    inside user python3 /given/as_user.py wheel

    echo "Debian $release, from the .deb"
    inside root sh -c 'dpkg --install /given/*.deb' >"$work/log"
    inside user holdfast --version | grep "^$version "
    inside root dpkg --purge holdfast >"$work/log"

    echo "Debian $release, from git and the .tar.gz"
    inside root env DEBIAN_FRONTEND=noninteractive apt-get install --yes --no-install-recommends git &>"$work/log"
    inside user python3 /given/as_user.py git

    echo "Debian $release, the checks for CI from the wheel, with PostgreSQL"
    inside root env DEBIAN_FRONTEND=noninteractive apt-get install --yes --no-install-recommends postgresql \
        &>"$work/log"
    inside user env PATH="/home/user/from wheel/venv/bin:/usr/bin" python /given/ci_checks.py

    # This comes last, because Debian's pip does not start without Debian's file.
    echo "Debian $release, with certificates where Red Hat has them"
    install -D --mode=644 "$certificates" "$root/etc/pki/tls/certs/ca-bundle.crt"
    rm -r "$root/etc/ssl/certs"
    inside user python3 /given/as_user.py https
    rm -rf "$root"
done
echo "test-install: passed on $*"
