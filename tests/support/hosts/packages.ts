/**
 * Shell functions that make packages of Debian and their repository, in a container.
 * @module
 */

/**
 * `make_deb NAME VERSION [CONTROL_LINE…]` builds /packages/NAME into /repository, with the script in
 * `$postinst`, if that is set. `publish [SUITE]` lists the packages of /repository for apt.
 */
export const MAKE_DEBS = `
  make_deb() {
    name=$1 version=$2 && shift 2
    mkdir -p /packages/$name/DEBIAN /repository
    printf '%s\\n' "Package: $name" "Version: $version" 'Architecture: all' 'Maintainer: x' \\
      'Description: x' "$@" >/packages/$name/DEBIAN/control
    printf '#!/bin/sh\\n%s\\n' "\${postinst-}" | install /dev/stdin /packages/$name/DEBIAN/postinst
    dpkg-deb -Znone --build /packages/$name /repository/$name.deb >/dev/null
  }
  publish() (
    cd /repository
    for file in *.deb; do
      dpkg-deb --field $file
      printf '%s\\n' "Filename: ./$file" "Size: $(wc -c <$file)" "SHA256: $(sha256sum <$file | cut -c -64)" ''
    done >Packages
    printf '%s\\n' "Suite: \${1-stable}" "Date: $(date -Ru)" SHA256: \\
      " $(sha256sum <Packages | cut -c -64) $(wc -c <Packages) Packages" >Release
  )
`;
