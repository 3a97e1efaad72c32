/** The watch over what a change has started, and the failures of actions. */
import { assert, assertEquals, assertMatch, assertNotMatch } from "@std/assert";
import { SimulatedLinux } from "../../simulator/linux/linux.ts";
import { UNIT_FOLDER } from "../../simulator/linux/systemd.ts";
import { serveFileActions } from "../deploy_model/file_actions.ts";
import { fleetOf, managed, startLab } from "./deploy_lab.ts";

const FAST = "-canary-watch 0s";

/** By release: after how many milliseconds it ends, and its exit code. */
const LIVES = { late: [25_000, 1], early: [0, 1], quits: [25_000, 0], brief: [0, 0] };

/** The action installs a release, and then runs `start`. */
const scripted = (release: string, start = "systemctl restart shop") => ({
  release: { type: "command", command: `has ${release}`, action: `put ${release} && ${start}` },
});

/** The service reads /srv/release at its start. `end` ends it, by default as TERM does. `swap` loads a release into the running process. */
function equip(member, world) {
  const linux = SimulatedLinux.under(member, world);
  serveFileActions(member, linux, world);
  const host = { linux, started: [], actions: [], end() {}, refused: ["refused"] };
  const unit = "[Service]\nExecStart=serve\nExecReload=swap\nRestart=always\nRestartSec=2\n";
  linux.write("/srv/release", "one");
  linux.write(`${UNIT_FOLDER}/shop.service`, unit);
  Object.assign(linux.programs, {
    has: ({ args: [release] }) => Number(linux.read("/srv/release") !== release),
    put: ({ args: [release] }) => linux.write("/srv/release", release) ?? 0,
    end: ({ args: [code = 143] }) => host.end(Number(code)) ?? 0,
    swap() {
      host.started.push(linux.read("/srv/release"));
      if (host.started.at(-1) === "late") world.network.schedule.after(25_000, host.end);
      return 0;
    },
    answers: () => Number(host.started.at(-1) === "late"),
    load() {
      host.actions.push(linux.read("/srv/release"));
      return Number(host.refused.includes(host.actions.at(-1)));
    },
    async serve({ signal, print }) {
      host.started.push(linux.read("/srv/release"));
      const ended = new Promise((resolve) => {
        host.end = (code = 1) => resolve(code);
      });
      const [lifeMs, code] = LIVES[host.started.at(-1)] ?? [Infinity];
      const status = await Promise.race([ended, linux.sleep(lifeMs, signal).then(() => code)]);
      print("no such table\n");
      return status;
    },
  });
  void linux.systemd.boot();
  return host;
}

async function startShop(size: number, role = scripted, keys = {}) {
  const lab = await startLab(size, { hasService: false });
  const hosts = lab.world.daemons.map((member) => equip(member, lab.world));
  lab.files["fleet.json"] = fleetOf({ shop: keys });
  const deploy = (checks: object, code: number, flags = "") => {
    lab.files["shop.json"] = checks;
    return lab.run(`deploy fleet.json ${flags}`, code);
  };
  await lab.world.pass(1_000);
  await deploy(role("one"), 0, FAST);
  const reached = (release) => hosts.filter(({ started }) => started.includes(release)).length;
  /** Does something after a time, while a command runs. */
  const later = (ms: number, event) => lab.world.network.schedule.after(ms, event);
  return Object.assign(lab, { hosts, deploy, reached, later });
}

Deno.test("a single earlier restart exempts nothing, and the crash comes with its log", async () => {
  using shop = await startShop(2);
  for (const host of shop.hosts) host.end();
  await shop.world.pass(5_000);
  const text = await shop.deploy(scripted("late"), 1);
  assertMatch(text, /a crash after the change: shop.service ended[^]*\| no such table/);
  assertEquals(
    [shop.reached("late"), ...shop.hosts.map((it) => it.started.at(-1))],
    [1, "one", "one"],
  );
});

Deno.test("the restored release is watched, also if its supervisor starts it again", async () => {
  using shop = await startShop(1);
  const [host] = shop.hosts;
  assertMatch(await shop.deploy(scripted("late"), 1), /verifying the rollback for 15s/);
  assertNotMatch(await shop.run("deployments"), /not recovered/);

  const { serve } = host.linux.programs;
  host.linux.programs.serve = (call) => {
    if (host.started.at(-1) === "late" && host.linux.read("/srv/release") === "one") {
      shop.later(8_000, () => host.end());
    }
    return serve(call);
  };
  assertMatch(await shop.deploy(scripted("late"), 1), /not recovered.* a crash after the change/);
  assertMatch(await shop.run("deployments"), /not recovered/);
});

Deno.test("the status fails if the restored release dies after each start", async () => {
  const role = (release) => ({
    conf: managed("/srv/release", release),
    runs: { type: "service", name: "shop", running: true, repair: true, restart_after: "conf" },
  });
  using shop = await startShop(1, role);
  const [host] = shop.hosts;
  host.linux.write(`${UNIT_FOLDER}/shop.service`, "[Service]\nExecStart=serve\n");
  await host.linux.run("systemctl daemon-reload");
  const { serve } = host.linux.programs;
  host.linux.programs.serve = (call) => {
    if (host.started.includes("late")) shop.later(8_000, () => host.end());
    return serve(call);
  };
  assertMatch(await shop.deploy(role("late"), 1), /rolled back, not recovered/);
  await shop.world.pass(12_000);
  await shop.run("status", 1);
});

Deno.test("a service that starts for the first time is watched", async () => {
  using shop = await startShop(2);
  for (const { linux } of shop.hosts) await linux.run("systemctl stop shop");
  await shop.deploy(scripted("late"), 1);
  assertEquals(shop.reached("late"), 1);
});

Deno.test("a service that an action has reloaded is watched", async () => {
  using shop = await startShop(2);
  const reloading = (release) => scripted(release, "systemctl reload shop");
  assertNotMatch(await shop.deploy(reloading("two"), 0), /warning/);
  assertMatch(await shop.deploy(reloading("late"), 1), /a crash after the change: shop.service/);
  assertEquals(shop.reached("late"), 1);
});

Deno.test("the crash of a service that an action has only signalled counts if a check names it", async () => {
  const role = (release) => ({
    ...scripted(release, "swap"),
    runs: { type: "service", name: "shop", running: true },
  });
  using shop = await startShop(2, role);
  assertNotMatch(await shop.deploy(role("two"), 0), /warning/);
  assertMatch(await shop.deploy(role("late"), 1), /check runs: a crash after the change/);
  assertEquals(shop.reached("late"), 1);
});

Deno.test("the crash of a service that nothing ties to the change only warns", async () => {
  using shop = await startShop(1);
  const text = await shop.deploy(scripted("late", "swap"), 0);
  assertMatch(text, /warning: .*shop.service has failed after the change/);
});

Deno.test("the watch survives a restart of the canary's daemon", async () => {
  using shop = await startShop(3, scripted, { nodes: "n1,n2" });
  shop.later(10_000, () => {
    const canary = shop.world.daemons[shop.hosts.findIndex((it) => it.started.includes("late"))];
    canary.kill();
    void canary.start();
  });
  assertMatch(await shop.deploy(scripted("late"), 1), /a crash after the change/);
  assertEquals(shop.reached("late"), 1);
});

Deno.test("the restart that an action causes is no crash, but the next one is", async () => {
  using shop = await startShop(2);
  await shop.deploy(scripted("two", "end"), 0);
  assertEquals(shop.reached("two"), 2);
  await shop.deploy(scripted("three", "end 137"), 0);
  await shop.world.pass(600_000);
  await shop.deploy(scripted("late", "end"), 1);
  assertEquals(shop.reached("late"), 1);
});

for (const [action, code] of [["systemctl restart shop", 0], ["end", 1]]) {
  Deno.test(`an end during another repair is a crash unless a job asks for it: ${action}`, async () => {
    using shop = await startShop(1);
    const [{ linux, started }] = shop.hosts;
    linux.write("/srv/rotated", "");
    linux.programs.rotate = () => linux.write("/srv/rotated", "") ?? 0;
    shop.files["logs.json"] = {
      logs: { type: "file_exists", path: "/srv/rotated", action: `rotate; ${action}` },
    };
    await shop.run("schedule add logs -file logs.json -every 5s -nodes n0");
    shop.later(10_000, () => linux.run("rm /srv/rotated"));
    shop.later(40_000, () => linux.run("systemctl restart shop"));
    assertNotMatch(await shop.deploy(scripted("two"), code), /warning/);
    if (code === 0) assertEquals(started, ["one", "two", "two", "two"]);
  });
}

/** Gives the service other settings, and adds units. */
async function setUnits({ hosts }, settings: string, others = {}) {
  for (const { linux } of hosts) {
    for (
      const [name, text] of Object.entries({ shop: `ExecStart=serve\n${settings}`, ...others })
    ) {
      linux.write(`${UNIT_FOLDER}/${name}.service`, `[Service]\n${text}\n`);
    }
    await linux.run("systemctl daemon-reload");
  }
}

Deno.test("a started service must run at the end of the watch, whatever ends it", async () => {
  const restart = "systemctl restart shop; sleep 1";
  const rows = [
    ["Restart=always\nRestartSec=300", "early", restart, /a crash after the change/],
    ["Restart=always\nRestartSec=300", "two", "end", /shop.service has not started again/],
    ["Restart=always\nRestartSec=100", "late", "end", /a crash after the change/],
    ["", "quits", restart, /shop.service ended with exit 0/],
    ["", "brief", restart, /shop.service ended with exit 0/],
    ["", "two", "systemctl stop shop", /the change has left shop.service stopped/],
    ["", "two", "end", /the change has left shop.service stopped/],
    ["", "early", "systemctl start new; sleep 1", /a crash after the change: new.service/],
  ];
  using shop = await startShop(1);
  for (const [settings, release, action, cause] of rows) {
    await setUnits(shop, settings, { new: "ExecStart=serve" });
    await shop.hosts[0].linux.run("put one; systemctl reset-failed shop; systemctl restart shop");
    await shop.world.pass(200_000);
    assertMatch(await shop.deploy(scripted(release, action), 1), cause);
  }
});

Deno.test("a service that is still starting has not passed", async () => {
  using shop = await startShop(2);
  const deploy = (release, code) =>
    shop.deploy(scripted(release, "systemctl restart --no-block shop"), code, FAST);
  for (const { linux } of shop.hosts) {
    linux.programs.prepare = async ({ signal }) => {
      const release = linux.read("/srv/release");
      if (release !== "one") await linux.sleep(release === "stuck" ? Infinity : 20_000, signal);
      return Number(release === "bad");
    };
  }
  await setUnits(shop, "ExecStartPre=prepare\nTimeoutStartSec=infinity");
  const text = await deploy("bad", 1);
  assertMatch(text, /a crash after/);
  assertNotMatch(text, /stage 2/);
  await deploy("two", 0);
  assertEquals(shop.reached("two"), 2);
  shop.files["shop.json"] = scripted("stuck", "systemctl restart --no-block shop");
  const { ended } = await shop.start(`deploy fleet.json ${FAST}`);
  const { stdout, stderr } = await shop.world.until(ended, 600_000);
  assertMatch(stdout + stderr, /shop.service is still starting after 5m/);
});

Deno.test("a crash counts if a script starts the service again before any reading", async () => {
  using shop = await startShop(1);
  await setUnits(shop, "");
  const [{ linux }] = shop.hosts;
  shop.later(20_000, () => linux.run("end 3; sleep 0.01; systemctl start shop"));
  assertMatch(await shop.deploy(scripted("two"), 1), /a crash after the change/);
});

Deno.test("a stop is meant if another service takes over, or a check asks for it", async () => {
  using shop = await startShop(1);
  await setUnits(shop, "", { green: "ExecStart=serve" });
  const swap = "systemctl start green; systemctl stop shop";
  assertNotMatch(await shop.deploy(scripted("two", swap), 0), /warning/);
  const off = { type: "service", name: "green", running: false, after: "release" };
  await shop.deploy({ ...scripted("three", "systemctl stop green"), off }, 0);
});

Deno.test("a restarted service takes over from no other", async () => {
  using shop = await startShop(1);
  await setUnits(shop, "", { worker: "ExecStart=sleep 9999" });
  await shop.hosts[0].linux.run("systemctl start worker");
  const role = scripted("two", "systemctl stop shop; systemctl restart worker");
  assertMatch(await shop.deploy(role, 1), /the change has left shop.service stopped/);
});

Deno.test("the old action starts a service whose crash loop has reached the start limit", async () => {
  using shop = await startShop(1);
  await setUnits(shop, "Restart=always");
  await shop.world.pass(60_000);
  const role = scripted("early", "systemctl restart shop && sleep 2");
  assertNotMatch(await shop.deploy(role, 1), /not recovered/);
  const { started } = shop.hosts[0];
  assertEquals(started.slice(-6), [...Array(5).fill("early"), "one"]);
});

Deno.test("a one-shot unit that fails only warns, unless a check names it", async () => {
  using shop = await startShop(1);
  const [{ linux }] = shop.hosts;
  await setUnits(shop, "", { backup: "Type=oneshot\nExecStart=sleep 20; false" });
  linux.programs.cron = () => void linux.run("systemctl start backup") ?? 0;
  const role = (release) => scripted(release, "cron; systemctl restart shop");
  assertMatch(await shop.deploy(role("two"), 0), /warning: .*backup.service has failed/);
  const backup = { type: "service", name: "backup", enabled: true };
  assertMatch(await shop.deploy({ ...role("three"), backup }, 1), /check backup: a crash/);
});

Deno.test("without a journal, only the state of a unit shows a crash, and deploy warns", async () => {
  using shop = await startShop(1);
  const [{ linux }] = shop.hosts;
  linux.programs.journalctl = () => 1;
  shop.later(20_000, () => linux.run("systemctl restart shop"));
  assertMatch(await shop.deploy(scripted("two"), 0), /warning: .*the journal does not say why/);
  await shop.deploy(scripted("three", "end"), 0);
  assertMatch(await shop.deploy(scripted("late"), 1), /a crash after the change/);
});

Deno.test("if Docker does not answer, a schedule with a Compose project has not passed", async () => {
  using shop = await startShop(1);
  const [{ machine }] = shop.world.daemons;
  const runShell = machine.runShell;
  machine.inspections.set("docker", "/usr/bin/docker");
  machine.runShell = (command, options) =>
    command.includes("exec docker")
      ? Promise.resolve({ end: { type: "timed_out" }, output: "", droppedBytes: 0 })
      : runShell(command, options);
  assertMatch(await shop.deploy(scripted("two"), 0), /warning: .*Docker has not answered/);
  const project = { type: "compose", path: "/srv/compose.yaml" };
  const text = await shop.deploy(
    { ...scripted("three"), project },
    1,
    "-force -ignore shop/project",
  );
  assertMatch(text, /check release: Docker has not answered/);
});

Deno.test("an old crash loop counts only if the deploy restarts its service", async () => {
  using shop = await startShop(1);
  await shop.hosts[0].linux.run("put late; systemctl restart shop");
  await shop.world.pass(70_000);
  const slow = { slow: { type: "command", command: "test -e /a", action: "sleep 30; echo >/a" } };
  await shop.deploy({ ...scripted("late"), ...slow }, 0);
  const reset = "systemctl reset-failed shop; sleep 30; echo >/c";
  await shop.deploy({ reset: { type: "command", command: "test -e /c", action: reset } }, 0);
  const action = "systemctl restart shop; echo >/b";
  await shop.deploy({ release: { type: "command", command: "test -e /b", action } }, 1);
});

Deno.test("an action that fails half-way fails its stage, and does not run again", async () => {
  using shop = await startShop(2);
  const text = await shop.deploy(scripted("refused", "load"), 1);
  assertMatch(text, /check release: .*its action ended with exit 1/);
  assertEquals(shop.hosts.flatMap(({ actions }) => actions), ["refused"]);
  await shop.deploy(scripted("refused", "load"), 0, `${FAST} -ignore shop/release`);
});

const loaded = (release: string) => ({
  release: managed("/srv/release", release, { action: "load" }),
});

Deno.test("a file that its failed action has restored gets its old action once", async () => {
  using shop = await startShop(1, loaded);
  assertNotMatch(await shop.deploy(loaded("refused"), 1), /not rolled back|not recovered/);
  await shop.world.pass(7_200_000);
  assertEquals(shop.hosts[0].actions, ["refused", "one"]);
});

Deno.test("if the old action fails too, the member has not recovered", async () => {
  using shop = await startShop(1, loaded);
  shop.hosts[0].refused.push("one");
  assertMatch(await shop.deploy(loaded("refused"), 1), /check release: [^]*not recovered/);
  assertEquals(shop.hosts[0].actions, ["refused", "one"]);
});

Deno.test("a file that validate refuses gets no action at all", async () => {
  const role = (release) => ({ release: { ...loaded(release).release, validate: "false" } });
  using shop = await startShop(1, role);
  await shop.deploy(role("two"), 1);
  assertEquals(shop.hosts[0].actions, []);
});

for (const every of ["1h", "5s"]) {
  Deno.test(`a new clean-up that is needed again only warns, with runs every ${every}`, async () => {
    using shop = await startShop(1, scripted, { every, "max-repairs": 1_000 });
    const { linux } = shop.hosts[0];
    let sweptAtMs = -Infinity;
    linux.programs["is-clean"] = () => Number(shop.world.nowMs - sweptAtMs > 4_000);
    linux.programs.sweep = () => {
      sweptAtMs = shop.world.nowMs;
      return 0;
    };
    const clean = (action) => ({ type: "command", command: "is-clean", action });
    const starting = { ...scripted("one"), clean: clean("sweep; systemctl restart shop") };
    await shop.deploy(starting, 1);
    const reloading = { ...scripted("one"), clean: clean("sweep; systemctl reload shop") };
    const text = await shop.deploy(reloading, 0);
    if (every === "1h") assertMatch(text, /warning: shop\/clean .*it needs its action again/);
  });
}

Deno.test("the final plan may find that a clean-up is needed again", async () => {
  using shop = await startShop(1);
  const { linux } = shop.hosts[0];
  let sweptAtMs = -Infinity;
  // Only the probe that follows the action at once finds nothing.
  linux.programs["is-clean"] = () => {
    const isClean = shop.world.nowMs - sweptAtMs < 1_000;
    sweptAtMs = -Infinity;
    return Number(!isClean);
  };
  linux.programs.sweep = () => {
    sweptAtMs = shop.world.nowMs;
    return 0;
  };
  const clean = { type: "command", command: "is-clean", action: "sweep" };
  assertNotMatch(await shop.deploy({ ...scripted("one"), clean }, 0, FAST), /still differs/);
});

Deno.test("a new check whose action exits with 0 and does not help stops at the canary", async () => {
  using shop = await startShop(2, scripted);
  for (const { linux } of shop.hosts) {
    linux.programs["is-clean"] = () => 1;
    linux.programs.sweep = () => 0;
  }
  const clean = { type: "command", command: "is-clean", action: "sweep" };
  assertNotMatch(await shop.deploy({ ...scripted("one"), clean }, 1), /stage 2/);
});

Deno.test("a crash ends the wait of a drained canary, and the wait names its check", async () => {
  const role = (release) => ({
    ...scripted(release),
    answers: { type: "command", command: "answers", depends_on: "release" },
  });
  using shop = await startShop(2, role, { drain: "1s", "healthy-timeout": "10m" });
  const startMs = shop.world.nowMs;
  const text = await shop.deploy(role("late"), 1);
  assertMatch(text, /up to 10m \(-healthy-timeout\) while check answers fails/);
  assertMatch(text, /a crash after the change/);
  assert(shop.world.nowMs - startMs < 60_000, text);
});

Deno.test("a release that may be slow to start is told the setting", async () => {
  const role = (release) => ({
    ...scripted(release),
    answers: { type: "command", command: "has one", depends_on: "release" },
  });
  using shop = await startShop(1, role);
  assertMatch(await shop.deploy(role("two"), 1), /only slow to start, .*"retry"/);
  const runs = {
    type: "service",
    name: "shop",
    running: true,
    repair: true,
    restart_after: "file",
  };
  const changed = (release) => ({
    file: managed("/srv/release", release),
    runs,
    answers: { type: "command", command: "has one", depends_on: "runs" },
  });
  await shop.deploy(changed("one"), 0, FAST);
  assertMatch(
    await shop.deploy(changed("two"), 1),
    /only slow to start, raise "recheck" of "runs"/,
  );
});

Deno.test("-canary-watch sets both watches, also as a key and for the rollback", async () => {
  using shop = await startShop(3, scripted, { "canary-watch": "40s" });
  const listWatches = (text) => text.match(/(?<=watching \S+ for )\w+|last member serves/g);
  const watches = (first, last) => [first, "last member serves", last];
  assertEquals(listWatches(await shop.deploy(scripted("two"), 0)), watches("40s", "20s"));
  const text = await shop.deploy(scripted("three"), 0, "-canary-watch 20s");
  assertEquals(listWatches(text), watches("20s", "10s"));
  assertEquals(listWatches(await shop.run("rollback shop -yes")), watches("20s", "10s"));
  assertEquals(listWatches(await shop.deploy(scripted("four"), 0, "-stage-delay 0s")), null);
  const both = await shop.deploy(scripted("five"), 2, "-canary-watch 9s -stage-delay 9s");
  assertMatch(both, /-canary-watch cannot be combined with -stage-delay/);
});
