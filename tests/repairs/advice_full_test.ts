/** Each test does what a message of `package` or `service` advises, and the error goes away. */
import { assertEquals, assertNotEquals } from "@std/assert";
import { containerTest } from "../support/hosts/container_checks.ts";
import { unpack } from "../support/hosts/debian_root.ts";
import { MANAGERS } from "../support/hosts/package_repairs.ts";
import { assertRole, describeRole, startDaemon } from "../support/hosts/roles.ts";

const named = (name, fields = {}) => ({ type: "package", name, ...fields });
const service = (name, fields = {}) => ({ type: "service", name, recheck: "1s", ...fields });
const WORKS = /^(?:pass|repaired)/;

/** A row has a check, its advice, the fields that follow the advice, and further checks. */
async function followAdvice(host, rows) {
  for (const [check, advice, fields, others = {}] of rows) {
    await assertRole(host, { check }, advice);
    await assertRole(host, { check: { ...check, ...fields }, ...others }, WORKS);
  }
}

for (const tool of ["apt-get", "dnf"]) {
  containerTest(`the advice of package works with ${tool}`, async (host) => {
    await host.sh(`${MANAGERS[tool]}
      make real 1 'Provides: virtual'; make agent 1; make agent 2
      make old 1; install_now old; make new 1 'Conflicts: old'
      for step in 1 2; do
        make core $step; make cli $step "Requires: core ${
          tool === "dnf" ? "= $step-1" : "(= $step-1)"
        }"
      done; finish`);
    await startDaemon(host);
    await assertRole(host, { agent: named("agent") }, WORKS);
    await followAdvice(host, [
      [named("virtual"), /provided by real; write the name of the package/, { name: "real" }],
      [
        named("agent", { version: "<2" }),
        /give an exact version and "allow_downgrade: true"/,
        { version: "1", allow_downgrade: true },
      ],
      [named("new"), /absent: true|refuses/, {}, { old: named("old", { absent: true }) }],
    ]);
    if (tool === "dnf") {
      await host.sh(`${unpack("dnf-plugins-core")} rm /etc/dnf/plugins/local.conf`);
    }
    await assertRole(host, { both: named(["cli", "core"], { version: "1", hold: true }) }, WORKS);
    await followAdvice(host, [[
      named("cli", { version: "2", hold: true }),
      /core is on hold, so move both in one check/,
      { name: ["cli", "core"] },
    ]]);
    if (tool !== "dnf") return;
    await assertRole(host, { old: named("old", { absent: true, hold: true }) }, /to excludepkgs/);
    await host.sh("echo excludepkgs=old >>/etc/dnf/dnf.conf; ! dnf -q install --assumeno old");
    await assertRole(host, { old: named("old", { absent: true }) }, "pass");
    await followAdvice(host, [[
      named("agent-1", { absent: true }),
      /write name: agent and version: "1-1"/,
      { name: "agent", version: "1-1" },
    ]]);
  });
}

containerTest("the advice of service works", async (host) => {
  await host.sh(`cd /lib/systemd/system
    for name in hidden later printer /etc/systemd/system/own each@; do
      printf '%s\\n' '[Service]' 'ExecStart=/bin/sleep 1d' >$name.service
    done
    for name in printer own; do printf '%s\\n' '[Socket]' ListenStream=/run/$name >$name.socket; done
    systemctl mask -q hidden later; systemctl start printer.socket own.socket`);
  await startDaemon(host);
  const off = { running: false };
  await followAdvice(host, [
    [service("none", off), /add "optional: true"/, { optional: true }],
    [service("later", { running: true }), /add "masked: false"$/, { masked: false }],
    [
      service("hidden"),
      /add "masked: false" and "running: true"$/,
      { masked: false, running: true },
    ],
    [service("printer", off), /or add "masked: true"/, { masked: true }],
    [
      service("own", off),
      /name that in "depends_on"$/,
      { depends_on: "socket" },
      { socket: service("own.socket", off) },
    ],
    [service("each@"), /name an instance/, { name: "each@a" }],
  ]);
  await host.sh("systemctl is-active hidden");

  await host.sh(`printf '%s\\n' '[Service]' 'ExecStart=/bin/sleep 1d' ExecReload=/bin/true \\
    >/etc/systemd/system/gossipcheck.service; systemctl start gossipcheck`);
  const conf = (content, more) => ({
    type: "file_equals",
    path: "/conf",
    content,
    mode: "0644",
    ...more,
  });
  const own = (verb) => service("gossipcheck", { [`${verb}_after`]: "conf" });
  await assertRole(
    host,
    { conf: conf("a"), own: own("restart") },
    { conf: /its own restart; use reload_after, or an action/, own: "pass" },
  );
  await assertRole(host, { conf: conf("a"), own: own("reload") }, WORKS);
  await assertRole(host, { conf: conf("b", { action: "systemctl restart gossipcheck" }) }, WORKS);
}, { boot: true });

containerTest("only a change of a package's files restarts its service", async (host) => {
  await host.sh(`${MANAGERS["apt-get"]}
    make agent 1; make agent 2; make half 1; finish; install_now agent; apt-mark auto agent
    dpkg --unpack /repository/half-1.deb
    printf '%s\\n' '[Service]' 'ExecStart=/bin/sleep 1d' >/etc/systemd/system/agent.service
    systemctl start agent; useradd -m -d /srv/app app; systemd-run -q --uid=app sleep 1d`);
  await startDaemon(host);
  const pid = () => host.sh("systemctl show -P MainPID agent");
  const repair = (fields, ...flags) =>
    describeRole(
      host,
      { agent: named("agent", fields), runs: service("agent", { restart_after: "agent" }) },
      { flags },
    );
  const before = await pid();
  assertEquals((await repair({ hold: true }, "-dry-run")).agent, "would hold agent");
  for (const fields of [{ hold: true }, { manual: true }, { hold: false }]) {
    assertEquals((await repair(fields)).agent.split(":")[0], "repaired");
    assertEquals(await repair(fields), { agent: "pass", runs: "pass" });
  }
  assertEquals(await pid(), before);
  assertEquals(await host.sh("dpkg-query -Wf '${db:Status-Status}' half"), "unpacked");
  await repair({ version: "2", hold: true });
  assertNotEquals(await pid(), before);

  const app = { type: "user", name: "app", home: "/srv//app/", groups: ["adm"] };
  await assertRole(host, { app }, "repaired: changed user app (in group adm)");
}, { boot: true });
