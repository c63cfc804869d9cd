#!/usr/bin/env bash
# Executes the Dockerfile with Buildah, and then the commands of docker-compose.yml in its images. It needs root, but no
# container engine and no registry: the base images are bare Debian 12 with the Swift of this machine.
#
#   scripts/test-docker.sh [PART…]    the parts are images, compose and packages; the default is all three
#
# BUILDAH_FLAGS has further options of `buildah build`, such as a --volume with the certificates of a proxy.
# An --env stays in the images, and the part compose runs them without that volume.
# The images and their layers stay in .build/containers.
set -euo pipefail
cd "$(dirname "$0")/.."
if ((EUID != 0)) || ! hash buildah debootstrap micromamba; then
    echo "test-docker: install buildah, debootstrap and micromamba, and run this as root: sudo $0" >&2
    exit 1
fi
(($# > 0)) || set -- images compose packages
umask 022
folder="$PWD/.build/containers"
mkdir -p "$folder"
export BUILDAH_ISOLATION=chroot CONTAINERS_STORAGE_CONF="$folder/storage.conf"
printf '[storage]\ndriver = "overlay"\ngraphroot = "%s"\nrunroot = "%s"\n' "$folder/images" "$folder/run" \
    >"$CONTAINERS_STORAGE_CONF"
read -ra flags <<<"${BUILDAH_FLAGS:-}"
resources="$("${SWIFT:-swift}" -print-target-info | sed -n 's/.*"runtimeResourcePath": "\(.*\)".*/\1/p')"
toolchain="$(realpath "$resources/../..")"

# The toolchain is mounted, because a copy has some gigabytes. The services later run without it.
build() { buildah build --pull-never --layers --volume "$toolchain:/swift:ro" "${flags[@]}" "$@"; }

make_base_images() {
    local context="$folder/base" swift redis stage
    if [[ ! -d "$context" ]]; then
        echo "test-docker: making a bare Debian 12, which takes some minutes; the log is $context.log" >&2
        rm -rf "$context.new"
        mkdir -p "$context.new/runtime"
        debootstrap --variant=minbase bookworm "$context.new/debian" >"$context.log"
        rm "$context.new"/debian/var/{cache/apt/archives/*.deb,lib/apt/lists/*_*}
        mv "$context.new" "$context"
    fi
    cp --preserve "$toolchain"/lib/swift/linux/*.so "$context/runtime"
    cp --preserve "$(command -v micromamba)" "$context"
    swift="$(sed -n 's/^FROM \(.*\) AS build$/\1/p' Dockerfile)"
    redis="$(sed -n 's/^ *image: \(redis:.*\)/\1/p' docker-compose.yml | sort --unique)"
    for stage in "swift=$swift" "slim=$swift-slim" "redis=$redis" micromamba=mambaorg/micromamba:2; do
        build --file Tests/Project/Docker/base.Dockerfile --target "${stage%=*}" --tag "${stage#*=}" "$context"
    done
}

for part; do
    case "$part" in
        images)
            make_base_images
            build --tag holdfast .
            build --target chat --tag holdfast-chat .
            ;;
        compose)
            scripts/venv.sh python
            # The namespaces end whatever the services leave, and keep their network apart from this machine's.
            unshare --mount --net --pid --fork --kill-child --mount-proc \
                .build/python-venv/bin/python -B -m pytest --quiet -p no:cacheprovider Tests/Project/Docker
            ;;
        packages)
            make_base_images
            rm -rf "$folder/dist"
            build --target packages --output "$folder/dist" .
            ls "$folder"/dist/*.{deb,tar.gz,whl}
            ;;
        *)
            echo "test-docker: the parts are images, compose and packages, not '$part'" >&2
            exit 2
            ;;
    esac
done
