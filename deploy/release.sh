#!/usr/bin/env bash
# Builds a release into an empty folder: deb, rpm, archive, image, Helm chart, bill of materials and SHA256SUMS.
#
#     bash deploy/release.sh FOLDER [TAG]       TAG, if given, must be v and the version
#
# It needs Debian 12, Swift, Helm, and one of podman, buildah and docker. WEIR_BINARY names a program to package instead of building one.
set -euo pipefail
top=$(cd "$(dirname "${BASH_SOURCE[0]}")/.." && pwd)
fail() {
    echo "$1" >&2
    exit 1
}
if [ $# -lt 1 ] || [ $# -gt 2 ] || [[ $1 == -* ]]; then
    sed -n '2,6s/^# \{0,1\}//p' "${BASH_SOURCE[0]}" >&2
    exit 2
fi
folder=$(realpath -m "$1")
version=$(bash "$top/deploy/version.sh")
[ "${2:-v$version}" = "v$version" ] || fail "The tag is $2, but the source has version $version: tag it v$version, or run deploy/version.sh."
[ -z "$(ls -A "$folder" 2>/dev/null)" ] || fail "$folder is not empty: name a new folder."
command -v helm >/dev/null || fail "helm was not found in PATH: https://helm.sh/docs/intro/install/"
bash "$top/deploy/version.sh" --check
WEIR_BINARY=$(realpath -e "${WEIR_BINARY:-$(bash "$top/deploy/build.sh")}")
export WEIR_BINARY
[ "$("$WEIR_BINARY" --version)" = "weir $version" ] || fail "$WEIR_BINARY is not version $version: build it again."

mkdir -p "$folder"
cd "$folder"
image=weir-image_${version}_$(uname -m).tar
{
    bash "$top/deploy/image.sh" --output "$image"
    bash "$top/deploy/deb.sh"
    bash "$top/deploy/rpm.sh"
    archive=$(bash "$top/deploy/tarball.sh")
    helm package "$top/k8s/chart"
} >&2
python3 "$top/deploy/sbom.py" "$version" "$archive" "$image" >"weir_${version}_$(uname -m).cdx.json"
gzip -n "-${COMPRESSION_LEVEL:-6}" "$image"
sha256sum weir* | tee SHA256SUMS
