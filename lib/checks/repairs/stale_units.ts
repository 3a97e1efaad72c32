/**
 * The shell functions that restart the sockets and timers which a reload of systemd has left dead (see
 * `probes/unit_triggers.ts`).
 *
 * A unit is _stale_ if systemd has loaded other addresses or times for it since it became active. To know that,
 * the scripts append what is loaded to a file before and after each reload. The file outlives a killed script, so
 * the next reload finishes its work. Each line names one activation, so a restart by anybody makes it obsolete.
 * @module
 */
import { HAS_NEXT_DATE } from "../probes/unit_triggers.ts";

/**
 * Defines these functions:
 * - `note_units` records what systemd has loaded.
 * - `revive_units PATTERN…` restarts the stale units that need it. It fails only for a unit that matches a pattern,
 *   and leaves out the units of `--except=UNIT`. It never restarts or stops a service.
 * - `revive_sockets SERVICE` stops a service if a socket of it is stale, and restarts that socket.
 */
export const STALE_UNITS: string = `
notes=/run/gossipcheck-loaded-units
${HAS_NEXT_DATE}
property() { value=$(systemctl show -p "$1" -- "$2"); printf '%s\\n' "\${value#*=}"; }
describe_units() {
  {
    systemctl show --state="$1" -p Id,ActiveEnterTimestampMonotonic,Listen,TimersCalendar,TimersMonotonic \\
      '*.socket' '*.timer'
    echo
  } | while read -r line; do
    case $line in
    Id=*) id=\${line#*=} ;;
    ActiveEnter*) since=\${line#*=} ;;
    '') [ -z "$id" ] || printf '%s\\n' "$id $since $settings;"; id= settings= ;;
    *) settings="$settings|\${line% ; next_elapse=*}" ;;
    esac
  done
}
note_units() {
  [ -w /run ] || return 0
  noted=$(cat "$notes" 2>/dev/null)
  describe_units active | while read -r line; do
    case $noted in *"$line"*) ;; *) printf '%s\\n' "$line" >>"$notes" ;; esac
  done
}
list_stale() {
  [ -f "$notes" ] || return 0
  loaded=$(describe_units active,failed)
  while read -r id since settings; do
    case $loaded in
    *"$id $since $settings"*) ;;
    *"$id $since "*) printf '%s\\n' "$id" ;;
    esac
  done <"$notes" | sort -u
}
find_holder() {
  [ "$(property Accept "$1")" != yes ] || return 0
  for service in $(property Triggers "$1"); do
    case $(property ActiveState "$service") in inactive | failed) ;; *) printf '%s\\n' "$service" ;; esac
  done
}
should_fire() {
  [ "$(property SubState "$1")" != waiting ] && [ "$(property SubState "$1")" != running ] || return
  case $(property TimersMonotonic "$1") in *OnUnit*) return 0 ;; esac
  has_next_date "$1"
}
revive() {
  case $(property LoadState "$1") in not-found | masked) return 0 ;; esac
  case $1 in
  *.timer) should_fire "$1" || return 0 ;;
  *) holder=$(find_holder "$1")
    [ -z "$holder" ] || { printf '%s\\n' "$1 keeps its old addresses while $holder runs"; return 0; } ;;
  esac
  systemctl reset-failed -- "$1" 2>/dev/null
  # By default, systemd would also restart the services that require the unit.
  if systemctl --no-ask-password --job-mode=ignore-requirements restart -- "$1" >/dev/null 2>&1; then
    printf '%s\\n' "restarted $1, which needs that for its new settings"
  else
    printf '%s\\n' "error: $1 does not start with its new settings; see journalctl -u $1"
    return 1
  fi
}
revive_units() {
  result=0
  for stale in $(list_stale); do
    is_own=
    for pattern; do
      case $pattern in "--except=$stale") continue 2 ;; esac
      case $stale in $pattern) is_own=1 ;; esac
    done
    if [ -n "$is_own" ]; then revive "$stale" || result=1; else revive "$stale" | grep '^restarted '; fi
  done
  return "$result"
}
revive_sockets() {
  for stale in $(list_stale); do
    case $stale in *.timer) continue ;; esac
    [ "$(find_holder "$stale")" = "$1" ] || continue
    systemctl --no-ask-password stop -- "$1" && revive "$stale" || return
  done
}`;
