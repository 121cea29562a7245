# shellcheck shell=bash disable=SC2154 # the caller sets top and weir, and sources packages.sh
# The contents that the packages, the archive and the image have in common.

# install_examples DIRECTORY : the files that the manual names, at the same paths as in the repository.
install_examples() {
    mkdir -p "$1"
    (cd "$top" && find -L deploy k8s -type f -regextype posix-extended -regex '(k8s|deploy/(apps|grafana|prometheus|slurm))/.*' \
        -exec cp -L --parents -t "$1" {} +)
}

# install_system_files ROOT UNIT_DIRECTORY ZSH_DIRECTORY : units, settings, the manual and shell completion, for the deb and the rpm.
install_system_files() {
    local source=$top/deploy/debian share=$1/usr/share
    install -D -m 644 -t "$1/$2" "$source"/*.service
    install -D -m 644 -t "$1/etc/weir" "$source"/{weir,coordinator,worker,ingest}.conf
    install_examples "$share/doc/weir"
    (cd "$top" && find README.md .github Sources Tests cluster deploy -type f \
        \( -name '*.md' -o -path 'deploy/docs/*' -o -name libraries.txt -o -name packages.sh \) -not -path '*/.*cache/*' -exec cp --parents -t "$share/doc/weir" {} +)
    "$weir" man | gzip -9n | install -D -m 644 /dev/stdin "$share/man/man1/weir.1.gz"
    "$weir" completion bash | install -D -m 644 /dev/stdin "$share/bash-completion/completions/weir"
    "$weir" completion zsh | install -D -m 644 /dev/stdin "$share/zsh/$3/_weir"
    "$weir" completion fish | install -D -m 644 /dev/stdin "$share/fish/vendor_completions.d/weir.fish"
    chmod -R u+rwX,go+rX,go-w "$share"
}

# install_swift_licences SHARE : the licences of what is linked into the executable.
install_swift_licences() {
    local checkouts=$scratch/release/checkouts target=$1/doc/weir/licences package
    if [ ! -d "$checkouts" ] || ! command -v swift >/dev/null; then
        echo "Warning: the licences of Swift and its packages are omitted, because deploy/build.sh has not run here." >&2
        return
    fi
    for package in "$checkouts"/*; do
        find "$package" -maxdepth 1 \( -name 'LICENSE*' -o -name 'NOTICE*' \) -exec cat {} + | install -D -m 644 /dev/stdin "$target/${package##*/}"
    done
    install -m 644 "$checkouts/swift-nio/Sources/CNIOLLHTTP/LICENSE" "$target/llhttp"
    install -m 644 "$(swift -print-target-info | sed -n 's/.*"runtimeResourcePath": "\(.*\)".*/\1/p')/../../share/swift/LICENSE.txt" "$target/swift"
}

# install_licences SHARE LIBRARY_DIRECTORY PACKAGE... : also those of these Debian packages, and of the ones that own the libraries.
# deploy/sbom.py derives the bill of materials from these files.
install_licences() {
    local libraries=("$2"/*) patterns=() library package
    for library in "${libraries[@]}"; do patterns+=("*/$(uname -m)-linux-gnu/${library##*/}"); done
    for package in "${@:3}" $(dpkg -S "${patterns[@]}" | cut -d : -f 1 | sort -u); do
        install -D -m 644 "/usr/share/doc/$package/copyright" "$1/doc/$package/copyright"
    done
    cp -R /usr/share/common-licenses "$1/"
    install_swift_licences "$1"
}

# install_runtime PREFIX : bin/weir with every library except glibc, for the archive and the rpm. It can be moved anywhere.
install_runtime() {
    local prefix=$1 name program library libraries=() glibc
    install_missing binutils ca-certificates curl gcc libc6-dev libsnmp40 patchelf python3 "${packages_apps[@]}" "${packages_pages[@]}"
    install -D -m 755 "$top/deploy/tarball/launcher.sh" "$prefix/bin/weir"
    install -D -m 644 -t "$prefix/share" "$top/deploy/tarball/environment.sh" /etc/ssl/certs/ca-certificates.crt
    install -D -s -m 755 "$weir" "$prefix/libexec/weir"
    install -m 755 /usr/bin/curl "$prefix/libexec/curl"

    # These are loaded on demand, so ldd does not list them.
    for name in libcurl.so.4 libjavascriptcoregtk-4.1.so.0 libnetsnmp.so.40; do
        libraries+=("$(PATH=$PATH:/sbin ldconfig -p | sed -n "s/.*$name .*=> //p" | head -1)")
    done
    mapfile -t -O ${#libraries[@]} libraries < <(ldd "$weir" /usr/bin/curl "${libraries[@]}" | sed -n 's/.*=> \(\/[^ ]*\) (.*/\1/p' | sort -u)
    glibc=$(dpkg -L libc6)
    for library in "${libraries[@]}"; do
        [[ $glibc == *"/${library##*/}"* ]] || install -D -m 644 -t "$prefix/lib" "$library"
    done
    install_licences "$prefix/share" "$prefix/lib" ca-certificates curl "${packages_pages[@]}"

    cc -shared -fPIC -O2 -s -Wall -Werror -o "$prefix/lib/libweir-compat.so" "$top/deploy/tarball/compat.c"
    python3 "$top/deploy/tarball/lower_glibc.py" "$prefix"/{libexec,lib}/*
    # An RPATH, unlike LD_LIBRARY_PATH, also applies to script processes and not to the system's tar and git.
    for program in "$prefix"/libexec/*; do
        # shellcheck disable=SC2016 # the loader expands it
        patchelf --force-rpath --set-rpath '$ORIGIN/../lib' "$program"
    done

    # What pages of applications load.
    sed '/^#/d' "$top/Sources/API/WebUI/libraries.txt" | cut -d ' ' -f 3- | tr ' ' '\n' | sed 's|^/usr/||' |
        (cd /usr && xargs cp -L --parents -t "$prefix")
}
