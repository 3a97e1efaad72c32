/** What the real systemd and apt reject is rolled back, and the roles that are right pass. */
import { assertEquals, assertMatch, assertNotEquals } from "@std/assert";
import { assertRows, containerTest } from "../support/hosts/container_checks.ts";
import { describeRole, startDaemon } from "../support/hosts/roles.ts";
import { eventually } from "../support/process.ts";
import { commandOf } from "../support/programs.ts";

const UNITS = "/etc/systemd/system";
const SOURCES = "/etc/apt/sources.list.d";
const SLEEP = "[Service]\nExecStart=/bin/sleep 1d";
const JOB = "[Service]\nType=oneshot\nExecStart=/bin/true";
const file = (path, content, more = {}) => (
  { type: "file_equals", path, content: `${content}\n`, mode: "0644", ...more }
);
const unit = (name, content, more) => file(`${UNITS}/${name}`, content, more);
const service = (name, more) => ({ type: "service", name, recheck: "1s", ...more });
/** A check that always runs its action. */
const step = (action, more) => (
  {
    type: "command",
    command: "rm /stepped",
    repair: undefined,
    action: `${action} && touch /stepped`,
    ...more,
  }
);
const listen = (address) => `[Socket]\nListenStream=\nListenStream=${address}`;

/** Starts a daemon, and returns functions that work in its container. */
async function prepare(host, units) {
  for (const [name, text] of Object.entries(units)) {
    await host.run(
      { program: "install", args: ["-Dm644", "/dev/stdin", `${UNITS}/${name}`] },
      `${text}\n`,
    );
  }
  await startDaemon(host);
  return {
    show: (property, name) => host.sh(`systemctl show -P ${property} ${name}`),
    /** Runs a role. Each line has the status, the last output and the reason. */
    async expect(role, expected) {
      const lines = await describeRole(host, role, { withReasons: true });
      for (const [name, line] of Object.entries(lines)) {
        assertMatch(line, expected[name] ?? expected, JSON.stringify(lines));
      }
    },
    async assertNothingSaved() {
      const script = "find /var/lib/node /etc -name '.gcheck-staged.*'";
      assertEquals(await host.sh(script), "");
    },
  };
}

containerTest("a socket is judged by its state", async (host, test) => {
  const { show, expect, assertNothingSaved } = await prepare(host, {
    "app-web.socket": listen("127.0.0.1:7001"),
    "app-web.service": SLEEP,
    "path.socket": listen("/run/path"),
    "path.service": SLEEP,
    "busy.socket": listen("127.0.0.1:7101"),
    "tw\\x2din.socket": `${listen("127.0.0.1:7201")}\nService=busy.service`,
    "busy.service": SLEEP,
  });
  await host.sh(
    "systemctl start app-web.socket path.socket busy.socket 'tw\\x2din.socket' app-web path",
  );
  const assertPorts = async (hundred, expected) => {
    const table = await host.sh("cat /proc/net/tcp");
    const ports = table.matchAll(/:(\w{4}) 0+:0000 0A/g).map(([, port]) => parseInt(port, 16));
    assertEquals([...ports].filter((it) => Math.floor(it / 100) === hundred).sort(), expected);
  };
  const port = (number, more) => unit("app-web.socket", listen(`127.0.0.1:${number}`), more);
  const assertServing = async (number) => {
    await assertPorts(70, [number]);
    assertEquals(await show("ActiveState", "app-web.socket app-web"), "active\n\nactive");
    await host.sh(`grep :${number} ${UNITS}/app-web.socket`);
  };

  await test.step("actions that leave it dead are rolled back", async () => {
    await expect(
      { port: port(7002, { action: "systemctl restart app-web" }) },
      /^fail.*undone.*does not listen on 127.0.0.1:7002/,
    );
    await assertServing(7001);
    await expect({
      port: port(7002),
      other: step("{ systemctl restart app-web.socket || :; }", { depends_on: "port" }),
    }, {
      port: /^fail.*undone: app-web.socket was active.*cannot start while app-web.service/,
      other: /^repaired/,
    });
    await assertServing(7001);
    const wider = unit("app-web.socket", listen("0.0.0.0:7001"), { action: "true" });
    await expect({ wider }, /^fail.*undone.*does not listen on 0.0.0.0:7001/);
    await assertServing(7001);
  });

  await test.step("any later action may restart it, whatever its words", async () => {
    const bounce =
      "systemctl stop app-web.socket app-web && systemctl start app-web.socket app-web";
    await expect({ port: port(7003), bounce: step(bounce, { depends_on: "port" }) }, /^repaired/);
    await assertServing(7003);
  });

  await test.step("shared drop-ins and permissions count too", async () => {
    await host.sh(`mkdir ${UNITS}/app-.socket.d`);
    const mode = (more) => unit("path.socket", `${listen("/run/path")}\nSocketMode=0600`, more);
    const shared = unit("app-.socket.d/port.conf", listen("127.0.0.1:7004"));
    await expect({ shared, mode: mode() }, /^refused: .* cannot get other addresses or perm/);
    await expect(
      { mode: mode({ action: "true" }) },
      /^fail.*undone.*has 666, and not the SocketMode=0600/,
    );
    await host.sh("systemctl stop path.service app-web.service");
    await expect({ shared, mode: mode() }, /^repaired/);
    await assertPorts(70, [7004]);
    assertEquals(await host.sh("stat -c %a /run/path"), "600");
  });

  await test.step("what cannot be observed only warns, and a socket may be turned off", async () => {
    await host.sh("systemctl start path");
    const hidden = unit("path.socket", listen("@hidden"), { action: "true" });
    await expect({ hidden }, /^repaired.*may still have its old addresses/);
    await expect({
      file: unit("path.socket", listen("/run/other"), { action: "true" }),
      off: service("path.socket", { running: false, depends_on: "file" }),
    }, /^repaired/);
  });

  await test.step("restart_after works while connections wait, also on another socket", async () => {
    // The service accepts nothing, so each connection starts it again at once.
    await host.sh(`systemd-run -q --unit=clients bash -c \\
      'for i in $(seq 3000); do : <>/dev/tcp/127.0.0.1/7101; : <>/dev/tcp/127.0.0.1/7201; sleep 0.01; done' 2>&1`);
    await expect(
      {
        file: unit("busy.socket", `${listen("127.0.0.1:7101")}\nListenStream=127.0.0.1:7102`),
        socket: service("busy.socket", { restart_after: "file" }),
      },
      { file: /^repaired/, socket: /^pass/ },
    );
    await host.sh("systemctl stop clients; systemctl is-active busy.service");
    await assertPorts(71, [7101, 7102]);
    await assertPorts(72, [7201]);
  });
  await assertNothingSaved();
}, { boot: true });

containerTest("what systemd or apt rejects has not been repaired", async (host, test) => {
  const timer = (calendar) => `[Timer]\nOnCalendar=${calendar}\nUnit=job.service`;
  const { show, expect, assertNothingSaved } = await prepare(host, {
    "job.service": JOB,
    "job.timer": timer("daily"),
    "once.timer": "[Timer]\nOnBootSec=1ms\nAccuracySec=1ms",
    "once.service": "[Service]\nType=oneshot\nExecStart=/bin/sh -c 'echo run >>/runs'",
    "idle.socket": `${listen("/run/idle")}\nService=job.service`,
    "each@.timer": timer("%i"),
    "web.service": `${SLEEP}\n[Install]\nWantedBy=multi-user.target`,
  });
  await host.sh(
    "systemctl start job.timer once.timer each@yearly.timer; systemctl enable -q --now web",
  );
  const gcheck = (...args) => host.run(commandOf("gcheck", args));
  const source = (key) => `deb [signed-by=/${key}.gpg] http://127.0.0.1:1/debian stable main`;

  await test.step("only the files of a unit that does not load are rolled back", async () => {
    await expect({
      typo: unit("job.timer", timer("03.30")),
      template: unit("each@.timer", timer("%i 03.30")),
      once: unit("once.timer", "[Timer]\nOnBootSec=soon"),
      fine: unit("fine.service", JOB),
      fresh: unit("fresh.service", "[Service]\nType=simple"),
    }, {
      typo: /^fail.*undone: systemd cannot load job.timer/,
      template: /^fail.*undone: systemd cannot load each@yearly.timer/,
      once: /^fail.*undone: systemd cannot load once.timer/,
      fine: /^repaired/,
      fresh: /^fail.*undone: systemd cannot load fresh.service/,
    });
    for (const name of ["job.timer", "each@yearly.timer"]) {
      assertMatch(await show("NextElapseUSecRealtime", name), /\d/);
    }
    await host.sh(`cd ${UNITS}; ! grep 03.30 *.timer && ls fine.service && ! ls fresh.service`);
    assertEquals(await host.sh("cat /runs"), "run");
  });

  await test.step("a service is rolled back with all the files that it subscribes to", async () => {
    await expect(
      {
        conf: file("/web.conf", "new"),
        typo: unit("job.timer", timer("03.30")),
        web: service("web", { restart_after: ["conf", "typo"] }),
      },
      { conf: /^fail.*undone/, typo: /^fail.*undone/, web: /^pass/ },
    );
    await host.sh("test ! -e /web.conf && systemctl is-active web");
    assertMatch(await show("NextElapseUSecRealtime", "job.timer"), /\d/);
  });

  await test.step("apt gets its old sources back", async () => {
    await host.sh(`echo '${source("old")}' >${SOURCES}/old.list`);
    const twice = file(`${SOURCES}/new.list`, source("new"));
    await expect(
      { twice, agent: { type: "package", name: "dpkg", depends_on: "twice" } },
      { twice: /^fail.*undone: apt rejects/, agent: /^skipped/ },
    );
    await host.sh(`test ! -e ${SOURCES}/new.list && apt-cache policy`);
    await expect(
      { twice, old: step(`rm ${SOURCES}/old.list`, { depends_on: "twice" }) },
      /^repaired/,
    );
    await host.sh("echo broken >/etc/apt/apt.conf.d/broken");
    await expect({ more: file(`${SOURCES}/more.list`, "# none") }, /^repaired.*as before/);
    await host.sh(`rm /etc/apt/apt.conf.d/broken ${SOURCES}/more.list`);
  });

  await test.step("the setting that a socket or a timer needs may move to a drop-in", async () => {
    await host.sh(`cd ${UNITS}; mkdir idle.socket.d job.timer.d; systemctl start idle.socket`);
    const bare = unit("idle.socket", "[Socket]\nService=job.service");
    await expect({ bare }, /^fail.*undone: systemd cannot load idle.socket/);
    await expect({ socket: service("idle.socket") }, /^pass/);
    await expect({
      bare,
      address: unit("idle.socket.d/a.conf", listen("/run/idle"), { depends_on: "bare" }),
      timer: unit("job.timer", "[Timer]\nUnit=job.service"),
      date: unit("job.timer.d/a.conf", "[Timer]\nOnCalendar=daily", { depends_on: "timer" }),
    }, /^repaired/);
    await host.sh("grep /run/idle /proc/net/unix");
    assertMatch(await show("NextElapseUSecRealtime", "job.timer"), /\d/);
  });

  await test.step("a folder and an edit are rolled back too", async () => {
    await host.sh(`mkdir /drop-ins; printf '[Service]\\nExecStart=\\n' >/drop-ins/a.conf`);
    await expect({
      folder: { type: "directory_equals", path: `${UNITS}/web.service.d`, source: "/drop-ins" },
      edit: { type: "file_lines", path: `${SOURCES}/new.list`, lines: "deb", format: "plain" },
    }, /^fail.*undone/);
    await host.sh(`test ! -e ${UNITS}/web.service.d && apt-cache policy`);
    assertEquals(await show("LoadState", "web"), "loaded");
  });

  await test.step("a copy that apt rejects is rolled back", async () => {
    await host.sh("echo deb >/wrong.list; echo '# none' >/right.list");
    const { code, stdout } = await gcheck("copy", "/wrong.list", `${SOURCES}/copied.list`);
    assertEquals(code, 1, stdout);
    assertMatch(stdout, /undone: apt rejects[^]*Malformed/);
    await host.sh(`test ! -e ${SOURCES}/copied.list && apt-cache policy`);
    assertEquals((await gcheck("copy", "/right.list", `${SOURCES}/copied.list`)).code, 0);
    await host.sh(`rm ${SOURCES}/copied.list`);
  });

  await test.step("a schedule may pass through rejected states", async () => {
    await host.sh(`mkdir ${UNITS}/job.service.d`);
    const role = {
      moved: file(`${SOURCES}/moved.list`, source("moved")),
      old: { type: "file_exists", path: `${SOURCES}/new.list`, absent: true, depends_on: "moved" },
      bare: unit("job.service", "[Service]\nType=oneshot"),
      start: unit("job.service.d/start.conf", "[Service]\nExecStart=/bin/true", {
        depends_on: "bare",
      }),
    };
    for (const check of Object.values(role)) check.repair = true;
    await host.run({ program: "tee", args: ["/role.json"] }, JSON.stringify(role));
    const deploy = () =>
      gcheck("deploy", "/role.json", "-nodes", "*", "-yes", "-stage-delay", "0s");
    const { code, stdout } = await deploy();
    assertEquals(code, 0, stdout);
    assertEquals(await host.sh(`ls ${SOURCES}`), "moved.list");
    assertEquals(await show("LoadState", "job"), "loaded");
    await host.sh("sed -i 's/stable main//' /role.json");
    const failed = await deploy();
    assertEquals(failed.code, 1, failed.stdout);
    assertMatch(failed.stdout + failed.stderr, /apt rejects.*Malformed entry.*; E: The list/);
    await host.sh("apt-cache policy");
    await gcheck("schedule", "remove", "role");
  });

  await test.step("a unit that does not load fails, and keeps its process", async () => {
    const pid = await show("MainPID", "web");
    await host.sh(`sed -i s/^ExecStart/#ExecStart/ ${UNITS}/web.service; systemctl daemon-reload`);
    await assertRows(host, [
      [{ type: "service", name: "web" }, /^fail.*cannot load it: bad-setting/],
      [{ type: "service", name: "web", enabled: true }, /^fail.*cannot load it: bad-setting/],
      [{ type: "service", name: "web", failed: false }, "pass"],
    ]);
    await expect({ web: service("web") }, /^refused: systemd cannot load web.service/);
    await host.sh(`sed -i s/^#// ${UNITS}/web.service`);
    await expect({ web: service("web") }, /^repaired/);
    assertEquals(await show("MainPID", "web"), pid);
    assertNotEquals(pid, "0");
  });

  await test.step("a timer whose job stays active fails once it has missed a date", async () => {
    await host.sh(`cd ${UNITS}; ln -sf /usr/share/zoneinfo/Asia/Tokyo /etc/localtime
      job() { printf '[Service]\\nExecStart=%s\\nRemainAfterExit=yes\\n' "$2" >$1.service
        printf '[Timer]\\nOnActiveSec=1ms\\nAccuracySec=1ms\\n%s\\n' "$3" >$1.timer; }
      job stuck /bin/true 'OnCalendar=*:*:*'; job span /bin/true OnUnitActiveSec=1s
      job early /bin/true OnCalendar=2199-01-01; job later /bin/true 'OnUnitActiveSec=1h 1s'
      job switched /bin/true 'OnCalendar=*:*:*'; job edited /bin/true OnCalendar=2199-01-01
      job single /bin/true; job slow '/bin/sleep 1d' OnUnitActiveSec=1s
      printf '[Unit]\\nConflicts=switched.service\\n[Service]\\nExecStart=/bin/true\\n' >night.service
      printf '[Timer]\\nOnCalendar=2199-01-01\\n' >night.timer
      printf '[Timer]\\nOnUnitActiveSec=1h\\nUnit=fine.service\\n' >never.timer`);
    const stuck = /^refused: \w+.service stays active; remove RemainAfterExit=/;
    const expected = {
      stuck,
      span: stuck,
      edited: stuck,
      early: /^pass/,
      later: /^pass/,
      switched: /^pass/,
      single: /^pass/,
      slow: /^pass/,
      never: /^refused: .*add OnActiveSec=/,
    };
    const names = Object.keys(expected);
    await host.sh(`systemctl start night.timer ${names.map((it) => `${it}.timer`).join(" ")}`);
    const ended = names.filter((name) => !["slow", "never"].includes(name)).join(" ");
    await eventually(async () => assertMatch(await show("SubState", ended), /^(exited\s*)+$/));
    await host.sh(`sed -i /Remain/d ${UNITS}/edited.service; systemctl daemon-reload; sleep 3`);
    await expect(Object.fromEntries(names.map((it) => [it, service(`${it}.timer`)])), expected);
    await host.sh("systemctl stop night.timer");
    await expect({ switched: service("switched.timer") }, stuck);
  });

  await test.step("a timer fails if its job does not exist", async () => {
    const role = (job) => ({
      file: unit("lost.timer", `[Timer]\nOnCalendar=yearly\nUnit=${job}.service`),
      timer: service("lost.timer", { depends_on: "file" }),
    });
    await expect(role("job"), /^repaired/);
    await expect(role("jbo"), { file: /^repaired/, timer: /^refused: jbo.service does not exist/ });
    await expect(role("job"), { file: /^repaired/, timer: /^pass/ });
  });

  await test.step("a unit file does not replace a mask", async () => {
    await host.sh(`ln -s /dev/null ${UNITS}/off.service`);
    await expect({ off: unit("off.service", JOB) }, /^refused: .*it is masked, so unmask it/);
  });

  await test.step("an alias only warns", async () => {
    await host.sh(`echo Alias=www.service >>${UNITS}/web.service; systemctl daemon-reload`);
    const enabled = { type: "service", name: "web", enabled: true };
    await assertRows(host, [[enabled, /^pass.*alias www.service/]]);
    await expect({ enabled }, /^repaired/);
    await host.sh(`test -L ${UNITS}/www.service`);
    await expect(
      { off: service("www", { masked: true }) },
      /^repaired.*leaves web.service enabled/,
    );
    const masked = { type: "service", name: "www", masked: true };
    await assertRows(host, [[masked, /^pass.*leaves web.service enabled/]]);
    await expect({ off: service("www", { masked: true, enabled: false }) }, /^repaired/);
    await assertRows(host, [[masked, /^pass: $/]]);
  });
  await assertNothingSaved();
}, { boot: true });
