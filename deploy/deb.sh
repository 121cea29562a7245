#!/usr/bin/env bash
# Builds the Debian package and prints its path:
#
#     bash deploy/deb.sh [FOLDER]       into FOLDER, else the current one
#
# WEIR_BINARY names a program to package instead of building one; WEIR_REVISION is the package's revision (default: the
# program's build number).
set -euo pipefail
top=$(cd "$(dirname "${BASH_SOURCE[0]}")/.." && pwd)
source "$top/deploy/packages.sh"
source "$top/deploy/contents.sh"
install_missing dpkg-dev
folder=$(realpath -m "${1:-.}")
weir=${WEIR_BINARY:-$(bash "$top/deploy/build.sh")}
version=$("$weir" --version | cut -d ' ' -f 2)
version=${version%-*}-${WEIR_REVISION:-${version#*-}}
architecture=$(dpkg --print-architecture)
if ldd "$weir" | grep -q libswift; then
    echo "$weir depends on the Swift runtime libraries, which Debian does not provide: build it with deploy/build.sh" >&2
    exit 1
fi

work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
root=$work/root
mkdir -m 755 "$root"
source=$top/deploy/debian
install -D -s -m 755 "$weir" "$root/usr/bin/weir"
install_system_files "$root" lib/systemd/system vendor-completions
install_swift_licences "$root/usr/share"
install -D -m 755 -t "$root/DEBIAN" "$source"/{preinst,postinst,prerm,postrm}
(cd "$root" && find etc -type f -printf '/%p\n' | sort) >"$root/DEBIAN/conffiles"

# The packages with the program's libraries, each with the oldest version that has all functions in use. dpkg-shlibdeps requires
# the layout of a source package.
install -D /dev/null "$work/debian/control"
depends=$(cd "$work" && dpkg-shlibdeps -O "$root/usr/bin/weir" 2>"$work/log") || { cat "$work/log" >&2; exit 1; }
cat >"$root/DEBIAN/control" <<CONTROL
Package: weir
Version: $version
Architecture: $architecture
Maintainer: The Weir project <weir@localhost>
Recommends: $(printf '%s, ' "${packages_pages[@]}" | sed 's/, $//')
Section: net
Priority: optional
Depends: ${depends#shlibs:Depends=}, adduser, ca-certificates, init-system-helpers, libcurl4
Suggests: libjavascriptcoregtk-4.1-0, libsnmp40
Installed-Size: $(du -sk "$root" | cut -f1)
Description: sFlow version 5 analytics
 Receives sFlow from switches, routers and hosts, maintains real-time metrics
 and flows in memory, and serves network-wide queries over a REST API.
CONTROL
package=$folder/weir_${version}_$architecture.deb
mkdir -p "$folder"
dpkg-deb --root-owner-group "-z${COMPRESSION_LEVEL:-6}" --build "$root" "$package" >/dev/null
echo "$package"
