/** The check types `service` and `failed_units` beside systemd, OpenRC and init scripts. */
import { assertEquals, assertMatch, assertNotMatch } from "@std/assert";
import type { Container } from "../support/hosts/container.ts";
import {
  assertRows,
  containerTest,
  passIf,
  type Row,
  succeeds,
} from "../support/hosts/container_checks.ts";
import { unpack } from "../support/hosts/debian_root.ts";
import { serverRoot } from "../support/hosts/server_root.ts";
import { logDaemon } from "../support/log_daemon.ts";
import type { CommandLine } from "../support/process.ts";

const service = (name: string, more = {}) => ({ type: "service", name, ...more });
const FAILED_UNITS = { type: "failed_units" };

/** Rows for both values of a field. */
function both(name: string, field: string, value: boolean): Row[] {
  return [true, false].map((each) => [service(name, { [field]: each }), passIf(each === value)]);
}

/** Defines `unit NAME LINE...`, which writes a unit file; a service sleeps unless a line says more. */
const UNIT = `
  cd /lib/systemd/system
  wanted='[Install]
WantedBy=multi-user.target'
  unit() {
    file=$1
    shift
    printf '%s\\n' '[Service]' 'ExecStart=sleep infinity' "$@" >"$file"
  }
`;

/** Makes a unit in each state of `systemctl is-enabled`, but for those that last until a reboot. */
const UNIT_FILES = `${UNIT}
  unit on.service "$wanted" Alias=on-alias.service
  unit off.service "$wanted"
  ln -s off.service off-alias.service
  unit fixed.service
  unit vendor.service
  ln -s ../vendor.service multi-user.target.wants/
  unit indirect.service '[Install]' Also=off.service
  unit masked.service "$wanted"
  unit /opt/linked.service "$wanted"
  unit many@.service "$wanted"
  unit 8.2.service "$wanted"
  unit runtime.service "$wanted"
  printf '%s\\n' '[Timer]' OnBootSec=9d Unit=off.service '[Install]' WantedBy=timers.target >on.timer
  systemctl -q enable on on.timer masked many@a 8.2.service
  systemctl -q mask masked
  systemctl -q link /opt/linked.service
`;

/** What `systemctl is-enabled` prints, and whether a boot starts the unit. */
const UNIT_FILE_STATES: Readonly<Record<string, readonly [string, boolean]>> = {
  "on": ["enabled", true],
  "on.service": ["enabled", true],
  "on.timer": ["enabled", true],
  "8.2": ["enabled", true],
  "on-alias": ["alias", true],
  "off": ["disabled", false],
  "off-alias": ["alias", false],
  "fixed": ["static", false],
  "vendor": ["static", true],
  "indirect": ["indirect", false],
  "masked": ["masked", false],
  "linked": ["linked", false],
  "many@a": ["enabled", true],
  "many@b": ["disabled", false],
};

async function enabledRows(container: Container): Promise<Row[]> {
  const rows: Row[] = [];
  for (const [name, [state, starts]] of Object.entries(UNIT_FILE_STATES)) {
    assertEquals(await container.sh(`systemctl is-enabled ${name} || true`), state, name);
    rows.push(...both(name, "enabled", starts), [service(name, { absent: true }), "fail"]);
    const asInGoss = service(name, { enabled: true, enabled_as: "systemctl" });
    rows.push([asInGoss, passIf(await succeeds(container, `systemctl is-enabled ${name}`))]);
  }
  return [...rows, [service("none", { absent: true }), "pass"], [service("none"), "fail"]];
}

/** Defines `script NAME STATUS`, which writes an init script that starts in the runlevels 2 to 5. */
const SCRIPT = `
  script() {
    printf '%s\\n' '#!/bin/sh' '### BEGIN INIT INFO' "# Provides: $1" '# Default-Start: 2 3 4 5' \\
      '# Default-Stop:' '### END INIT INFO' "[ \\$1 != status ] || exit $2" >/etc/init.d/$1
    chmod +x /etc/init.d/$1
    for level in 2 3 4 5; do ln -s ../init.d/$1 /etc/rc$level.d/S01$1; done
  }
`;

/** Runs gcheck in the chroot /mnt. */
function inChroot({ program, args, ...line }: CommandLine): CommandLine {
  return {
    ...line,
    program: "chroot",
    args: ["/mnt", "env", "-C", line.directory!, program, ...args],
  };
}

containerTest("service and failed_units agree with a running systemd", async (container) => {
  await container.sh(`${UNIT_FILES} ${SCRIPT}
    script old 0
    systemctl daemon-reload && systemctl reset-failed && systemctl start multi-user.target timers.target`);
  for (const [name, [, starts]] of Object.entries(UNIT_FILE_STATES)) {
    assertEquals(await succeeds(container, `systemctl is-active ${name}`), starts, name);
  }
  await container.sh(`
    systemctl reset-failed
    systemctl -q enable --runtime runtime && systemctl -q mask --runtime fleeting
    systemd-run -q --unit=transient sleep infinity`);
  await assertRows(container, [
    ...await enabledRows(container),
    ...both("old", "enabled", true),
    ...["runtime", "fleeting", "transient"].flatMap((name) => both(name, "enabled", false)),
    [service("fixed", { enabled: true }), /enabled is false \(static\), expected true$/],
    [FAILED_UNITS, "pass"],
  ]);

  await container.sh(`${UNIT}
    unit broken.service ExecStartPre=false
    unit starting.service Type=notify
    unit looping.service ExecStartPre=false Restart=always RestartSec=1h
    unit stopping.service 'ExecStop=sleep 1h' TimeoutStopSec=1h
    unit reloading.service 'ExecReload=sleep 1h' TimeoutStartSec=1h
    unit done.service Type=oneshot ExecStart= ExecStart=true
    unit remains.service Type=oneshot ExecStart= ExecStart=true RemainAfterExit=yes
    unit deleted.service
    unit invalid.service ExecStart=
    systemctl start stopping reloading done remains deleted
    systemctl start broken looping 2>/dev/null --no-block
    systemctl --no-block start starting
    systemctl --no-block stop stopping
    systemctl --no-block reload reloading
    rm deleted.service && systemctl daemon-reload
    until systemctl -q is-failed broken && systemctl show looping | grep -q =auto-restart; do sleep 0.1; done`);
  const states = {
    on: "active",
    "on-alias": "active",
    remains: "active",
    deleted: "active",
    off: "inactive",
    done: "inactive",
    invalid: "inactive",
    masked: "inactive",
    broken: "failed",
    starting: "activating",
    looping: "activating",
    stopping: "deactivating",
    reloading: "reloading",
  };
  const rows: Row[] = [];
  for (const [name, state] of Object.entries(states)) {
    assertEquals(await container.sh(`systemctl is-active ${name} || true`), state, name);
    rows.push(
      ...both(name, "running", await succeeds(container, `systemctl is-active ${name}`)),
      ...both(name, "failed", await succeeds(container, `systemctl is-failed ${name}`)),
      [service(name, { absent: true }), "fail"],
    );
  }
  await assertRows(container, [
    ...rows,
    ...both("deleted", "enabled", false),
    [service("many@"), /^error: .* it is a template; name an instance$/],
    [FAILED_UNITS, /^fail: failed: broken\.service$/],
    [{ ...FAILED_UNITS, except: "broken" }, "pass"],
  ]);

  // A chroot with the machine's /run, and one with a /run of its own.
  const chroot = `mount --make-rprivate / && cd /
    for each in *; do
      if [ -L $each ] || [ ! -d $each ]; then cp -P $each mnt
      elif [ $each != mnt ]; then mkdir mnt/$each && mount --rbind $each mnt/$each
      fi
    done`;
  for (const mount of [chroot, "mount -t tmpfs run /mnt/run"]) {
    await container.sh(mount);
    await assertRows(container, [
      ...both("on", "enabled", true),
      ...both("off-alias", "enabled", false),
      [service("on", { running: false }), /^error: it is not known whether on runs: .* chroot$/],
      [FAILED_UNITS, "error"],
    ], inChroot);
  }
}, { boot: true });

containerTest(
  "service reads the unit files of a systemd that is not running",
  async (container) => {
    await container.sh(`${UNIT_FILES} ${SCRIPT} script off 0; script old 3`);
    await assertRows(container, [
      ...await enabledRows(container),
      ...both("old", "enabled", true),
      [service("on"), /^fail: .* running is false \(systemd is not running\)/],
      // As in a container whose entry point calls the init script.
      ...both("off", "running", true),
      [FAILED_UNITS, /^error: systemd is installed but not running/],
    ]);
  },
);

containerTest("service agrees with init scripts on each exit code", async (container) => {
  const codes = [0, 1, 2, 3, 4, 150];
  await container.sh(`${SCRIPT}
    ln -sf /bin/true /sbin/init
    ${codes.map((code) => `script exit${code} ${code}`).join("\n")}
    script mute 0 && sed -i '$d' /etc/init.d/mute
    script early 0 && rm /etc/rc?.d/S01early && ln -s ../init.d/early /etc/rcS.d/S01early
    script halt 3 && rm /etc/rc?.d/S01halt && ln -s ../init.d/halt /etc/rc0.d/S01halt`);
  const rows: Row[] = [];
  for (const name of ["exit0", "exit1", "exit2", "exit3"]) {
    rows.push(...both(name, "running", await succeeds(container, `service ${name} status`)));
  }
  await assertRows(container, [
    ...rows,
    ...both("exit1", "failed", true),
    ...both("exit3", "failed", false),
    [service("exit4", { running: false }), /^error: .* its status command exited with 4$/],
    [service("exit150", { failed: false }), "error"],
    [service("mute", { running: false }), /^error: .* has no status command$/],
    [service("mute", { enabled: true, runlevels: { equal: ["2", "3", "4", "5"] } }), "pass"],
    [service("exit0.service"), "pass"],
    ...both("early", "enabled", true),
    ...both("halt", "enabled", false),
    [service("none", { absent: true }), "pass"],
    [FAILED_UNITS, /^error: init scripts do not record/],
  ]);
});

containerTest("service and failed_units agree with OpenRC", async (container) => {
  await container.sh(`${unpack("openrc", "librc1", "libeinfo1")}
    rm -f /etc/init.d/* /etc/runlevels/*/* && touch /etc/insserv.conf
    script() {
      name=$1
      shift
      printf '%s\\n' '#!/sbin/openrc-run' command=/bin/sleep command_args=infinity \\
        command_background=true "pidfile=/run/$name.pid" "$@" >/etc/init.d/$name
      chmod +x /etc/init.d/$name
    }
    script started; script stopped; script last
    script crashed supervisor=supervise-daemon command_background=
    script broken 'start() { false; }'
    script waiting 'start() { mark_service_inactive; false; }'
    for name in started crashed broken waiting; do ln -s /etc/init.d/$name /etc/runlevels/default; done
    ln -s /etc/init.d/last /etc/runlevels/shutdown`);
  const enabled = [
    ...both("started", "enabled", true),
    ...both("stopped", "enabled", false),
    ...both("last", "enabled", false),
    [service("started", { runlevels: { equal: ["default"] } }), "pass"],
    [service("none", { absent: true }), "pass"],
  ] as const;
  await assertRows(container, [
    ...enabled,
    [service("started"), /^fail: .* \(OpenRC is not running\)/],
    ...both("started", "failed", false),
    [FAILED_UNITS, /^error: openrc is installed but not running/],
  ]);

  await container.sh("mkdir -p /run/openrc && touch /run/openrc/softlevel && rc-update -u");
  await assertRows(container, [[FAILED_UNITS, "pass"]]);
  await container.sh(`openrc default </dev/null >/dev/null 2>&1
    pid=$(cat /run/crashed.pid) && kill -s KILL $pid $(pgrep -P $pid)
    while [ -d /proc/$pid ]; do sleep 0.1; done`);
  const codes = { started: 0, stopped: 3, crashed: 64, broken: 3, waiting: 16 };
  const rows: Row[] = [];
  for (const [name, code] of Object.entries(codes)) {
    const status = await container.run({ program: "rc-service", args: [name, "status"] });
    assertEquals(status.code, code, name);
    rows.push(...both(name, "running", code === 0));
    rows.push(...both(name, "failed", name === "crashed"));
  }
  await assertRows(container, [...enabled, ...rows, [FAILED_UNITS, /failed: crashed$/]]);
});

containerTest(
  "service: crash loops and the last run of a job, beside systemd",
  async (container) => {
    await container.sh(`${UNIT}
    always='Restart=always
[Unit]
StartLimitIntervalSec=0'
    unit loop.service ExecStart= 'ExecStart=sh -c "sleep 2; exit 1"' RestartSec=0 "$always"
    unit once.service "$always"
    unit good.service Type=oneshot ExecStart= ExecStart=true
    unit kept.service Type=oneshot ExecStart= ExecStart=true RemainAfterExit=yes
    unit bad.service Type=oneshot ExecStart= ExecStart=false
    unit never.service Type=oneshot ExecStart= ExecStart=true
    polite='ExecStart=sh -c "trap \\"exit 0\\" TERM; touch /run/%N; sleep 600 & wait"'
    unit stopped.service
    unit rebooted.service
    unit polite.service ExecStart= "$polite"
    unit polite-once.service Type=oneshot ExecStart= "$polite"
    for name in good bad; do printf '[Timer]\\nOnCalendar=2199-01-01\\n' >/etc/systemd/system/$name.timer; done
    printf '[Timer]\\nOnUnitActiveSec=1h\\n' >/etc/systemd/system/never.timer
    mkdir -p /var/log/journal && journalctl --flush
    systemctl daemon-reload
    systemctl start loop once good kept stopped rebooted good.timer bad.timer never.timer
    systemctl start --no-block polite polite-once
    until [ -e /run/polite ] && [ -e /run/polite-once ]; do sleep 0.1; done
    systemctl stop stopped polite polite-once bad.timer
    systemctl start bad || systemctl reset-failed bad
    systemctl kill --signal=KILL once
    until [ "$(systemctl show --value -p NRestarts loop)" -ge 2 ]; do sleep 0.2; done
  `);
    const job = (name) => service(name, { succeeded: "<1h" });
    const jobs: Row[] = [
      [job("good"), "pass"],
      [job("kept"), "pass"],
      [job("bad"), /^fail: .*ended with exit-code/],
      [job("never"), /^fail: .*no run is recorded/],
      [job("good.timer"), "pass"],
      [job("bad.timer"), /^fail: .*ended with exit-code/],
      [job("basic.target"), /^error: basic.target has no runs/],
      ...["stopped", "polite", "polite-once"].map((name) => [job(name), /^fail: .*with a stop/]),
    ];
    await assertRows(container, [
      [service("loop"), /^fail: .*running is false/],
      [service("never.timer"), /^fail: .*running is false \(elapsed/],
      [service("good.timer"), "pass"],
      [service("once"), "pass"],
      [service("once", { uptime: "<10m" }), "pass"],
      [service("once", { uptime: ">10m" }), "fail"],
      ...jobs,
    ]);
    await container.sh("systemctl stop loop once");
    await container.reboot();
    await assertRows(container, [...jobs, [job("rebooted"), /^fail: .*with a stop/]]);
  },
  { boot: true },
);

containerTest(
  "a change has the last lines of the service that it has killed",
  async (container) => {
    const conf = { type: "file_equals", path: "/app.sh", mode: "0644", repair: true };
    const checks = JSON.stringify({
      conf: { ...conf, content: "echo fatal: no such port; exit 3" },
      runs: service("app", { repair: true, restart_after: "conf", recheck: "1s" }),
    });
    await container.sh(`
    echo '${checks}' >/checks.json
    echo 'echo the old version; exec sleep 600' >/app.sh
    printf '[Service]\\nExecStart=/bin/sh /app.sh\\n' >/etc/systemd/system/app.service
    systemctl start app
  `);
    const { gcheck, startUnit } = logDaemon("/var/lib/node", (line) => container.inside(line));
    await startUnit();
    const { stdout } = await gcheck("check", "/checks.json", "-v");
    assertMatch(stdout, /was undone: afterwards "runs" failed.*\| fatal: no such port\n/s);
    assertNotMatch(stdout, /\| the old version/);
    await container.sh("systemctl is-active app");

    // journald reads the message about a mistyped program only after its process has ended.
    const signal = (name) => `systemctl kill --signal=${name} systemd-journald`;
    for (const type of ["simple", "exec"]) {
      const content = `[Service]\nType=${type}\nExecStartPre=${signal("STOP")}\n` +
        `ExecStart=/bin/${type}-typo\nExecStopPost=${signal("CONT")}\n`;
      const checks = JSON.stringify({
        unit: { ...conf, path: "/etc/systemd/system/app.service", content },
        runs: service("app", { repair: true, restart_after: "unit", recheck: "1s" }),
      });
      await container.sh(`printf %s '${checks}' >/checks.json`);
      const { stdout } = await gcheck("check", "/checks.json", "-v");
      assertMatch(stdout, new RegExp(`\\| .*Failed .*/bin/${type}-typo: No such file`));
    }
  },
  { boot: true },
);

containerTest("service: postgresql does not run while its server is down", async (container) => {
  const running = service("postgresql");
  await assertRows(container, [[running, "pass"]]);
  await container.sh("systemctl stop postgresql@15-main");
  await assertRows(container, [
    [running, /^fail: .*running is false \(postgresql@15-main.service is inactive\)/],
    [service("postgresql", { running: false }), "fail"],
  ]);
  await container.sh(`
    systemctl start postgresql
    systemctl kill --signal=KILL postgresql@15-main
    until systemctl -q is-failed postgresql@15-main; do sleep 0.2; done
  `);
  await assertRows(container, [[service("postgresql", { failed: false }), "fail"]]);
  const checks = JSON.stringify({ server: { ...running, repair: true } });
  const { gcheck, startUnit } = logDaemon("/var/lib/node", (line) => container.inside(line));
  await container.sh(`echo '${checks}' >/checks.json`);
  await startUnit();
  await gcheck("check", "/checks.json");
  await container.sh("systemctl is-active postgresql@15-main");
}, { boot: true, root: serverRoot });
