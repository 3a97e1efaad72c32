/**
 * The shell functions that restart the sockets and timers which a reload of systemd has left dead (see
 * `probes/unit_triggers.ts`).
 *
 * A unit is _stale_ if systemd has loaded other addresses, permissions or times for it since it became active. To know that,
 * the scripts append what is loaded to a file before and after each reload. The file outlives a killed script, so
 * the next reload finishes its work. Each line names one activation, so a restart by anybody makes it obsolete.
 * @module
 */
import { ACCESS_SETTINGS } from "../probes/loaded_units.ts";
import { HAS_NEXT_DATE } from "../probes/unit_triggers.ts";

/**
 * Defines these functions:
 * - `note_units` records what systemd has loaded.
 * - `revive_units PATTERN…` restarts the stale units that need it. It fails only for a unit that matches a pattern,
 *   and leaves out the units of `--except=UNIT` and their sockets. It restarts a service only with a socket that
 *   matches a `--restored=PATTERN`. With `--reviewed`, it leaves out the units that systemd cannot load.
 * - `revive_sockets SERVICE` stops a service if a socket of it is stale, and restarts that socket.
 * - `restart_with_service RUN SOCKET SERVICE` stops the service and restarts the socket. `RUN` runs systemctl.
 *
 * Their jobs ignore requirements, since systemd would otherwise also restart the services that require a unit.
 */
export const STALE_UNITS: string = `
notes=/run/gossipcheck-loaded-settings
${HAS_NEXT_DATE}
property() { value=$(systemctl show -p "$1" -- "$2"); printf '%s\\n' "\${value#*=}"; }
list_related() {
  related=$(property "$1" "$2")
  # systemctl quotes a name with a backslash.
  case $related in *'"'*) related=$(printf '%s' "$related" | sed 's/"//g; s/\\\\\\\\/\\\\/g') ;; esac
  printf '%s\\n' "$related"
}
describe_units() {
  {
    systemctl show --state="$1" -p Id,ActiveEnterTimestampMonotonic,Listen,TimersCalendar,TimersMonotonic \\
      -p ${ACCESS_SETTINGS.join()} '*.socket' '*.timer'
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
  for service in $(list_related Triggers "$1"); do
    case $(property ActiveState "$service") in inactive | failed) ;; *) printf '%s\\n' "$service" ;; esac
  done
}
should_fire() {
  [ "$(property SubState "$1")" != waiting ] && [ "$(property SubState "$1")" != running ] || return
  case $(property TimersMonotonic "$1") in *OnUnit*) return 0 ;; esac
  has_next_date "$1"
}
run_job() { systemctl --no-ask-password --job-mode=ignore-requirements "$@" >/dev/null 2>&1; }
is_rejected() { case $(property LoadState "$1") in bad-setting | error) ;; *) return 1 ;; esac; }
restart_with_service() {
  # A unit that systemd cannot load would not start again.
  for needed in "$2" "$3"; do
    ! is_rejected "$needed" || { printf '%s\\n' "systemd cannot load $needed"; return 1; }
  done
  others=
  for other in $(list_related TriggeredBy "$3"); do
    case $other in "$2") ;; *.socket) ! systemctl -q is-active -- "$other" || others="$others $other" ;; esac
  done
  # Any socket that listens starts the service again for the next connection, and systemd then refuses the others.
  for _ in 1 2 3 4 5; do
    "$1" stop -- "$2" $others "$3"
    systemctl reset-failed -- "$2" $others "$3" 2>/dev/null
    "$1" start -- "$2" $others && return
    [ -n "$others" ] || break
  done
  return 1
}
restart_stale() {
  systemctl reset-failed -- "$1" 2>/dev/null
  if [ -n "$2" ]; then restart_with_service run_job "$1" "$2"; else run_job restart -- "$1"; fi
  if [ $? = 0 ]; then
    printf '%s\\n' "restarted $1, which needs that for its new settings"
  else
    printf '%s\\n' "error: $1 does not start with its new settings; see journalctl -u $1"
    return 1
  fi
}
is_gone() { case $(property LoadState "$1") in not-found | masked) ;; *) return 1 ;; esac; }
revive() {
  ! is_gone "$1" || return 0
  case $1 in *.timer) should_fire "$1" || return 0 ;; esac
  [ -n "$holder" ] || { restart_stale "$1"; return; }
  [ -n "$is_restored" ] || { printf '%s\\n' "$1 was not restarted, since $holder runs"; return 0; }
  restart_stale "$1" "$holder"
  outcome=$?
  systemctl reset-failed -- "$holder" 2>/dev/null
  if systemctl --no-ask-password start -- "$holder" >/dev/null 2>&1; then return "$outcome"; fi
  printf '%s\\n' "error: $holder does not start again; see journalctl -u $holder"
  return 1
}
revive_units() {
  result=0
  for stale in $(list_stale); do
    is_own= is_restored= holder=
    case $stale in *.socket) holder=$(find_holder "$stale") ;; esac
    for pattern; do
      case $pattern in "--except=$stale" | "--except=$holder") continue 2 ;; esac
      [ "$pattern" != --reviewed ] || ! is_rejected "$stale" || continue 2
      case --restored=$stale in $pattern) is_restored=1 ;; esac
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
    is_gone "$stale" || restart_stale "$stale" "$1" || return
  done
}`;
