/** `-cluster` with several clusters: `eu` and `us` have two members each, with the same names. */
import { assert, assertEquals, assertMatch, assertNotMatch } from "@std/assert";
import { parseNamedToken } from "../../../lib/operations/security/tokens/named_token.ts";
import { Client } from "../../../lib/daemon/api/client.ts";
import { FailoverClient } from "../../../lib/cli/access/failover.ts";
import { UnreachableError } from "../../../lib/base/errors.ts";
import { INPUT_IN_BATCH_MAX_BYTES } from "../../../lib/base/limits.ts";
// gcheck would load them while virtual time passes.
import "../../../lib/cli/commands/deploy/deploy.ts";
import "../../../lib/cli/commands/deploy/plan.ts";
import "../../../lib/cli/commands/check_file.ts";
import "../../../lib/cli/commands/guard.ts";
import "../../../lib/cli/commands/batches/patch.ts";
import "../../../lib/cli/commands/batches/run.ts";
import { check, DaemonWorld, repaired } from "../simulator/daemons.ts";
import { startCommand } from "../simulator/gcheck.ts";
import { WorldPackages } from "../simulator/packages.ts";
import { SeededRandom } from "../simulator/time.ts";
import { roleFlags } from "../../support/role_flags.ts";

async function twoClusters(names = { eu: ["a", "b"], us: ["a", "b"] }) {
  const world = new DaemonWorld();
  const clusters = { eu: [], us: [] };
  for (const [cluster, daemons] of Object.entries(clusters)) {
    for (const name of names[cluster]) {
      const tags = new Map(cluster === "eu" && name === "b" ? [["role", "db"]] : []);
      const peers = daemons.map(({ peer }) => peer);
      daemons.push(await world.add(`${cluster}-${name}`, { name, peers, tags }));
    }
    await world.pass(7);
  }
  await world.pass(5_000);
  let commands = 0;
  /** Runs a line on the clusters that its `-cluster` lists, or else on both. */
  async function gcheck(line, { tokens = {}, wrap = (client) => client, ...options } = {}) {
    const { operator } = world;
    const random = new SeededRandom(`gcheck ${++commands}`);
    const names = /-cluster=(\S+)/.exec(line)?.[1].split(",") ?? ["eu", "us"];
    const clients = new Map(names.map((name) => {
      const { host, token } = name === "spare" ? clusters.eu[1] : clusters[name][0];
      const server = { host: host.address.host, port: 5924 };
      const parts = { network: operator, timers: operator, random, timeoutMs: 5_000 };
      return [name, wrap(new Client({ ...parts, server, token: tokens[name] ?? token }))];
    }));
    const { ended } = await startCommand(line.split(" "), {
      file: {},
      client: clients.get(names[0]),
      clusters: clients,
      clock: operator.host.clock,
      timers: operator,
      random,
      ...options,
    });
    return await world.until(ended, 600_000);
  }
  return { ...clusters, world, gcheck, [Symbol.dispose]: () => world[Symbol.dispose]() };
}

const fleet = (checks) => ({
  file: checks,
  input: { schedules: { base: { file: "checks.json", every: "10s" } } },
});

Deno.test("a batch has one verdict, shows equal results once, and each format names the cluster", async () => {
  using sites = await twoClusters();
  const { eu, us, gcheck } = sites;
  const file = check("disk");
  const passed = await gcheck("check c.json", { file });
  assertEquals(passed.status, 0, passed.stdout + passed.stderr);
  assertMatch(passed.stdout, /^PASS {2}2 clusters, 4 nodes answered: 4 passed/m);
  assertEquals((await gcheck("check c.json -quiet", { file })).stdout, "");
  eu[1].break("disk");
  us[0].break("disk");
  const expected = {
    text: /^eu\/b, us\/a +disk +fail/m,
    markdown: /\| eu\/b, us\/a \| disk \| fail/,
    tap: /^not ok 3 - us\/a: disk/m,
    junit: /<testsuite name="us\/a" tests="1" failures="1"/,
    nagios: /^GOSSIPCHECK CRITICAL - 2 clusters, .*; eu\/b, us\/a: disk: fail/,
    prometheus: /^gcheck_check_success\{cluster="us",node="a",check="disk"\} 0$/m,
    jsonl: /^\{"cluster":"us","batch":"\w+","node":"a","check":"disk","status":"fail"/m,
    json: /^\{\n {2}"verdict": "fail",\n {2}"exit_status": 1,[^]*"failed": 2,[^]*"cluster": "us"/,
  };
  for (const [format, pattern] of Object.entries(expected)) {
    const { status, stdout } = await gcheck(`check c.json -output=${format}`, { file });
    assertMatch(stdout, pattern);
    assertEquals(status, format === "nagios" ? 2 : 1, format);
  }
});

Deno.test("a cluster that is not reached is named by each command in each format", async () => {
  using sites = await twoClusters();
  const { us, world, gcheck } = sites;
  const options = fleet(check("disk"));
  await gcheck("apply fleet.json", options);
  await world.pass(30_000);
  assertEquals((await gcheck("status")).status, 0);
  us[0].kill();
  const general = ["text", "json", "jsonl"];
  const all = [...general, "markdown", "tap", "junit", "nagios", "prometheus"];
  const lines = {
    status: all,
    "status -quiet": all,
    "check c.json": all,
    "check c.json -target role=db": general,
    "check c.json -no-wait": general,
    history: general,
    "list-members": general,
    facts: general,
    "facts -columns uptime": general,
    "schedule list": general,
    "silence list": general,
    "silence add -nodes a -for 1s": general,
    "apply fleet.json": general,
    "apply fleet.json -dry-run": general,
  };
  const named = {
    json: /"cluster": "us",\s+"state": "unreached",\s+"reason": "no gossipcheckd answers/,
    jsonl: /^\{"cluster":"us","status":"unreached","reason":"no gossipcheckd answers/m,
    prometheus: /^gcheck_success 0\n[^]*^gcheck_cluster_answered\{cluster="us"\} 0$/m,
  };
  for (const [line, formats] of Object.entries(lines)) {
    for (const format of formats) {
      const { status, stdout, stderr } = await gcheck(`${line} -output=${format}`, options);
      assertEquals(status, 3, `${line} ${format}: ${stdout}${stderr}`);
      assertMatch(stdout, named[format] ?? /\bus\b[^]*not reached: no gossipcheckd answers/);
    }
  }
  assertEquals((await gcheck("check c.json -target zone=west", options)).status, 3);
  assertMatch(
    (await gcheck("check c.json -target zone!=west", options)).stderr,
    /without us: not r/,
  );
  assertMatch(
    (await gcheck("status", { columns: 100 })).stdout,
    /^INCOMPLETE +cluster us is not reached; elsewhere, all checks pass on 2 members\n/,
  );
});

Deno.test("a target need not select a member in each cluster, but must in one", async () => {
  using sites = await twoClusters();
  const { us, world, gcheck } = sites;
  const options = fleet(check("disk"));
  await gcheck("apply fleet.json", options);
  await world.pass(30_000);
  for (const command of ["check c.json", "check c.json -batch-size 1", "status"]) {
    for (const target of ["-target role=db", "-nodes eu/b"]) {
      const { status, stdout, stderr } = await gcheck(`${command} ${target}`, options);
      assertEquals([status, stderr], [0, ""], stdout);
      assertMatch(stdout, /^us: no member is selected\nPASS {2}2 clusters, 1 node answered/m);
    }
    const { status } = await gcheck(`${command} -target role=web`, options);
    assertEquals(status, command === "status" ? 3 : 2);
  }
  assertEquals((await gcheck("status -target role=web -o nagios")).status, 3);
  const typed = await gcheck("check c.json -target rol!=db", options);
  assertMatch(typed.stderr, /no member has a tag or fact "rol".*nothing was sent/);
  for (const command of ["status", "list-members", "history -since 1s"]) {
    assertMatch((await gcheck(`${command} -nodes eu/c`)).stderr, /no member is named "eu\/c"/);
  }
  for (const each of us) each.wipe();
  await us[0].start({ peers: [us[1].peer] });
  for (const command of ["check c.json", "status"]) {
    const { status, stdout } = await gcheck(`${command} -target role=db`, options);
    assertMatch(stdout, /^us: .*has not joined its cluster/m);
    assertEquals(status, 3);
  }
});

Deno.test("a roll-out goes cluster by cluster, and stops at the first that fails", async () => {
  using sites = await twoClusters();
  const { eu, us, world, gcheck } = sites;
  const packages = world.daemons.map((each) => new WorldPackages(each, world.network.schedule));
  for (const each of packages) each.published = ["libc"];
  const order = [];
  const note = () => {
    const now = packages.flatMap(({ isUpgrading }, index) => isUpgrading ? index >> 1 : []);
    assert(now.length <= 1);
    if (now.length > 0 && order.at(-1) !== now[0]) order.push(now[0]);
    world.network.schedule.after(500, note);
  };
  note();
  const patched = await gcheck("-cluster=us,eu -nodes * patch");
  assertEquals([patched.status, order], [0, [1, 0]], patched.stdout + patched.stderr);
  assertMatch(patched.stdout, /^eu\/a, eu\/b, us\/a, us\/b:\n {2}\| libc 1 -> 2$/m);

  const file = { ...check("disk"), ...repaired("motd") };
  eu[0].break("disk");
  us[0].break("motd");
  const stopped = await gcheck("check c.json -batch-size 2", { file });
  assertMatch(stopped.stdout, /^us: not started: the roll-out stopped at eu\nFAIL {2}1 of 2 cl/m);
  assertEquals([stopped.status, us[0].machine.repairs.length], [1, 0]);
  const allowed = await gcheck("check c.json -batch-size 2 -max-failures 1", { file });
  assertEquals([allowed.status, us[0].machine.repairs.length], [1, 1], allowed.stdout);

  us[0].break("motd");
  eu[0].kill();
  const unreached = await gcheck("check c.json -batch-size 2", { file });
  assertMatch(unreached.stdout, /^eu: not reached: .*\nus: not started/m);
  assertEquals([unreached.status, us[0].machine.repairs.length], [3, 1]);
});

Deno.test("a usage error on one cluster sends nothing to any", async () => {
  using sites = await twoClusters();
  const { eu, world, gcheck } = sites;
  await eu[0].addSchedule("web", "-every 10s", check("nginx"));
  eu[0].break("motd");
  const refusals = {
    "-healthy web": /^gcheck: us: flag -healthy: there is no schedule "web"/,
    "-batch-size 1 -no-wait": /leave out -no-wait/,
    "-failed-of 01": /-failed-of names a batch of one cluster/,
  };
  for (const [flags, pattern] of Object.entries(refusals)) {
    const { status, stderr } = await gcheck(`check c.json ${flags}`, { file: repaired("motd") });
    assertMatch(stderr, pattern);
    assertEquals(status, 2);
  }
  await world.pass(20_000);
  assertEquals(world.repairs, []);
  const partial = await gcheck("status web");
  assertMatch(partial.stdout, /^us: refused: there is no schedule "web"/m);
  assertEquals([partial.status, (await gcheck("status wbe")).status], [3, 2]);
});

Deno.test("each cluster keeps its own value of a variable", async () => {
  using sites = await twoClusters();
  const file = { defaults: { db: "a" }, disk: { ...check("disk").disk, title: "{{vars.db}}" } };
  const add = "schedule add base -file c.json -every 1m -var db=b";
  assertEquals((await sites.us[0].gcheck(add, { file })).status, 0);
  await sites.gcheck("apply fleet.json", fleet(file));
  const titles = [];
  for (const [member] of [sites.eu, sites.us]) {
    titles.push(/title: (\w+)/.exec((await member.gcheck("schedule show base")).stdout)[1]);
  }
  assertEquals(titles, ["a", "b"]);
});

Deno.test("apply shows an equal change once, and tries it on one cluster after the other", async () => {
  using sites = await twoClusters();
  const { eu, us, world, gcheck } = sites;
  const first = await gcheck("apply fleet.json", fleet(check("disk")));
  assertEquals(
    [first.status, first.stdout],
    [0, "eu, us:\n  schedule base added, version 1: on 2 of 2 members\nPASS  2 clusters\n"],
  );
  await world.pass(30_000);
  for (const each of eu) each.break("load");
  const more = fleet({ ...check("disk"), ...check("load") });
  const tried = await gcheck("apply fleet.json -batch-size 1", more);
  assertMatch(tried.stdout, /^eu: failed on [^]*^us: not started: [^]*^FAIL {2}1 of 2 clusters/m);
  assertEquals([tried.status, (await us[0].status()).schedules[0].version.counter], [1, 1]);
  us[1].break("disk");
  await world.pass(30_000);
  const { stdout } = await gcheck("history");
  assertMatch(stdout, /eu\/a, us\/a +base +schedule added[^]*us\/b +base\/disk +fail/);
  assertNotMatch(stdout, /:\d\d +[ab] /);
  const members = (await gcheck("list-members", { readHeight: () => 24 })).stdout;
  assertMatch(members, /^eu\/a .*\neu\/b .*\nus\/a .*\nus\/b .*\n4 members: 4 alive\n$/m);
});

Deno.test("plan shows equal clusters once, and deploy stops at the first cluster that fails", async () => {
  using sites = await twoClusters();
  const { eu, us, gcheck } = sites;
  const planned = await gcheck("plan fleet.json", fleet(check("disk")));
  assertMatch(planned.stdout, /^eu, us:\n {2}schedule base will be added[^]*^PASS {2}2 clusters/m);
  assertEquals((await gcheck("deploy fleet.json", fleet(check("disk")))).status, 0);
  for (const each of eu) each.break("load");
  const tried = await gcheck("deploy fleet.json", fleet({ ...check("disk"), ...check("load") }));
  assertMatch(tried.stdout, /^eu: failed on [^]*^us: not started: [^]*^FAIL {2}1 of 2 clusters/m);
  assertEquals([tried.status, (await us[0].status()).schedules[0].checks.length], [1, 1]);
});

Deno.test("for text, a daemon sends its problems and only counts the members that pass", async () => {
  using world = await DaemonWorld.of(5);
  const [asked, , , broken] = world.daemons;
  await asked.addSchedule("base", "-every 10s", { ...check("disk"), ...check("load") });
  broken.break("disk");
  await world.pass(30_000);
  const sent = async (name) => {
    const replies = await world.until(asked.ask({ type: "status", brief: true, name }), 10_000);
    const { members, passing } = replies.find(({ type }) => type === "status");
    return [members.map(({ name }) => name), passing];
  };
  assertEquals(await sent(), [["n0", "n3"], { members: 3, passed: 6, skipped: 0 }]);
  assertEquals(await sent("base/load"), [["n0"], { members: 4, passed: 4, skipped: 0 }]);
  assertMatch(
    (await asked.gcheck("status")).stdout,
    /^FAIL +5 nodes answered: 9 passed, 1 failed/m,
  );
  assertMatch((await asked.gcheck("status base/load")).stdout, /^PASS +5 nodes answered: 5 passed/);
  assertMatch((await asked.gcheck("status base/lod")).stderr, /the nearest known one is load/);
});

Deno.test("two files that reach one cluster are refused, and two equal clusters are not", async () => {
  using sites = await twoClusters();
  const { eu, us, world, gcheck } = sites;
  for (const [first] of [eu, us]) await first.gcheck("token create ops -role admin");
  eu[0].break("motd");
  const lines = ["check c.json", "check c.json -batch-size 1", "apply fleet.json"];
  const files = fleet(repaired("motd"));
  for (const line of [...lines, "status", "history", "list-members"]) {
    assertEquals(await gcheck(`-cluster=eu,us,spare ${line}`, files), {
      status: 2,
      stdout: "",
      stderr: "gcheck: the cluster files eu.yaml and spare.yaml reach the same cluster: " +
        "select only one of them\n",
    });
  }
  assertEquals((await gcheck("list-members", files)).status, 0);
  assertEquals(world.repairs, []);

  await gcheck("apply fleet.json", fleet(check("disk")));
  await gcheck("check c.json", { file: check("disk") });
  await world.pass(30_000);
  assertEquals((await gcheck("status")).status, 0);

  const options = { file: check("disk"), wrap: secondIsLate() };
  const { stdout } = await gcheck("-cluster=eu,spare check c.json -batch-size 1", options);
  assertMatch(stdout, /^spare: refused: the cluster files eu.yaml and spare.yaml/m);
});

Deno.test("a cluster that cannot be told from another one gets no change", async () => {
  using sites = await twoClusters();
  const { eu, world, gcheck } = sites;
  await eu[0].gcheck("token create ops -role admin");
  eu[0].machine.repairHelps = false;
  eu[0].break("motd");
  let [clients, questions] = [0, 0];
  const wrap = (client, index = clients++) => ({
    async *request(request, options) {
      if (index === 1 && request.type === "identity" && questions++ === 0) {
        throw new UnreachableError("away");
      }
      yield* client.request(request, options);
    },
  });
  const file = repaired("motd");
  const { stdout } = await gcheck("-cluster=eu,spare check c.json", { file, wrap });
  assertEquals(world.repairs.length, 1);
  assertMatch(stdout, /^spare: not reached: away/m);
});

Deno.test("each name must be in some cluster, and each cluster gets the names that it has", async () => {
  using sites = await twoClusters({ eu: ["a", "web"], us: ["a", "till"] });
  const { eu, us, world, gcheck } = sites;
  const options = { file: repaired("motd") };
  for (const command of ["check c.json", "check c.json -batch-size 1"]) {
    for (const [nodes, count] of [["web,till", 2], ["a,till", 3], ["eu/a,t*", 2]]) {
      const { status, stdout } = await gcheck(`${command} -nodes ${nodes}`, options);
      assertMatch(stdout, RegExp(`^PASS {2}2 clusters, ${count} nodes answered`, "m"));
      assertEquals(status, 0);
    }
  }
  const history = (await gcheck("history")).stdout;
  assertMatch(history, /:\d\d +us\/a, us\/till +\w+ +roll-out/);
  assertNotMatch(history, /:\d\d +(a|web|till)\b/);
  eu[0].break("motd");
  const refuses = async (nodes, name) => {
    for (const command of ["check c.json -batch-size 1", "status", "history", "list-members"]) {
      const { status, stderr } = await gcheck(`${command} -nodes ${nodes}`, options);
      assertMatch(stderr, RegExp(`^gcheck: no member is named "${name}"`), command);
      assertEquals(status, 2);
    }
  };
  await refuses("eu/a,us/tll", "us/tll");
  await refuses("a,tll", "tll");
  const input = { schedules: { base: { file: "c.json", every: "10s", nodes: ["us/till"] } } };
  const applied = await gcheck("apply fleet.json", { ...options, input });
  assertMatch(applied.stderr, /nodes has "us\/till", but a fleet file names members without/);
  assertEquals(applied.status, 2);
  us[0].kill();
  await refuses("a,eu/wbe", "eu/wbe");
  assertEquals(world.repairs, []);
});

Deno.test("a role that is too low for one cluster sends nothing to any", async () => {
  using sites = await twoClusters();
  const { eu, us, world, gcheck } = sites;
  const create = async (role) => ({
    us: parseNamedToken(
      (await us[0].gcheck(`token create t${role} ${roleFlags(role)}`)).stdout.trim(),
    ),
  });
  const [viewing, checking] = [await create("view"), await create("check")];
  eu[0].break("motd");
  for (const tokens of [viewing, checking]) {
    for (const line of ["check c.json", "check c.json -batch-size 1", "apply fleet.json"]) {
      const { status, stderr } = await gcheck(line, { ...fleet(repaired("motd")), tokens });
      assertMatch(
        stderr,
        /^gcheck: us: refused: token "t\w+" has the role .*nothing was sent\n$/,
      );
      assertEquals(status, 2);
    }
  }
  const options = fleet(check("disk"));
  assertMatch(
    (await gcheck("check c.json", { ...options, tokens: checking })).stdout,
    /2 clusters, 4 nodes answered/,
  );
  const dry = await gcheck("apply fleet.json -dry-run", { ...options, tokens: viewing });
  assertEquals(dry.status, 0);
  assertEquals([world.repairs, (await eu[0].status()).schedules], [[], []]);
});

Deno.test("names do not leave out a cluster whose daemon has not joined", async () => {
  using sites = await twoClusters();
  const { us, gcheck } = sites;
  for (const each of us) each.wipe();
  await us[0].start({ peers: [us[1].peer] });
  for (const flags of ["-nodes b -batch-size 1", "-nodes a,b", "-nodes a,b -batch-size 1"]) {
    const { status, stdout } = await gcheck(`check c.json ${flags}`, { file: check("disk") });
    assertMatch(stdout, /^us: not reached: .*has not joined its cluster/m, `${flags}: ${stdout}`);
    assertEquals(status, 3);
  }
  assertEquals((await gcheck("check c.json -nodes a", { file: check("disk") })).status, 0);
});

/** Wraps clients so that the first request to the second cluster fails. */
function secondIsLate() {
  let [clients, requests] = [0, 0];
  return (client, index = clients++) => ({
    async *request(request, options) {
      if (index === 1 && requests++ === 0) throw new UnreachableError("away");
      yield* client.request(request, options);
    },
  });
}

Deno.test("the target is compared with a cluster that is back by its turn", async () => {
  using sites = await twoClusters({ eu: ["a", "b"], us: ["a", "till"] });
  const expected = {
    "-nodes b,us/tll": [3, /^us: refused: no member is named "us\/tll"/m],
    "-nodes a,tll": [3, /^us: refused: no member is named "tll"/m],
    "-nodes b,till": [0, /^PASS {2}2 clusters, 2 nodes answered/m],
    "-nodes b": [0, /^us: no member is selected/m],
    "-target role=db": [0, /^us: no member is selected/m],
  };
  for (const [target, [exitCode, pattern]] of Object.entries(expected)) {
    const options = { file: check("disk"), wrap: secondIsLate() };
    const { status, stdout } = await sites.gcheck(`check c.json -batch-size 1 ${target}`, options);
    assertMatch(stdout, pattern);
    assertEquals(status, exitCode, target);
  }
  const typed = { file: check("disk"), wrap: secondIsLate() };
  const line = "check c.json -batch-size 1 -nodes till -target rol!=db";
  assertMatch((await sites.gcheck(line, typed)).stdout, /^us: refused: .*no member has a tag/m);
});

Deno.test("a large input is not sent before all clusters have a plan", async () => {
  using sites = await twoClusters();
  const { eu, world, gcheck } = sites;
  await eu[0].addSchedule("web", "-every 10s", check("nginx"));
  const input = { text: "x".repeat(INPUT_IN_BATCH_MAX_BYTES) };
  const { status, stdout, stderr } = await gcheck("run -stdin -healthy web cat", { input });
  assertMatch(stderr, /^gcheck: us: flag -healthy: there is no schedule "web"/, stdout);
  assertEquals(status, 2);
  const [{ batches }] = await world.until(eu[0].ask({ type: "batches" }), 10_000);
  assertEquals(batches, []);
});

Deno.test("Control-C names each cluster that has ended, with its verdict", async () => {
  using sites = await twoClusters();
  const { eu, world, gcheck } = sites;
  eu[0].break("disk");
  for (const flags of ["", " -batch-size 2 -max-failures 1"]) {
    const control = new AbortController();
    let count = 0;
    const wrap = (client, index = count++) => ({
      async *request(request, options) {
        for await (const reply of client.request(request, options)) {
          yield reply;
          if (index === 0 || reply.type !== "accepted") continue;
          await new Promise((resolve) => world.network.schedule.after(5_000, resolve));
          control.abort();
        }
      },
    });
    const options = { file: check("disk"), wrap, context: { interrupted: control.signal } };
    const { status, stderr } = await gcheck(`check c.json${flags}`, options);
    assertMatch(stderr, /^gcheck: eu: done: FAIL\ngcheck: us: interrupted; batch \w+ continues/);
    assertEquals(status, 130);
  }
});

const schedules = (names, keys = {}) => ({
  file: check("disk"),
  input: {
    schedules: Object.fromEntries(
      names.map((name) => [name, { file: "c.json", every: "10s", ...keys }]),
    ),
  },
});

Deno.test("Control-C names the schedules that apply has changed, in each format", async () => {
  using sites = await twoClusters();
  for (const output of ["text", "json"]) {
    const control = new AbortController();
    const wrap = (client) => ({
      request(request, options) {
        if (request.type === "put_entry" && request.entry.key === `${output}2`) control.abort();
        return client.request(request, options);
      },
    });
    const { status, stdout, stderr } = await sites.gcheck(`apply f.json -o ${output}`, {
      ...schedules([1, 2, 3].map((number) => output + number)),
      wrap,
      context: { interrupted: control.signal },
    });
    assertMatch(
      stderr,
      RegExp(`: interrupted; added: ${output}1; ${output}2 may have been changed`),
    );
    assertMatch(stdout, output === "text" ? /^ {2}schedule text1 added/m : /^$/);
    assertEquals(status, 130);
  }
});

Deno.test("apply in stages watches only the clusters that change", async () => {
  using sites = await twoClusters();
  const { world, gcheck } = sites;
  const waits = async (clusters, every) => {
    const { clock } = world.operator.host;
    const startMs = clock.nowMs();
    const options = schedules(["base"], { every, "batch-size": "2", "stage-delay": "1m" });
    const { status, stdout } = await gcheck(`-cluster=${clusters} apply f.json`, options);
    assertEquals(status, 0, stdout);
    // Each cluster that changes watches its stage for that minute.
    return Math.floor((clock.nowMs() - startMs) / 60_000);
  };
  assertEquals([await waits("eu,us", "10s"), await waits("eu,us", "10s")], [2, 0]);
  await waits("us", "5s");
  assertEquals(await waits("eu,us", "5s"), 1);
});

Deno.test("a silence has one id on all clusters, and the lists name each cluster", async () => {
  using sites = await twoClusters({ eu: ["a", "web"], us: ["a", "till"] });
  const { gcheck } = sites;
  const added = await gcheck("silence add -nodes w*,t* -for 1h");
  const [, id] = /^eu, us:\n {2}silence (\w+) added/.exec(added.stdout) ?? [];
  assert(id, added.stdout + added.stderr);
  assertMatch(
    (await gcheck("silence list")).stdout,
    RegExp(`^eu +${id} .* w\\* .*\\nus +${id} .* t\\* `, "m"),
  );
  assertMatch((await gcheck(`silence remove ${id.slice(0, 4)}`)).stdout, /^eu, us:\n.* removed/);
  assertEquals((await gcheck("silence list")).stdout, "no silences\n");
  assertEquals((await gcheck(`silence remove ${id}`)).status, 2);
  const inventory = await gcheck("facts -columns os -nodes web,us/a -o csv");
  assertMatch(inventory.stdout, /^eu\/web,alive,.*\r?\nus\/a,alive,/m);
  await gcheck("apply f.json", schedules(["base"]));
  assertMatch((await gcheck("schedule list")).stdout, /^eu, us:\n {2}NAME .*\n {2}base /);
});

Deno.test("a list of servers is asked in order, and a change stays with its daemon", async () => {
  using world = await DaemonWorld.of(3);
  const { operator, daemons } = world;
  const parts = { clock: operator.host.clock, timers: operator, random: new SeededRandom("list") };
  const listed = daemons.map(({ host, token }) => {
    const server = { host: host.address.host, port: 5924 };
    return {
      server,
      client: new Client({ ...parts, network: operator, timeoutMs: 5_000, server, token }),
    };
  });
  const gcheck = async (client, line) => {
    const { ended } = await startCommand(line.split(" "), { ...parts, client, file: check("ok") });
    return await world.until(ended, 60_000);
  };
  const client = new FailoverClient(listed, operator);
  assertEquals([(await gcheck(client, "facts")).status, client.server], [0, listed[0].server]);
  daemons[0].kill();
  await world.pass(100);
  const sent = await gcheck(client, "check c.json -nodes n2");
  assertEquals([sent.status, client.server], [0, listed[1].server]);
  daemons[1].kill();
  assertEquals((await gcheck(client, "facts")).status, 4);
  assertEquals((await gcheck(new FailoverClient(listed, operator), "facts")).status, 0);
  const none = await gcheck(new FailoverClient(listed.slice(0, 2), operator), "facts");
  assertMatch(
    none.stderr,
    /^gcheck: no gossipcheckd answers at \S+; no gossipcheckd answers at \S+\n$/,
  );
});
