#!/usr/bin/env bash
# Installs the Debian packages that Holdfast is built, tested, checked and packaged with. Instant when none is missing.
#
#   scripts/setup.sh program   what builds the program and runs the demonstration
#   scripts/setup.sh python    also what the README's examples need: Python's venv, and PostgreSQL
#   scripts/setup.sh test      also the model checker, which is all that `make test` needs
#   scripts/setup.sh tools     the first, and what reads documents, injects faults, and checks scripts and the model
#   scripts/setup.sh package   the tools, and the static libraries and licences of `make package`
#   scripts/setup.sh peers     the tools, and the servers that benchmarks compare with
#   scripts/setup.sh lint      the tools, and the linters of the adapters in Go and Ruby
#   scripts/setup.sh           those, and what only slow tests need: a browser, and the servers of other projects
#
# With --check in front it installs nothing, and says how to install what is missing.
set -euo pipefail

say() { echo "setup: $*" >&2; }
has() { command -v "$1" >/dev/null 2>&1; }
has_daemon() { has "$1" || [[ -x "/usr/sbin/$1" ]]; } # only root has that directory in PATH

only_checks=no
if [[ "${1:-}" == --check ]]; then
    only_checks=yes
    shift
fi
level="${1:-all}"
if [[ ! "$level" =~ ^(program|python|test|tools|package|peers|lint|all)$ ]]; then
    say "program, python, test, tools, package, peers, lint or nothing, not $level"
    exit 2
fi

if ! has swift; then
    say "Swift is not installed. Holdfast needs Swift 6.2 or later: https://www.swift.org/install/"
    exit 1
fi
if ! version="$(swift --version 2>&1)"; then
    say "Swift does not start. https://www.swift.org/install/ lists the packages that it needs. It says:"
    echo "    $version" >&2
    exit 1
fi
version="$(sed -nE 's/.*Swift version ([0-9]+\.[0-9]+).*/\1/p' <<<"$version" | head -n 1)"
major="${version%%.*}"
minor="${version#*.}"
if [[ -z "$version" ]] || ((major < 6 || (major == 6 && minor < 2))); then
    say "this is Swift ${version:-of an unknown version}. Holdfast needs 6.2 or later: https://www.swift.org/install/"
    exit 1
fi

include() { # whether a C header is where the compiler looks
    local header="$1" directory further
    IFS=: read -ra further <<<"${CPATH:-}:${C_INCLUDE_PATH:-}"
    for directory in /usr/include /usr/local/include /usr/include/*-linux-gnu "${further[@]}"; do
        [[ -e "$directory/$header" ]] && return 0
    done
    return 1
}

missing=()
has git || missing+=(git)
has objcopy || missing+=(binutils)
# git and pip fetch with them. Debian, Fedora and SUSE each have their own place.
[[ -s /etc/ssl/certs/ca-certificates.crt || -s /etc/pki/tls/cert.pem || -s /etc/ssl/ca-bundle.pem ||
    -s /etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem ]] || missing+=(ca-certificates)
include hiredis/hiredis.h || missing+=(libhiredis-dev)
include curl/curl.h || missing+=(libcurl4-openssl-dev)
include zlib.h || missing+=(zlib1g-dev)
include sqlite3.h || missing+=(libsqlite3-dev)
include openssl/evp.h || missing+=(libssl-dev)
include amqp.h || missing+=(librabbitmq-dev)
include expat.h || missing+=(libexpat1-dev)
include minizip/unzip.h || missing+=(libminizip-dev)
include uchardet/uchardet.h || missing+=(libuchardet-dev)
has redis-server || has valkey-server || [[ -n "${HOLDFAST_REDIS_SERVER:-}" ]] || missing+=(redis-server)
# Ubuntu 22.04 has Redis 6.0, which lacks commands that jobs and runs need.
if [[ -z "${HOLDFAST_REDIS_SERVER:-}" ]] && has redis-server &&
    [[ "$(redis-server --version)" =~ \ v=([0-5]\.[0-9]+|6\.[01])\. ]]; then
    say "this is Redis ${BASH_REMATCH[1]}. Install Valkey or Redis 6.2 or later, or name one in HOLDFAST_REDIS_SERVER."
    exit 1
fi

if [[ "$level" != program ]]; then
    # Other projects' programs run in environments of their own, see scripts/python-packages.sh.
    if ! python3 -c 'import ensurepip, venv' 2>/dev/null; then missing+=(python3 python3-venv python3-pip); fi
fi

if [[ "$level" == python || "$level" == test || "$level" == peers || "$level" == all ]]; then
    compgen -G '/usr/lib/postgresql/*/bin/initdb' >/dev/null || has initdb || missing+=(postgresql)
fi

if [[ "$level" != program && "$level" != python ]]; then
    has make || missing+=(make)
    # These check the model of the lock protocol, see docs/model.
    has spin || missing+=(spin)
    has gcc || missing+=(gcc)
    has tcc || missing+=(tcc)
    has openssl || missing+=(openssl) # makes the certificates of the TLS tests
fi

if [[ "$level" != program && "$level" != python && "$level" != test ]]; then
    # It reads documents, see docs/agent-files/documents.md.
    has pdftotext || missing+=(poppler-utils)
    # Chaos runs cut the network with them where they may.
    has_daemon nft || missing+=(nftables)
    has ip || missing+=(iproute2)
    has shellcheck || missing+=(shellcheck)
    has luacheck || missing+=(lua-check) # checks the scripts that Redis runs
    # For make package.
    has dpkg-shlibdeps || missing+=(dpkg-dev)
fi

if [[ "$level" == package ]]; then
    has g++ || missing+=(g++)
    has pkg-config || missing+=(pkg-config)
    include nghttp2/nghttp2.h || missing+=(libnghttp2-dev)
    include unicode/uversion.h || missing+=(libicu-dev)
fi

if [[ "$level" == peers || "$level" == all ]]; then
    # The commands of the tutorial need it.
    has curl || missing+=(curl)
    has etcd || missing+=(etcd-server)
fi

if [[ "$level" == peers ]]; then
    [[ -e /usr/share/java/zookeeper.jar ]] || missing+=(libzookeeper-java)
    has java || missing+=(default-jre-headless)
    has wrk || missing+=(wrk)
    has valgrind || missing+=(valgrind)
fi

if [[ "$level" == lint || "$level" == all ]]; then
    has go || missing+=(golang-go)
    [[ -d /usr/share/gocode/src/github.com/gomodule/redigo ]] || missing+=(golang-github-gomodule-redigo-dev)
    has rubocop || missing+=(rubocop)
fi

if [[ "$level" == all ]]; then
    ruby -e 'require "redis"' 2>/dev/null || missing+=(ruby ruby-redis)
    has_daemon rabbitmq-server || missing+=(rabbitmq-server) # for tests with Celery
    has_daemon pgbouncer || missing+=(pgbouncer) # transaction steps are tested behind it
    has pandoc || missing+=(pandoc) # writes office files
    # The gateway is tested in a browser and behind a proxy, and its metrics with Prometheus' checker.
    has chromium || missing+=(chromium)
    has chromedriver || missing+=(chromium-driver)
    has_daemon nginx || missing+=(nginx-light)
    has promtool || missing+=(prometheus)
fi

if ((${#missing[@]} == 0)); then
    exit 0
fi

as_root=()
if ((EUID != 0)); then
    as_root=(sudo -n)
fi
by_hand="sudo apt-get update && sudo apt-get install --yes --no-install-recommends ${missing[*]}"
if ! has apt-get && has dnf && [[ "$level" == program || "$level" == python ]]; then
    declare -A fedora=([libhiredis-dev]=hiredis-devel [libcurl4-openssl-dev]=libcurl-devel [zlib1g-dev]=zlib-devel
        [libsqlite3-dev]=sqlite-devel [libssl-dev]=openssl-devel [librabbitmq-dev]=librabbitmq-devel
        [libexpat1-dev]=expat-devel [libminizip-dev]=minizip-ng-compat-devel [libuchardet-dev]=uchardet-devel
        [redis-server]=valkey [python3-venv]=python3-libs [postgresql]='postgresql-server libpq')
    for index in "${!missing[@]}"; do missing[index]="${fedora[${missing[index]}]:-${missing[index]}}"; done
    say "missing: ${missing[*]}. Install them with:"
    echo "    sudo dnf install ${missing[*]}" >&2
    exit 1
fi
if ! has apt-get; then
    say "missing: ${missing[*]} (Debian's names). There is no apt-get here: install their equivalents, then try again."
    exit 1
fi
if [[ "$only_checks" == yes ]] || { ((EUID != 0)) && { ! has sudo || ! sudo -n true 2>/dev/null; }; }; then
    say "missing: ${missing[*]}. Install them with:"
    echo "    $by_hand" >&2
    exit 1
fi

# Debian starts a service as soon as its server is installed. Holdfast starts its own servers and must leave none
# behind, so services are told not to start while we install; a service that was there stays.
services=()
for package in "${missing[@]}"; do
    case "$package" in
        redis-server | prometheus) has "$package" || services+=("$package") ;;
        nginx-light) services+=(nginx) ;;
        etcd-server) services+=(etcd) ;;
        postgresql | pgbouncer) services+=("$package") ;;
        rabbitmq-server)
            services+=(rabbitmq-server)
            has epmd || services+=(epmd.service epmd.socket) # Erlang's own, which is installed with it
            ;;
    esac
done
policy=/usr/sbin/policy-rc.d
wrote_policy=no
remove_policy() {
    if [[ "$wrote_policy" == yes ]]; then
        "${as_root[@]}" rm -f "$policy"
    fi
}
trap remove_policy EXIT
if ((${#services[@]} > 0)) && [[ ! -e "$policy" ]]; then
    wrote_policy=yes
    printf '#!/bin/sh\nexit 101\n' | "${as_root[@]}" tee "$policy" >/dev/null
    "${as_root[@]}" chmod 755 "$policy"
fi

say "installing ${missing[*]}"
apt() { "${as_root[@]}" env DEBIAN_FRONTEND=noninteractive RUNLEVEL=1 apt-get -qq -o Dpkg::Use-Pty=0 "$@" >&2; }
# A new machine has no lists of packages. If a source does not answer, the other lists may still do.
apt update || true
if ! apt install --yes --no-install-recommends "${missing[@]}"; then
    say "apt could not install them. Try by hand:"
    echo "    $by_hand" >&2
    exit 1
fi
if has systemctl; then
    # Not started now; not at the next boot either. A machine's own policy may have let them start.
    for service in "${services[@]}"; do
        "${as_root[@]}" systemctl disable --quiet "$service" >/dev/null 2>&1 || true
        "${as_root[@]}" systemctl stop --quiet "$service" >/dev/null 2>&1 || true
    done
fi
