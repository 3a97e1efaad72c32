/**
 * The shell functions that ask the package manager's resolver before a transaction, and refuse one that
 * would remove or downgrade a package that no check names. A dry run and a real run use the same ones.
 * @module
 */

/** The exit code of `PACKAGE_SCRIPT` if it refuses a transaction before starting it. */
export const REFUSED_STATUS = 65;

/**
 * An awk program that compares `$work/plan` with the operands. It either prints the changes, or prints why
 * the plan is refused and fails. A package that is both installed and removed, such as a kernel, counts as
 * upgraded.
 */
const JUDGE = `
  function bare(text) { sub(/[=:].*/, "", text); return text }
  function add(list, item) { return list (list == "" ? "" : ", ") item }
  function refuse(text) { print "the package manager would " text; exit 1 }
  BEGIN {
    for (n = split(installs, words, " "); n > 0; n--) wanted[bare(words[n])] = 1
    for (n = split(removals, words, " "); n > 0; n--) unwanted[bare(words[n])] = 1
    for (n = split(downgrades, words, " "); n > 0; n--) lowered[bare(words[n])] = 1
  }
  FILENAME ~ /before$/ { old[bare($1)] = old[$1] = $2; next }
  FILENAME ~ /alone$/ { needed[$2] = 1; next }
  { action[++count] = $1; name[count] = $2; label[count] = $2 "." $3; version[count] = $4 }
  $1 != "remove" { comes[bare($2)] = comes[$2 "." $3] = 1 }
  END {
    for (i = 1; i <= count; i++) {
      own = bare(name[i])
      if (action[i] == "downgrade" && !(own in lowered)) older = add(older, name[i] " to " version[i])
      else if (action[i] != "remove") {
        if (!(own in wanted || label[i] in wanted || own in old)) others = add(others, name[i])
        if (compares && !(name[i] in needed || own in old)) spare = add(spare, name[i])
      } else if (!(own in comes || own in unwanted || label[i] in unwanted)) lost = add(lost, name[i])
    }
    for (each in wanted) {
      plain = each; sub(/[.][^.]*$/, "", plain)
      if (!(each in comes || each in old || plain in old)) skipped = add(skipped, each)
    }
    if (older != "") refuse("downgrade " older ", which needs a check with allow_downgrade: true")
    if (lost != "") refuse("also remove " lost ", which needs a check with absent: true")
    if (skipped != "") refuse(others == "" ? "leave out " skipped : "install " others " in place of " skipped)
    if (spare != "") refuse("install " spare " in its place, since another package needs one of them")
    for (i = 1; i <= count; i++) {
      own = bare(name[i])
      # A second architecture comes beside the first.
      isNew = !(name[i] in old) || old[name[i]] == version[i]
      if (action[i] != "remove") print name[i], (isNew ? version[i] " (new)" : old[name[i]] " -> " version[i])
      else if (!(own in comes)) print name[i], version[i], "(removed)"
    }
  }
`;

/**
 * Defines `preview_changes`, which writes the changes for `$installs` and `$removals` to `$work/preview`.
 * If it fails with `REFUSED_STATUS`, `$work/refusal` has the reason. It needs `$work/before`, and the
 * `resolve` and `dependents` of a manager.
 */
export const RESOLVER: string = `
refuse() { echo "$1" >"$work/refusal"; return ${REFUSED_STATUS}; }
is_released() { case "$holds $unholds " in *" $1 "*) ;; *) return 1 ;; esac; }
advise_hold() { echo "$1 is on hold; to change it, set \\"hold\\" in its check"; }
# Reads the lines in which a manager explains a problem. Without any, its failure has another cause.
refuse_with() {
  problem=$(tr -s ' \\t\\n' ' ' <"$work/problem" | cut -c -600 | sed 's/^ //; s/ $//')
  [ -n "$problem" ] || return $((status == 0 ? 1 : status))
  for each in $(held | cut -d ' ' -f 1 | sort -u); do
    ! is_released "$each" || continue
    case "$installs$removals " in *" $each"[\\ =]*) problem="\${problem%.}; $(advise_hold "$each")"; continue ;; esac
    [ -n "$holds" ] || continue
    case $problem in *" $each "* | *" $each-"[0-9]*) problem="$problem; $each is on hold, so move both in one check" ;; esac
  done
  refuse "$manager refuses: $problem"
}
refuse_needed() {
  [ -s "$work/dependents" ] || return 0
  refuse "it is needed by $(sort -u "$work/dependents" | xargs | sed 's/ /, /g'), which a repair does not remove"
}
# Prints the new packages of the plan that match $forbidden, other than those of $installs.
find_forbidden() {
  while read -r _ name architecture version; do
    grep -qxF "$name $version (new)" "$work/preview" || continue
    own=\${name%%:*}
    case "$installs " in *" $name"[\\ =:]* | *" $own.$architecture"[\\ =]*) continue ;; esac
    case $name:$architecture in
    *:*:*) architecture=\${name#*:} ;;
    *:-) architecture=$(dpkg --print-architecture) ;;
    esac
    for pattern in $forbidden; do
      for label in "$own" "$own:$architecture" "$own.$architecture"; do
        case $pattern in *=*) label="$label=\${version#*:}" ;; esac
        case $label in $pattern) echo "$name"; continue 3 ;; esac
      done
    done
  done <"$work/plan"
}
# The resolver is asked again without each forbidden package, which may be recommended, or one of several.
preview_changes() {
  judge_plan || return
  while [ -n "$forbidden" ] && brought=$(find_forbidden | xargs) && [ -n "$brought" ]; do
    earlier=$omitted
    omitted=$(printf '%s\\n' $omitted $brought | sort -u | xargs)
    [ "$omitted" != "$earlier" ] && judge_plan && continue
    names=$(echo $installs | sed 's/=[^ ]*//g; s/ /, /g')
    refuse "$names would bring $(echo $omitted | sed 's/ /, /g'), which another check wants absent"
    return
  done
}
judge_plan() {
  compares=
  : >"$work/alone"
  if [ -z "$installs" ]; then
    dependents >"$work/dependents"
    refuse_needed || return
  elif [ -n "$removals" ] && (removals= purges=; resolve); then
    # A resolver may make up for a removal by a package that nobody has named.
    compares=1
    cp "$work/plan" "$work/alone"
  fi
  resolve || return
  awk -v installs="$installs" -v removals="$removals" -v downgrades="$downgrades" -v compares=$compares '${JUDGE}' \\
    "$work/before" "$work/alone" "$work/plan" >"$work/preview" || refuse "$(cat "$work/preview")"
}
`;
