#!/usr/bin/env bash
# Builds the container image without a registry, using podman, buildah or docker, whichever is installed:
#
#     bash deploy/image.sh                        weir:VERSION in the tool's local image store
#     bash deploy/image.sh --output weir.tar      also saves it to a file, for `podman load`, `docker load`, `ctr images import`
#     bash deploy/image.sh --apps FOLDER          weir-apps:VERSION, which includes the applications in FOLDER
#
# WEIR_BINARY names a binary to package instead of building one.
set -euo pipefail
top=$(cd "$(dirname "${BASH_SOURCE[0]}")/.." && pwd)
output=
apps=
while [ $# -gt 0 ]; do
    case "$1 $#" in
    '--output '[2-9]) output=$(realpath -m "$2") ;;
    '--apps '[2-9]) apps=$(realpath -e "$2") ;;
    *)
        sed -n '2,8s/^# \{0,1\}//p' "${BASH_SOURCE[0]}"
        exit 2
        ;;
    esac
    shift 2
done
for tool in podman buildah docker none; do
    command -v "$tool" >/dev/null && break
done
if [ "$tool" = none ]; then
    echo "None of podman, buildah and docker is installed. On Debian: apt-get install buildah" >&2
    exit 1
fi
# Docker's client requires a running daemon.
if [ "$tool" = docker ] && ! docker version >/dev/null 2>&1; then
    echo "Cannot reach the Docker daemon. Start it (as root: systemctl start docker), check that you are in the" >&2
    echo "docker group, or use another tool. On Debian: apt-get install buildah" >&2
    exit 1
fi
weir=${WEIR_BINARY:-$(bash "$top/deploy/build.sh")}

context=$(mktemp -d)
trap 'rm -rf "$context"' EXIT
root=$context/root
mkdir -p "$root"/{usr/bin,etc,tmp} "$context/own/data"
install -s -m 755 "$weir" "$root/usr/bin/weir"
# The engine of scripts is loaded when the first one starts. It is larger than all the rest, so that it has an image of its own.
programs=("$weir")
source "$top/deploy/packages.sh"
source "$top/deploy/contents.sh"
if [ -n "$apps" ]; then
    install_missing "${packages_apps[@]}"
    engine=$(ldconfig -p | sed -n 's/.*libjavascriptcoregtk-4.1.so.0 .*=> //p' | head -1)
    install -D -m 755 "$(readlink -f "$engine")" "$root/usr/lib/weir/${engine##*/}"
    programs+=("$engine")
    cp -RL "$apps" "$root/apps"
    chmod -R u+rwX,go+rX "$root/apps"
fi
# These are loaded by the first web hook and by snmp.ifname, so ldd does not list them.
install_missing libcurl4 libsnmp40
for name in libcurl.so.4 libnetsnmp.so.40; do
    library=$(ldconfig -p | sed -n "s/.*$name .*=> //p" | head -1)
    install -D -m 755 "$(readlink -f "$library")" "$root/usr/lib/weir/$name"
    programs+=("$library")
done
# Libraries and the loader are copied to the paths where the loader searches. glibc is not linked statically, because it could not
# resolve host names then.
ldd "${programs[@]}" | sed -n 's/[^/]*\(\/[^ ]*\) (.*/\1/p' | sort -u | while read -r library; do
    case "$library" in
    # The executable names the loader's path: /lib64 on x86-64, /lib on aarch64.
    */ld-linux*) target=$library ;;
    *) target=/usr/lib/weir/${library##*/} ;;
    esac
    install -D -m 755 "$(readlink -f "$library")" "$root$target"
done
# What pages of applications load.
install_missing "${packages_pages[@]}"
sed '/^#/d' "$top/Sources/API/WebUI/libraries.txt" | cut -d ' ' -f 3- | tr ' ' '\n' | xargs cp -L --parents -t "$root"
# For https web hooks, syslog over TLS and scripts.
install_missing ca-certificates
install -D -m 644 /etc/ssl/certs/ca-certificates.crt "$root/etc/ssl/certs/ca-certificates.crt"
install_licences "$root/usr/share" "$root/usr/lib/weir" ca-certificates "${packages_pages[@]}"
printf '/usr/lib/weir\n' >"$root/etc/ld.so.conf"
ldconfig -r "$root"
printf 'hosts: files dns\n' >"$root/etc/nsswitch.conf"
printf 'weir:x:6343:6343:Weir:/:/usr/bin/weir\n' >"$root/etc/passwd"
printf 'weir:x:6343:\n' >"$root/etc/group"
chmod 1777 "$root/tmp"

# The full name that containerd uses for `weir:VERSION`, also in a pod's specification; podman would use localhost/.
name=docker.io/library/weir${apps:+-apps}:$("$weir" --version | sed 's/^weir \([0-9.]*\).*/\1/')
cp "$top/deploy/Containerfile" "$context/"
[ -z "$apps" ] || echo 'ENV WEIR_APPS_DIR=/apps' >>"$context/Containerfile"
case "$tool" in
buildah) buildah build --isolation chroot --format docker -q -t "$name" -f "$context/Containerfile" "$context" >/dev/null ;;
podman) podman build --isolation chroot --format docker -q -t "$name" -f "$context/Containerfile" "$context" >/dev/null ;;
docker) docker build -q -t "$name" -f "$context/Containerfile" "$context" >/dev/null ;;
esac
if [ -n "$output" ]; then
    rm -f "$output"
    case "$tool" in
    buildah) buildah push -q "$name" "docker-archive:$output:$name" ;;
    podman) podman save -q --format docker-archive -o "$output" "$name" ;;
    docker) docker save -o "$output" "$name" ;;
    esac
fi
echo "${name##*/} by $tool, $(du -sm "$root" | cut -f1) MB${output:+, in $output}"
