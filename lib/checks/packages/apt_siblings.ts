/**
 * The shell functions that let apt install a version together with its siblings.
 *
 * apt takes only the candidate version of a dependency, so it refuses an older `redis-server`, which needs
 * `redis-tools` of its own version. A _sibling_ is a package that is tied to another one by a dependency with an
 * upper bound, in either direction. A temporary pin makes its matching version the candidate. apt still decides
 * whether it needs the sibling, marks it as automatically installed, and leaves it alone if it is on hold.
 * @module
 */

/** An awk program. From lines of `OWNER VERSION DEPENDENCIES`, it prints `OWNER NAME VERSION` for each upper bound. */
const BOUNDS = `
  {
    owner = $1; own = $2; $1 = $2 = ""
    sub(/:.*/, "", owner)
    for (n = split($0, all, /[,|]/); n > 0; n--) {
      gsub(/[()]/, " ", all[n]); sub(/[<>=]+/, "& ", all[n])
      split(all[n], part, " "); sub(/:.*/, "", part[1])
      if (part[2] ~ /^[<=]/) print owner, part[1], (part[2] == "=" ? part[3] : own)
    }
  }
`;

/**
 * Defines `pin_siblings`, which pins the siblings of the packages in `$pinned` for all later calls of apt. It
 * fails if there are none. `$work/lowered` gets those that may be downgraded with their package.
 */
export const APT_SIBLINGS: string = `
  read_bounds() { awk '${BOUNDS}'; }
  # A negative priority forbids a version.
  is_offered() {
    apt-cache -o APT::Cmd::Pattern-Only=true policy "$1" |
      awk -v version="$2" '{ sub(/[*]+/, "") } $1 "" == version "" && $2 ~ /^[0-9]/ { is = 1 } END { exit !is }'
  }
  # Prints NAME=VERSION for the neighbours of a package, whose fields are on stdin.
  list_neighbours() {
    awk '/^Version:/ { version = $2 } sub(/^(Pre-)?Depends:/, "") { all = all "," $0 } /^$/ { exit }
      END { print "-", version, all }' | read_bounds | awk '{ print $2 "=" $3 }'
    awk -v name="\${1%%[:=]*}" -v version="\${1#*=}" '$2 == name { print $1 "=" version }' "$work/bounds"
  }
  list_siblings() (
    seen=" \${1%%[:=]*} "
    packages=$(if [ -n "$package_file" ]; then dpkg-deb -f "$package_file"; else apt-cache show "$1"; fi | list_neighbours "$1")
    set -- $packages
    while [ $# != 0 ]; do
      next=$1; shift
      case $seen in *" \${next%=*} "*) continue ;; esac
      is_offered "\${next%=*}" "\${next#*=}" || continue
      seen="$seen\${next%=*} "
      echo "\${next%=*} \${next#*=}"
      packages=$(apt-cache show "$next" | list_neighbours "$next")
      set -- "$@" $packages
    done
  )
  pin_siblings() {
    [ -n "$pinned" ] && [ ! -e "$work/siblings" ] || return
    dpkg-query -W -f '\${Package} \${Version} \${Pre-Depends},\${Depends}\\n' | read_bounds >"$work/bounds"
    for each in $installs; do
      case "$pinned " in *" \${each%%[:=]*} "*) ;; *) continue ;; esac
      list_siblings "$each" >"$work/found"
      case "$downgrades " in *" \${each%%[:=]*} "*) cut -d ' ' -f 1 "$work/found" >>"$work/lowered" ;; esac
      cat "$work/found"
    done >"$work/siblings"
    [ -s "$work/siblings" ] || return
    eval "$(apt-config shell preferences Dir::Etc::Preferences/f)"
    awk '{ printf "Package: %s %s:any\\nPin: version %s\\nPin-Priority: 1001\\n\\n", $1, $1, $2 }' "$work/siblings" >"$work/pins"
    [ ! -f "$preferences" ] || cat "$preferences" >>"$work/pins"
    echo "Dir::Etc::Preferences \\"$work/pins\\";" >>"$work/apt.conf"
  }
`;
