/**
 * Shell scripts that must print the same on the simulated systemd and on the real one. Each has units
 * of its own. None looks at a unit at a moment at which it changes.
 * @module
 */
import { unitProgram } from "../../../../lib/checks/repairs/units.ts";

/** The functions that the scenarios use. */
export const PRELUDE = `
  unit() { name=$1; shift; printf '%s\\n' "$@" >/etc/systemd/system/$name.service; }
  value() { systemctl show --value -p $2 -- $1; }
  state() { echo "$1: $(value $1 ActiveState) $(value $1 SubState) $(value $1 Result) $(value $1 NRestarts)"; }
  try() { systemctl "$@" 2>/dev/null; echo "$*: exit $?"; }
  mark() { id=$(value $1 InvocationID); }
  compare() { if [ "$id" = "$(value $1 InvocationID)" ]; then echo same; else echo new; fi; }
  await() { until [ "$(value $1 $2)" = $3 ]; do sleep 0.2; done; }
  soon() { unit $1 '[Service]' "ExecStart=/bin/sh -c 'sleep 1; systemctl $2'"; systemctl start $1; }
  runs='ExecStart=/bin/sleep 600'
`;

/** A script, and the lines that it prints. */
export interface SystemdScenario {
  readonly script: string;
  readonly lines: readonly string[];
}

/** The scenarios by name. */
export const SYSTEMD_SCENARIOS: Readonly<Record<string, SystemdScenario>> = {
  "a restart gives a new invocation id, and a reload does not": {
    script: `
      unit a '[Service]' "$runs" "ExecReload=/bin/sh -c '! test -e /run/a.bad'"
      try reload-or-restart a; state a; mark a
      try start a; try reload-or-restart a; compare a
      echo >/run/a.bad; try reload a; state a
      try restart a; compare a; try stop a; try try-restart a; try -q is-active a; try restart none`,
    lines: [
      "reload-or-restart a: exit 0",
      "a: active running success 0",
      "start a: exit 0",
      "reload-or-restart a: exit 0",
      "same",
      "reload a: exit 1",
      "a: active running success 0",
      "restart a: exit 0",
      "new",
      "stop a: exit 0",
      "try-restart a: exit 0",
      "-q is-active a: exit 3",
      "restart none: exit 5",
    ],
  },
  "the start of a oneshot ends with its command": {
    script: `
      unit once '[Service]' Type=oneshot "ExecStart=/bin/sh -c '! test -e /run/once.bad'"
      try restart once; state once; value once Type
      echo >/run/once.bad; try reload-or-restart once; state once`,
    lines: [
      "restart once: exit 0",
      "once: inactive dead success 0",
      "oneshot",
      "reload-or-restart once: exit 1",
      "once: failed failed exit-code 0",
    ],
  },
  "the start of a service that crashes later succeeds": {
    script: `
      unit b '[Service]' "ExecStart=/bin/sh -c 'echo broken; sleep 1; exit 1'"
      try start b; await b ActiveState failed; state b; try -q is-failed b
      journalctl --sync; case $(journalctl -q -o cat --unit=b.service) in *broken*) echo logged; esac
      try reset-failed b; state b`,
    lines: [
      "start b: exit 0",
      "b: failed failed exit-code 0",
      "-q is-failed b: exit 0",
      "logged",
      "reset-failed b: exit 0",
      "b: inactive dead success 0",
    ],
  },
  "automatic restarts are counted until a restart by hand": {
    script: `
      unit c '[Service]' Restart=on-failure RestartSec=3 \\
        "ExecStart=/bin/sh -c 'test -e /run/c.good && exec sleep 600; sleep 1; exit 1'"
      try start c; mark c; await c SubState auto-restart; state c; echo >/run/c.good
      await c SubState running; state c; compare c; try restart c; state c`,
    lines: [
      "start c: exit 0",
      "c: activating auto-restart exit-code 0",
      "c: active running success 1",
      "new",
      "restart c: exit 0",
      "c: active running success 0",
    ],
  },
  "the start limit ends a crash loop, and refuses a start until it is reset": {
    script: `
      unit d '[Service]' Restart=on-failure "$runs" "ExecStartPre=/bin/sh -c 'test -e /run/d.good'"
      try start d; await d ActiveState failed; state d; echo >/run/d.good
      try restart d; try reset-failed d; try restart d; state d`,
    lines: [
      "start d: exit 1",
      "d: failed failed exit-code 5",
      "restart d: exit 1",
      "reset-failed d: exit 0",
      "restart d: exit 0",
      "d: active running success 0",
    ],
  },
  "a unit with Requires= restarts with its service, and stays down after a failed start": {
    script: `
      unit e '[Service]' "$runs" "ExecStartPre=/bin/sh -c '! test -e /run/e.bad'"
      unit f '[Unit]' Requires=e.service After=e.service '[Service]' "$runs"
      try start f; state e; value e RequiredBy; mark f
      try restart e; await f ActiveState active; compare f
      echo >/run/e.bad; try restart e; state f; try start f
      rm /run/e.bad; try reset-failed e; try restart e; state f
      try start f; try stop e; state f`,
    lines: [
      "start f: exit 0",
      "e: active running success 0",
      "f.service",
      "restart e: exit 0",
      "new",
      "restart e: exit 1",
      "f: inactive dead success 0",
      "start f: exit 1",
      "reset-failed e: exit 0",
      "restart e: exit 0",
      "f: inactive dead success 0",
      "start f: exit 0",
      "stop e: exit 0",
      "f: inactive dead success 0",
    ],
  },
  "a unit with Requires= outlives a crash of its service, and follows its automatic restart": {
    script: `
      unit g '[Service]' Restart=on-failure RestartSec=3 \\
        "ExecStart=/bin/sh -c 'test -e /run/g.good && exec sleep 600; sleep 2; exit 1'"
      unit h '[Unit]' Requires=g.service After=g.service '[Service]' "$runs"
      try start h; mark h; await g SubState auto-restart; state h; echo >/run/g.good
      await g SubState running; await h SubState running; compare h`,
    lines: ["start h: exit 0", "h: active running success 0", "new"],
  },
  "a unit with PartOf= follows each restart and stop, even a restart that fails": {
    script: `
      unit j '[Service]' "$runs" "ExecStartPre=/bin/sh -c '! test -e /run/j.bad'"
      unit k '[Unit]' PartOf=j.service After=j.service '[Service]' "$runs"
      try start j k; value j ConsistsOf; mark k
      echo >/run/j.bad; try restart j; await k ActiveState active; compare k
      rm /run/j.bad; try start j; try stop j; try start j; state k`,
    lines: [
      "start j k: exit 0",
      "k.service",
      "restart j: exit 1",
      "new",
      "start j: exit 0",
      "stop j: exit 0",
      "start j: exit 0",
      "k: inactive dead success 0",
    ],
  },
  "a socket fails with the start limit of its service, and does not start while that runs": {
    script: `
      unit l '[Service]' Restart=on-failure "$runs" "ExecStartPre=/bin/sh -c 'test -e /run/l.good'"
      printf '%s\\n' '[Socket]' ListenStream=/run/l >/etc/systemd/system/l.socket
      try start l.socket; value l TriggeredBy; try start l; await l ActiveState failed
      value l.socket ActiveState; echo >/run/l.good; try reset-failed l; try start l
      try start l.socket; try stop l; try start l.socket; value l.socket SubState`,
    lines: [
      "start l.socket: exit 0",
      "l.socket",
      "start l: exit 1",
      "failed",
      "reset-failed l: exit 0",
      "start l: exit 0",
      "start l.socket: exit 1",
      "stop l: exit 0",
      "start l.socket: exit 0",
      "listening",
    ],
  },
  "a timer that has loaded a bad file stays active, and waits again only after a restart": {
    script: `
      unit m '[Service]' "$runs"
      at() { printf '%s\\n' '[Timer]' OnCalendar=$1 >/etc/systemd/system/m.timer; systemctl daemon-reload; }
      at daily; try start m.timer; at dialy; value m.timer LoadState; try restart m.timer
      at daily; value m.timer ActiveState; value m.timer SubState
      try restart m.timer; value m.timer SubState`,
    lines: [
      "start m.timer: exit 0",
      "bad-setting",
      "restart m.timer: exit 1",
      "active",
      "elapsed",
      "restart m.timer: exit 0",
      "waiting",
    ],
  },
  "a reload that hangs times out, and leaves its service running": {
    script: `
      unit n '[Service]' "$runs" 'ExecReload=/bin/sleep 600' TimeoutStartSec=2
      try start n; try reload n; state n; value n ReloadResult; try restart n; value n ReloadResult`,
    lines: [
      "start n: exit 0",
      "reload n: exit 1",
      "n: active running success 0",
      "timeout",
      "restart n: exit 0",
      "success",
    ],
  },
  "a restart is merged with a running reload, and a stop cancels a reload or a start": {
    script: `
      unit o '[Service]' "$runs" 'ExecReload=/bin/sleep 600' \\
        "ExecStartPre=/bin/sh -c '! test -e /run/o.slow || sleep 600'"
      try start o; mark o; soon o1 'restart o'; try reload-or-restart o; compare o
      soon o2 'stop o'; systemctl reload-or-restart o 2>&1; await o2 ActiveState inactive
      echo >/run/o.slow; soon o3 'stop o'; systemctl restart o 2>&1`,
    lines: [
      "start o: exit 0",
      "reload-or-restart o: exit 0",
      "new",
      "Job for o.service canceled.",
      "Job for o.service canceled.",
    ],
  },
  "a change retries a cancelled job twice, lets the stop finish, and retries no failed job": {
    script: `
      change() { (${unitProgram("reload", "").script.text}) >/dev/null; echo "$*: exit $?"; }
      unit p '[Service]' "$runs" 'ExecReload=/bin/sleep 600' 'ExecStop=/bin/sleep 2'
      try start p; soon p1 'stop p'; change reload-or-restart p; state p; state p1
      unit q '[Service]' "$runs" "ExecStartPre=/bin/sh -c 'echo q >>/run/q; systemctl start q1; sleep 600'"
      unit q1 '[Service]' "ExecStart=/bin/sh -c 'sleep 1; systemctl stop q'"
      change restart q; cat /run/q
      unit r '[Service]' "$runs" "ExecStartPre=/bin/sh -c 'echo r >>/run/r; exit 1'"
      change restart r; cat /run/r`,
    lines: [
      "start p: exit 0",
      "reload-or-restart p: exit 0",
      "p: active running success 0",
      "p1: inactive dead success 0",
      "restart q: exit 1",
      ...["q", "q", "q"],
      "restart r: exit 1",
      "r",
    ],
  },
  "a linked unit keeps its old command until the units are reloaded": {
    script: `
      printf '%s\\n' '[Service]' "$runs" >/run/i.service; ln -s /run/i.service /etc/systemd/system/i.service
      try start i; value i FragmentPath; value i NeedDaemonReload; sleep 1
      printf '%s\\n' '[Service]' "$runs" ExecStartPre=/bin/false >/run/i.service
      value i NeedDaemonReload; try restart i; try daemon-reload; value i NeedDaemonReload; try restart i`,
    lines: [
      "start i: exit 0",
      "/etc/systemd/system/i.service",
      "no",
      "yes",
      "restart i: exit 0",
      "daemon-reload: exit 0",
      "no",
      "restart i: exit 1",
    ],
  },
};
