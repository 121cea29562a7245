#!/usr/bin/env bash
# Prints or sets the version. Its source is `Weir.version` in the program; the Debian package and the images take it from the built
# program. Manifests and examples cannot do that, so this script rewrites them, and a test fails if they are out of date.
#
#     bash deploy/version.sh            prints MAJOR.MINOR-BUILD
#     bash deploy/version.sh 1.2-1      sets it everywhere
#     bash deploy/version.sh --check    lists the lines that name another version, and fails if there are any
#
# Image tags are MAJOR.MINOR. Every release needs a new one, or Kubernetes rolls out nothing.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."
source_file=Sources/weir/Program/Weir.swift

# The changelog names older versions on purpose.
files() { grep -rlIE 'weir(-apps)?[:_][0-9]|newTag|^appVersion' README.md cluster deploy k8s --exclude changelog.md; }

# with_version VERSION FILE : prints the file with this version in image names, package names, Kustomize tags and the chart.
with_version() {
    sed -E -e "s/\b(weir(-apps)?:)[0-9]+\.[0-9]+/\1${1%-*}/g" \
        -e "s/\b(weir_)[0-9]+\.[0-9]+-[0-9]+/\1$1/g" \
        -e "s/^version: [0-9]+\.[0-9]+\.[0-9]+$/version: ${1/-/.}/" \
        -e "s/(newTag: \"|^appVersion: \")[0-9]+\.[0-9]+\"/\1${1%-*}\"/g" "$2"
}

current=$(sed -nE 's/^ *static let version = "(.*)"$/\1/p' "$source_file")
if [ -z "$current" ]; then
    echo "No version found in $source_file." >&2
    exit 1
elif [ $# -eq 0 ]; then
    echo "$current"
elif [ "$*" = --check ]; then
    status=0
    for file in $(files); do
        with_version "$current" "$file" | diff -U0 --label "$file" --label "expected for $current" "$file" - || status=1
    done
    [ $status -eq 0 ] || echo "To fix this, run: bash deploy/version.sh $current" >&2
    exit $status
elif [[ $* =~ ^[0-9]+\.[0-9]+-[0-9]+$ ]]; then
    sed -i -E "s/^( *static let version = )\".*\"$/\1\"$1\"/" "$source_file"
    for file in $(files); do
        text=$(with_version "$1" "$file")
        printf '%s\n' "$text" >"$file"
    done
else
    sed -n '2,9s/^# \{0,1\}//p' "${BASH_SOURCE[0]}" >&2
    exit 2
fi
