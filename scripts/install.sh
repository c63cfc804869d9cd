#!/usr/bin/env bash
# Installs a program that is built, with its manual, completions and services. The packages are made from the same tree.
#
#   scripts/install.sh [--for-wheel] PROGRAM PREFIX [DESTDIR]
#
# --for-wheel leaves out the manual and the completions, which a wheel has no place for.
# HOLDFAST_COMMIT says what PROGRAM was built from where git cannot.
set -euo pipefail
with_help=yes
if [[ "${1:-}" == --for-wheel ]]; then
    with_help=no
    shift
fi
if (($# < 2 || $# > 3)); then
    sed -n '2,7s/^# \{0,1\}//p' "$0" >&2
    exit 2
fi
program="$(realpath "$1")" prefix="${2%/}" destination="${3:-}"
cd "$(dirname "$0")/.."
if [[ "$prefix" != /* ]]; then
    echo "install: PREFIX must be an absolute path, not '$2'" >&2
    exit 2
fi
root="$destination$prefix"
if ! mkdir -p "$root/bin" 2>/dev/null || [[ ! -w "$root/bin" ]]; then
    echo "install: you may not write to $root. As root:" >&2
    echo "    sudo $PWD/scripts/install.sh $program $prefix $destination" >&2
    exit 1
fi

work="$(mktemp -d)"
trap 'rm -rf "$work"' EXIT

# What `holdfast --version` says beside the release. A copy of the sources in somebody else's repository has no commit.
origin() {
    local commit="${HOLDFAST_COMMIT:-}" modified=""
    if [[ -z "$commit" ]] && git ls-files --error-unmatch scripts/install.sh >/dev/null 2>&1; then
        commit="$(git rev-parse HEAD)"
        [[ -z "$(git status --porcelain)" ]] || modified=", modified"
    fi
    echo "commit ${commit:0:12}$modified"
}
text="$(origin)"
[[ "$text" != "commit " ]] || text="commit unknown"
# As long as the place that Sources/Base/CProcess/commit.c keeps for it.
printf '%s' "$text" | dd of="$work/commit" bs=64 count=1 conv=sync status=none
objcopy --strip-unneeded --update-section "holdfast_commit=$work/commit" "$program" "$work/holdfast"

put() { # mode, file, where below the prefix
    install -D --mode="$1" "$2" "$root/$3"
}
put 755 "$work/holdfast" bin/holdfast

if [[ "$with_help" == yes ]]; then
    "$work/holdfast" --generate-completion-script bash | sed '1{/^#!/d}' >"$work/bash"
    "$work/holdfast" --generate-completion-script zsh >"$work/zsh"
    "$work/holdfast" --generate-completion-script fish >"$work/fish"
    put 644 "$work/bash" share/bash-completion/completions/holdfast
    put 644 "$work/zsh" share/zsh/site-functions/_holdfast
    put 644 "$work/fish" share/fish/vendor_completions.d/holdfast.fish

    "$work/holdfast" --experimental-dump-help >"$work/help.json"
    python3 packaging/manual.py "$("$work/holdfast" --version)" <"$work/help.json" >"$work/holdfast.1"
    put 644 "$work/holdfast.1" share/man/man1/holdfast.1
fi

for service in packaging/systemd/*.service; do
    sed "s|@bin@|$prefix/bin|" "$service" >"$work/service"
    put 644 "$work/service" "lib/systemd/system/$(basename "$service")"
done
put 644 packaging/systemd/services.env share/doc/holdfast/examples/services.env
put 644 packaging/prometheus/alerts.yml share/doc/holdfast/examples/alerts.yml

for file in chaos/*.yml chaos/*/*.{py,rb} chaos/adapters/{go,LockAdapter}/*; do
    put 644 "$file" "share/holdfast/$file"
done

put 644 LICENSE share/doc/holdfast/LICENSE
# The versions and licences of the packages that are linked into the program.
scratch="$(dirname "$program")"
# The depth of the program depends on SwiftPM's build system.
until [[ -e "$scratch/workspace-state.json" ]]; do
    if [[ "$scratch" == / ]]; then
        echo "install: $program lies in no build folder of SwiftPM, which has the licences of its packages" >&2
        exit 1
    fi
    scratch="$(dirname "$scratch")"
done
{
    "${SWIFT:-swift}" --version 2>/dev/null | sed -n 's/^.*Swift version \([^ ]*\).*/Built with: Swift \1/p' || true
    python3 packaging/dependencies.py <"$scratch/workspace-state.json"
    (cd "$scratch/checkouts" && tail --lines=+1 -- */LICENSE* */NOTICE*)
} >"$work/licences"
put 644 "$work/licences" share/doc/holdfast/third-party-licences
