#!/usr/bin/env bash
# Builds a self-contained archive, laid out like sFlow-RT's, and prints its path:
#
#     bash deploy/tarball.sh [FOLDER]       into FOLDER, else the current one
#
# WEIR_BINARY names a program to package instead of building one. The archive has every library except glibc, 2.34 or later.
set -euo pipefail
top=$(cd "$(dirname "${BASH_SOURCE[0]}")/.." && pwd)
source "$top/deploy/packages.sh"
source "$top/deploy/contents.sh"
folder=$(realpath -m "${1:-.}")
weir=${WEIR_BINARY:-$(bash "$top/deploy/build.sh")}

work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
root=$work/weir
mkdir -p "$root"/{app,store}
install_runtime "$root"
install -m 755 -t "$root" "$top"/deploy/tarball/{start,get-app}.sh
install -D -m 644 -t "$root/conf.d" "$top/deploy/tarball/weir.conf"
install -m 644 -t "$root/share" "$top"/deploy/tarball/{defaults,transient}.conf

# The manual is one level higher than in the repository. Links to the source code become plain text.
install_examples "$root"
cp -R "$top/deploy/docs" "$root/docs"
ln -s ../docs "$root/deploy/docs"
sed -i -E -e 's#\[([^]]*)\]\(\.\./\.\./(Sources|Tests|cluster|README|\.github)[^)]*\)#\1#g' \
    -e 's#\]\(\.\./([a-z])#](../deploy/\1#g' -e 's#\]\(\.\./\.\./#](../#g' "$root"/docs/*.md

archive=$folder/weir_$("$weir" --version | cut -d ' ' -f 2)_$(uname -m).tar.gz
mkdir -p "$folder"
tar --create --directory "$work" --owner 0 --group 0 --mode u+rwX,go+rX,go-w weir | gzip "-${COMPRESSION_LEVEL:-6}" >"$archive"
echo "$archive"
