/**
 * The shell functions for zypper's locks.
 * @module
 */

/** The folders of libzypp's configuration. A file hides those of the same name in later folders (zypp.conf(5)). */
const FOLDERS = "/etc/zypp /usr/etc/zypp /usr/share/zypp";

/** Defines `held`. A lock of one repository, or of some versions, is not a hold. */
export const HELD = `
  held() {
    locks=$(zypper --quiet --non-interactive locks) || return
    echo "$locks" | awk -F ' *[|] *' '$2 !~ / / && $3 ~ /^(package|.any.)$/ && $4 ~ /^.any. *$/ { print $2 }'
  }
`;

/**
 * Defines `copy_locks`, after which zypper uses a temporary copy of the host's locks, and `lock PATTERN…`, which adds
 * to that copy. Only `ZYPP_CONF` can name the copy. libzypp then reads no other configuration, so that file must
 * repeat all settings, such as the one that keeps old kernels.
 */
export const TEMPORARY_LOCKS: string = `
  print_configuration() {
    [ -z "\${ZYPP_CONF-}" ] || { cat "$ZYPP_CONF"; return; }
    {
      echo zypp.conf
      for folder in ${FOLDERS}; do
        [ ! -d $folder/zypp.conf.d ] || find $folder/zypp.conf.d/ -maxdepth 1 -name '*.conf' -printf 'zypp.conf.d/%f\\n'
      done | sort -u
    } | while IFS= read -r file; do
      for folder in ${FOLDERS}; do
        [ -e "$folder/$file" ] || continue
        # A section ends with its file.
        printf '\\n[none]\\n'; cat "$folder/$file"
        break
      done
    done
  }
  copy_locks() {
    [ ! -e "$work/locks" ] || return 0
    print_configuration >"$work/zypp.conf"
    original=$(awk -F '[ \\t]*=[ \\t]*' 'BEGIN { folder = "/etc/zypp" } { gsub(/^[ \\t]+|[ \\t\\r]+$/, "") }
      $1 == "configdir" { folder = $2 } $1 == "locksfile.path" { path = $2 }
      END { print path == "" ? folder "/locks" : path }' "$work/zypp.conf")
    { [ ! -e "$original" ] || cat "$original"; } >"$work/locks"
    printf '\\n[main]\\nlocksfile.path = %s\\n' "$work/locks" >>"$work/zypp.conf"
    export ZYPP_CONF="$work/zypp.conf"
  }
  lock() {
    copy_locks
    printf '\\ntype: package\\nmatch_type: glob\\ncase_sensitive: on\\nsolvable_name: %s\\n' "$@" >>"$work/locks"
  }
`;
