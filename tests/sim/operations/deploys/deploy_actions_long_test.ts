/** Releases that only an action installs: each is watched, and its rollback gets one attempt. */
import { assertEquals, assertMatch, assertNotMatch } from "@std/assert";
import { SimulatedLinux } from "../../simulator/linux/linux.ts";
import { UNIT_FOLDER } from "../../simulator/linux/systemd.ts";
import { fleetOf, managed, startLab } from "./deploy_lab.ts";

const FAST = "-stage-delay 0s";

const LIBRARIES = { type: "command", command: "is-current", action: "fetch", depends_on: "list" };
/** As for a virtual environment: only the list differs between two versions, and the service is not subscribed to it. */
const subscribed = (release: string, more = {}, after = ["libraries"]) => ({
  list: managed("/srv/list", release),
  libraries: LIBRARIES,
  runs: { type: "service", name: "shop", repair: true, recheck: "2s", restart_after: after },
  answers: { type: "command", command: "answers", depends_on: "runs" },
  ...more,
});
/** The action installs and starts the release, and its check asks which one is running. */
const scripted = (release: string) => ({
  list: managed("/srv/list", release),
  libraries: { ...LIBRARIES, command: "is-running", action: "fetch && systemctl start shop" },
});

/** A host whose service `dies` at its start, is `sick`, or crashes `late`. The release `absent` cannot be fetched. */
function equip(member, world) {
  const linux = SimulatedLinux.under(member, world);
  const host = { installed: "one", running: undefined, fetched: [], broken: ["dies"], linux };
  linux.write("/srv/list", "one");
  linux.write(`${UNIT_FOLDER}/shop.service`, "[Service]\nExecStartPre=prepare\nExecStart=serve\n");
  Object.assign(linux.programs, {
    "is-current": () => Number(host.installed !== linux.read("/srv/list")),
    "is-running": () => Number(host.running !== linux.read("/srv/list")),
    "answers": () => Number([undefined, "sick"].includes(host.running)),
    "prepare": () => Number(host.broken.includes(host.installed)),
    async fetch() {
      host.fetched.push(linux.read("/srv/list"));
      if (host.fetched.at(-1) === "absent") return 1;
      host.installed = host.fetched.at(-1);
      if (host.stopsService) await linux.run("systemctl stop shop");
      return 0;
    },
    async serve({ signal }) {
      host.running = host.installed;
      await linux.sleep(host.running === "late" ? 25_000 : Infinity, signal);
      host.running = undefined;
      return 1;
    },
  });
  void linux.systemd.boot();
  return host;
}

async function startShop(size: number, role = subscribed, keys = {}) {
  const lab = await startLab(size, { hasService: false });
  const hosts = lab.world.daemons.map((member) => equip(member, lab.world));
  for (const host of hosts) host.stopsService = role === scripted;
  lab.files["fleet.json"] = fleetOf({ shop: { every: "1m", ...keys } });
  const send = (command: string, code: number, ...version) => {
    lab.files["shop.json"] = role(...version);
    return lab.run(command.replace(/^\w+/, "$& fleet.json"), code);
  };
  await lab.world.pass(1_000);
  await send(`deploy ${FAST}`, 0, "one");
  const running = () => hosts.map((host) => host.running ?? "nothing").join(" ");
  const fetched = () => hosts.flatMap((host) => host.fetched).join(" ");
  return Object.assign(lab, { hosts, send, running, fetched });
}

for (const every of ["1h", "1s"]) {
  Deno.test(`a release that dies later stays on the canary, with runs every ${every}`, async () => {
    using shop = await startShop(2, scripted, { every, "max-repairs": 100 });
    const text = await shop.send("deploy", 1, "late");
    assertMatch(text, /watching n\d for 1m/);
    assertNotMatch(text, /stage 2|not rolled back/);
    assertEquals(shop.running(), "one one");
  });
}

for (const kind of ["new", "changed", "subscribed"]) {
  Deno.test(`nothing stays of a ${kind} file that validate refuses, since no action has run`, async () => {
    const role = (release) => {
      const validate = 'accepts "$GOSSIPCHECK_FILE"';
      const site = managed("/srv/site", release, {
        ...release === "typo" && { validate, action: "fetch" },
      });
      const hasSite = release === "typo" || kind !== "new";
      return subscribed("one", hasSite && { site }, [kind === "subscribed" ? "site" : "list"]);
    };
    using shop = await startShop(1, role);
    shop.hosts[0].linux.programs.accepts = () => 1;
    shop.hosts[0].fetched = [];
    // The write and its action are detached, unless a service subscribes to the file.
    const [{ detached, machine }] = shop.world.daemons;
    const start = detached.start.bind(detached);
    detached.start = async (id, action) => {
      await start(id, action);
      const order = JSON.parse(new TextDecoder().decode(action.inputs[6]));
      void machine.runWriter(order, { id }).then((result) => detached.end(id, result));
    };
    const text = await shop.send("deploy", 1, "typo");
    assertMatch(text, /not written/);
    assertNotMatch(text + await shop.run("deployments"), /partly|not rolled back|changes stay/);
    assertEquals(shop.fetched(), "");
  });
}

Deno.test("a service that an action has restarted is watched without a health check", async () => {
  const role = (release) => ({
    list: managed("/srv/list", release),
    libraries: { ...LIBRARIES, action: "fetch && systemctl restart shop" },
  });
  using shop = await startShop(2, role);
  const text = await shop.send("deploy", 1, "late");
  assertMatch(text, /check libraries: a crash after the change: shop.service ended/);
  assertEquals([shop.fetched(), shop.running()], ["late one", "one one"]);
});

Deno.test("after an action, a service with allow_restarts may exit", async () => {
  using shop = await startShop(1);
  const { linux } = shop.hosts[0];
  linux.write(`${UNIT_FOLDER}/shop.service`, "[Service]\nExecStart=serve\nRestart=on-failure\n");
  await linux.run("systemctl daemon-reload");
  const runs = { ...subscribed("").runs, allow_restarts: true };
  assertMatch(await shop.send("deploy", 0, "late", { runs }), /watching n0 for 1m/);
});

Deno.test("the plan names the watch, and only an action that has run is watched", async () => {
  using shop = await startShop(3, scripted);
  const readWatch = async (...version) =>
    JSON.parse(await shop.send("plan -o json", 0, ...version)).schedules[0].watch;
  const watch = { first_stage_ms: 60_000, last_stage_ms: 30_000 };
  assertEquals(await readWatch("one"), undefined);
  assertEquals(await readWatch("two"), { ...watch, certain: false });
  const text = await shop.send("deploy", 0, "two");
  assertMatch(text, /if an action runs, the first stage is watched for 1m, and the last for 30s\n/);
  assertEquals(text.match(/(?<=watching n\d for )\w+/g), ["1m", "30s"]);
  assertNotMatch(await shop.send(`deploy ${FAST}`, 0, "three"), /watch/);

  shop.files["shop.json"] = { ...scripted("three"), motd: managed("/srv/motd", "hello") };
  assertNotMatch(await shop.run("deploy fleet.json"), /watch/);
  await shop.hosts[1].linux.run("systemctl stop shop");
  assertMatch(
    await shop.run("deploy fleet.json"),
    /\n +the first stage is watched for 1m\n[^]*watching n1 for 1m/,
  );
});

Deno.test("an action that is needed regularly does not fail a watched deploy", async () => {
  using shop = await startShop(1, subscribed, { every: "5s", "max-repairs": 1_000 });
  const { linux } = shop.hosts[0];
  let sweptAtMs = -Infinity;
  linux.programs["is-clean"] = () => Number(shop.world.nowMs - sweptAtMs > 12_000);
  linux.programs.sweep = () => {
    sweptAtMs = shop.world.nowMs;
    return 0;
  };
  const clean = { type: "command", command: "is-clean", action: "sweep", after: "list" };
  await shop.send("apply", 0, "one", { clean });
  await shop.world.pass(60_000);
  const write = linux.onOrder;
  linux.onOrder = () => {
    sweptAtMs = -Infinity;
    linux.onOrder = write;
  };
  assertMatch(await shop.send("deploy", 0, "two", { clean }), /watching n0 for 1m/);
});

Deno.test("the canary is a member on which an action will run", async () => {
  using shop = await startShop(3);
  for (const [index, { linux }] of shop.hosts.entries()) {
    const path = `/srv/done-${index}`;
    for (const host of shop.hosts) host.linux.write(path, "");
    linux.folders.entries.delete(path);
    linux.programs.finish = () => linux.write(path, "") ?? 0;
    const more = {
      motd: managed("/srv/motd", path),
      done: { type: "file_exists", path, action: "finish" },
    };
    const text = await shop.send("deploy -stage-delay 1s", 0, "one", more);
    assertMatch(text, new RegExp(`canary of shop: n${index}`));
  }
});

const LIMITS = { "max-failures": 1, "max-repairs": 1, drain: "1s" };

for (const [release, keys] of [["dies", {}], ["sick", {}], ["dies", LIMITS], ["late", LIMITS]]) {
  Deno.test(`the old release returns after one that is ${release}: ${Object.keys(keys)}`, async () => {
    using shop = await startShop(2, subscribed, keys);
    for (const times of [1, 2]) {
      assertNotMatch(await shop.send("deploy", 1, release), /not rolled back|not recovered/);
      assertEquals(shop.running(), "one one");
      assertEquals(shop.fetched(), Array(times).fill(`${release} one`).join(" "));
    }
  });
}

Deno.test("an old release that fails too is tried once, and is not called restored", async () => {
  using shop = await startShop(1);
  shop.hosts[0].broken.push("one");
  const text = await shop.send(`deploy ${FAST}`, 1, "dies");
  assertMatch(text, /not rolled back.*fetch/);
  assertMatch(text, /not recovered/);
  const [member] = shop.world.daemons;
  member.kill();
  await member.start();
  await shop.world.pass(600_000);
  assertEquals(shop.fetched(), "dies one");
});

Deno.test("the report names an action of a service's change unless the old version has repeated it", async () => {
  using shop = await startShop(1);
  const after = ["list", "libraries"];
  assertNotMatch(await shop.send(`deploy ${FAST}`, 1, "dies", {}, ["libraries"]), /not rolled/);
  await shop.send(`deploy ${FAST}`, 0, "one", {}, after);
  assertNotMatch(await shop.send(`deploy ${FAST}`, 1, "dies", {}, after), /not rolled back/);

  const { linux } = shop.hosts[0];
  linux.programs.migrate = ({ args }) => linux.write(`/srv/${args[0]}`, "") ?? 0;
  const migrate = (name) => ({
    list: { ...managed("/srv/list", name), after: "schema" },
    schema: { type: "file_exists", path: `/srv/${name}`, action: `migrate ${name}` },
  });
  await shop.send(`deploy ${FAST}`, 0, "one", migrate("one"), ["schema", ...after]);
  const text = await shop.send(`deploy ${FAST}`, 1, "dies", migrate("dies"), ["schema", ...after]);
  assertEquals(text.match(/not rolled back.*/g)?.map((it) => it.split("run: ")[1]), [
    "migrate dies",
  ]);
});

for (const remedy of ["rollback shop -yes", "schedule rollback shop", "apply", "deploy"]) {
  Deno.test(`${remedy} ends the block that a list of libraries has caused`, async () => {
    using shop = await startShop(2);
    await shop.send("apply", 0, "dies");
    await shop.world.pass(300_000);
    assertEquals(shop.running(), "nothing nothing");
    if (remedy.includes("shop")) await shop.run(remedy);
    else await shop.send(remedy, 0, "one");
    await shop.world.pass(30_000);
    assertEquals(shop.running(), "one one");
  });
}

Deno.test("a rollback does not end the block of an earlier version", async () => {
  using shop = await startShop(2, subscribed, { "max-repairing": 1 });
  const after = ["list", "libraries"];
  await shop.send("apply", 0, "sick", {}, after);
  await shop.world.pass(30_000);
  const untouched = shop.hosts.find((host) => host.fetched.length === 0);
  for (const text of ["a", "b"]) {
    await shop.send("apply", 0, "sick", { motd: managed("/srv/motd", text) }, after);
    await shop.world.pass(10_000);
  }
  await shop.run("schedule rollback shop");
  await shop.world.pass(30_000);
  assertEquals([untouched.fetched, untouched.running], [[], "one"]);
});

Deno.test("schedule rollback gets one repair beyond -max-repairs", async () => {
  using shop = await startShop(1, scripted, { "max-repairs": 2 });
  await shop.send("apply", 0, "dies");
  await shop.world.pass(600_000);
  shop.hosts[0].broken.push("one");
  await shop.run("schedule rollback shop");
  await shop.world.pass(600_000);
  assertEquals(shop.fetched(), "dies dies one");
});

Deno.test("a rollback without a deployment ends the halt of the failed version", async () => {
  using shop = await startShop(3, scripted, { "max-failures": 1, "max-repairing": 1 });
  await shop.send("apply -batch-size 1", 1, "dies");
  await shop.world.pass(30_000);
  assertEquals(shop.running(), "one one one");

  await shop.send("apply", 0, "dies");
  await shop.world.pass(30_000);
  await shop.run("schedule rollback shop -dry-run");
  assertMatch(await shop.run("schedule list"), /halted/);
  assertMatch(await shop.run("schedule rollback shop"), /no longer halted/);
  await shop.world.pass(60_000);
  assertEquals(shop.running(), "one one one");

  await shop.send("apply", 0, "dies");
  await shop.world.pass(30_000);
  shop.world.daemons[2].kill();
  await shop.world.pass(30_000);
  assertMatch(await shop.run("schedule rollback shop", 3), /stays halted, since n2 lacks/);
});

Deno.test("a wait for a repair quotes the name of its check", async () => {
  const slow = { type: "command", command: "test -e /a", action: "sleep 25; echo >/a" };
  using shop = await startShop(1);
  const text = await shop.send(`deploy ${FAST}`, 0, "one", { "shop is migrated": slow });
  assertMatch(text, /waiting for n0: it repairs check "shop is migrated"/);
});
