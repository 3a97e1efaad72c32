/** A key with a limit: what it can do, each thing that it cannot, and how `keys trust` keeps the limit. */
import { assert, assertEquals, assertMatch, assertNotMatch } from "@std/assert";
import { encodeMessage, tryDecode } from "../../../../lib/base/msgpack_codec.ts";
import { DEPLOYMENT } from "../../../../lib/operations/deployments/record.ts";
import { encodeDefinition } from "../../../../lib/operations/schedules/definition.ts";
import { decodeVersions, encodeVersions } from "../../../../lib/operations/schedules/versions.ts";
import {
  encodeComparison,
  readSecretDefinition,
} from "../../../../lib/operations/secrets/entry.ts";
import { COMPARE_VALUE } from "../../../../lib/operations/secrets/methods.ts";
import { signBatch } from "../../../../lib/operations/security/batch_signature.ts";
import { check, repaired } from "../../simulator/daemons.ts";
import {
  addMember,
  editKeys,
  forgeEntry,
  forgeList,
  formatKeys,
  keyOf,
  listNotices,
  listTrusted,
  must,
  offer,
  onLaptop,
  run,
  startCluster,
  withRole,
} from "./operators.ts";

const RELEASE = "deploy app.json -target role=web -every 10s -max-repairing 1 -yes";
const BACKUP = "schedule add backup -file b.json -target role=db -every 10s";

/** The database `n0` and two web servers. `ci` is limited to the latter. */
async function startLimited() {
  const world = await startCluster(["ada", "ada", "ada"], { roles: ["db", "web", "web"] });
  await must(world.daemons[0], "keys trust ada+ci@web -sign ada -yes");
  return world;
}

const find = ({ daemon }, collection, key) => daemon.replication.find(collection).get(key);
const listSchedules = ({ daemon }) => daemon.schedules.list().map(({ name }) => name);

function assertAllTrust(world, keys) {
  assertEquals(listTrusted(world.running), world.running.map(() => keys));
}

Deno.test("a limited key releases through the database, which votes for a dead server's replacement", async () => {
  using world = await startLimited();
  const [db, web, other] = world.daemons;
  await must(db, `${RELEASE} -sign ada`, { file: repaired("one") });
  await must(db, "secret set api -target role=web -sign ci");
  await must(db, "maintenance start -target role=web -nodes n2 -for 1s -sign ci");
  await world.pass(5_000);
  for (const name of ["bad", "two"]) {
    await must(db, `${RELEASE} -sign ci -trusted-keys ada+ci@web`, { file: repaired(name) });
  }
  for (const _ of [1, 2]) await must(db, "rollback app -yes -sign ci -trusted-keys ada+ci@web");
  await must(db, `${RELEASE} -sign ci`, { file: repaired("three") });
  other.kill();
  await world.pass(30_000);
  await must(web, "forget n2 -sign ada");
  const late = await addMember(world, "ada+ci", withRole("web"));
  late.break("three");
  await world.pass(60_000);
  assertEquals(world.repairs.at(-1).node, "n3");
  assertEquals(late.runs.at(-1).results.map((it) => [it.check, it.outcome.status]), [[
    "three",
    "pass",
  ]]);
  assertAllTrust(world, "ada+ci@web");
  assertEquals([await listNotices(db), db.runs], [[], []]);
  await must(db, "secret set api -target role=web -sign ci");
  await must(db, "status");

  const { stderr } = await must(db, "keys trust ada -sign ada", { answer: () => true });
  assertMatch(stderr, /^deployment \w{7}, committed: changes schedule app$/m);
  assertNotMatch(stderr, /judgesAll/);
});

Deno.test("a limited key changes and reads nothing outside its limit, and cannot widen it", async () => {
  using world = await startLimited();
  const [db, web] = world.daemons;
  const file = check("backup");
  await must(db, `${BACKUP} -sign ada`, { file });
  await must(db, "secret set db -target role=db -sign ada");
  const { stdout } = await must(
    db,
    "silence add -target role=db -for 1h -comment x -sign ada -o json",
  );
  const [id] = /\b[0-9a-f]{8}\b/.exec(stdout);
  const listStored = () => db.daemon.replication.listOperatorEntries().map(({ hash }) => hash);
  const before = listStored();
  const openDownloadFolder = () => Promise.resolve({ has: () => false, close() {} });
  for (
    const line of [
      "check b.json -nodes n0",
      "check b.json -nodes n0 -dry-run",
      "tags set role=web -nodes n0",
      "tags set x=y -nodes n1",
      "keys list",
      "fetch -nodes n0 /srv/none out",
      "keys trust ada+ci -yes -grant ci",
      "token create x -role admin",
      "secret set new -nodes n0",
      "secret set db -target role=web",
      "secret remove db",
      "silence add -nodes n0 -for 1h -comment x",
      `silence remove ${id}`,
      "schedule add new -file b.json -nodes * -every 10s",
      "schedule add backup -file b.json -target role=web -every 10s",
      "schedule remove backup",
      "schedule pause backup",
      "schedule run backup -nodes n0",
      "deploy new.json -nodes n1 -yes -force",
      "deploy backup.json -target role=web -yes -force",
    ]
  ) {
    for (const at of [db, web]) {
      const { context } = onLaptop();
      const options = { file, context: { ...context, openDownloadFolder } };
      const { status, text } = await run(at, `${line} -sign ci`, options);
      assert(status !== 0 && /limited/.test(text), `${line}: ${status} ${text}`);
    }
  }
  assertEquals(listStored(), before);
  await must(db, "check b.json -nodes n1,n2 -sign ci", { file });
  assertEquals(await listNotices(db), []);
});

Deno.test("all members refuse what the holder of a limited key forges, also a new one that gets it first", async () => {
  using world = await startLimited();
  const [db, web] = world.daemons;
  await must(db, `${BACKUP} -sign ada`, { file: check("backup") });
  await must(db, `${RELEASE} -sign ci`, { file: check("app") });
  // A drain probes the schedule of its -healthy, also on a member that this does not target.
  const active = web.daemon.schedules.findActive("app");
  for (const [{ daemon }, count] of [[db, 0], [web, 1]]) {
    const probing = daemon.schedules.probe(active, active.definition.checks);
    assertEquals((await world.until(probing, 10_000)).results.length, count);
  }
  const [backup, app] = ["backup", "app"].map((name) => find(db, "schedules", name));
  const [record] = db.daemon.replication.find("deployments").entries();
  const deployment = tryDecode(DEPLOYMENT, record.value);
  const prune = (id, schedule) => {
    const steps = [{ schedule, counter: 1, isChanged: true, secrets: [] }];
    return forgeEntry("ci", record, {
      key: id,
      value: encodeMessage(DEPLOYMENT, { ...deployment, id, steps }),
    });
  };
  const previous = encodeDefinition(decodeVersions(backup.value).present);
  const removal = forgeEntry("ci", backup, { value: undefined });
  const number = Number.MAX_SAFE_INTEGER;
  for (
    const entry of [
      removal,
      forgeEntry("ci", backup, { value: app.value }),
      forgeEntry("ci", app, { value: backup.value }),
      forgeEntry("ci", app, { value: encodeVersions({ ...decodeVersions(app.value), previous }) }),
      forgeEntry("ci", { ...app, counter: number - 1 }, {}),
      forgeEntry("ci", { ...app, removals: number }, {}),
      forgeEntry("ci", record, { value: encodeMessage(DEPLOYMENT, { ...deployment, number }) }),
      prune("a", "backup"),
      forgeList(world, { by: "ci", keys: "ci" }),
    ]
  ) {
    for (const daemon of world.daemons) assertEquals(await offer(world, daemon, entry), false);
  }
  assert((await listNotices(db)).includes("not_accepted n0,n1,n2"));

  // This record is stored, since the schedule does not exist yet.
  assert(await offer(world, web, prune("b", "later")));
  await must(db, `${BACKUP.replace("backup", "later")} -sign ada`, { file: check("later") });
  world.partition(world.daemons.slice());
  const late = await addMember(world, "ada+ci@web", withRole("db"));
  assert(await offer(world, late, removal));
  world.heal();
  await world.pass(90_000);
  for (const daemon of world.daemons) {
    assertEquals(listSchedules(daemon), ["app", "backup", "later"]);
  }
});

Deno.test("a new member gets a schedule that an operator has narrowed, after a limited key's failed release", async () => {
  using world = await startLimited();
  const [db, web] = world.daemons;
  for (const target of ["-nodes n1,n2", "-target role=web"]) {
    await must(db, `deploy app.json ${target} -every 10s -canary-watch 0s -yes -force -sign ada`, {
      file: check("one"),
    });
  }
  web.break("bad");
  web.machine.onRepaired = () => web.break("one");
  const file = { ...check("one"), ...repaired("bad") };
  await must(db, "deploy app.json -target role=web -every 10s -yes -sign ci", { file, status: 1 });
  const late = await addMember(world, "ada+ci@web", withRole("web"));
  await world.pass(30_000);
  assertEquals(late.runs.at(-1)?.results.map((it) => it.check), ["one"]);
});

Deno.test("a forged removal that overtakes a new schedule hides it from no member", async () => {
  using world = await startCluster(["ada", "ada"], { roles: ["db", "web"] });
  const [db, web] = world.daemons;
  await must(db, "keys trust ada+ci@web+bo@db -sign ada -yes");
  await world.pass(600_000);
  world.partition([db]);
  await world.pass(30_000);
  for (const name of ["ada", "bo"]) {
    await run(web, `${BACKUP.replace("backup", name)} -force -sign ${name}`, { file: check("ok") });
    const removal = forgeEntry("ci", find(web, "schedules", name), { value: undefined });
    assert(await offer(world, db, removal));
  }
  world.heal();
  await world.pass(90_000);
  assertEquals(listSchedules(db), ["ada", "bo"]);
});

Deno.test("a replay of an older, wider version does not replace the version of a limited key", async () => {
  using world = await startLimited();
  const [, web] = world.daemons;
  const add = (words, name) =>
    must(web, `schedule add app -file b.json -every 1h -force ${words}`, { file: check(name) });
  await add("-nodes * -sign ada", "one");
  const wide = find(web, "schedules", "app");
  await add("-target role=web -sign ada", "one");
  await add("-target role=web -sign ci", "two");
  assertEquals(await offer(world, web, wide), false);
  const late = await addMember(world, "ada+ci@web", withRole("web"));
  await world.pass(630_000);
  assertEquals(await offer(world, late, wide), false);
});

Deno.test("a queued batch does not run after its key is removed, or limited to other members", async () => {
  for (const [keys, count] of [["ada+ci", 2], ["ada -stolen", 1], ["ada+ci@db", 1]]) {
    using world = await startCluster(["ada+ci", "ada+ci"], { roles: ["db", "web"] });
    const [db, web] = world.daemons;
    web.machine.repairMs = () => 25_000;
    web.break("ada", "ci");
    world.partition([web]);
    await world.pass(30_000);
    for (const key of ["ada", "ci"]) {
      await run(db, `check b.json -nodes n1 -sign ${key}`, { file: repaired(key) });
    }
    world.heal();
    await world.passUntil(() => world.repairs.length > 0, 90_000);
    await world.pass(5_000);
    await must(db, `keys trust ${keys} -sign ada -yes`);
    await world.pass(30_000);
    assertEquals(world.repairs.length, count, keys);
  }
});

Deno.test("a member outside the limit answers no comparison of a secret", async () => {
  using world = await startLimited();
  const [db, web] = world.daemons;
  await must(db, "secret set api -nodes n0,n1 -sign ada");
  const { commitment } = readSecretDefinition(find(db, "secrets", "api"));
  const content = encodeComparison({ name: "api", salt: new Uint8Array(32), commitment });
  const signed = { content, signature: signBatch(content, keyOf("ci")) };
  for (const [{ name }, answer] of [[db, undefined], [web, false]]) {
    const asked = world.daemons[2].daemon.calls.call(name, COMPARE_VALUE, signed);
    assertEquals(await world.until(asked, 5_000).then((it) => [it.ok, it.response]), [
      true,
      answer,
    ]);
  }
});

Deno.test("a limit stays unless -grant lifts it, also against a list of 0.13.0 and across a partition", async () => {
  using world = await startCluster(["ada+bo", "ada+bo"], { roles: ["db", "web"] });
  const [db, web] = world.daemons;
  await must(db, "keys trust ada+bo+ci -sign ada -yes -target role~", { status: 2 });
  for (const _ of ["first", "repeated"]) {
    const { stdout } = await must(db, "keys trust ada+bo+ci -sign ada -yes -target role=web");
    assert(stdout.endsWith(formatKeys("ci@web")), stdout);
  }
  for (
    const words of [
      "ada+bo+ci",
      "ada+bo+ci@db",
      "ada+bo+ci@web -target role=db",
      "ada+bo+ci@web -nodes n0",
    ]
  ) {
    await must(db, `keys trust ${words} -sign ada -yes`, { status: 2 });
  }
  await offer(world, db, forgeList(world, { by: "ada", keys: "ada+bo+ci+cy" }));
  await world.pass(15_000);
  assertAllTrust(world, "ada+bo+ci@web+cy");
  assertMatch((await must(db, "keys trust ada+bo+ci -sign ada -yes")).stderr, /ci has a limit/);
  assertAllTrust(world, "ada+bo+ci@web");
  await editKeys(world, web, formatKeys("ada+bo+ci"));
  assertEquals(await listNotices(db), ["keys_differ n0,n1"]);

  world.partition([web]);
  await world.pass(30_000);
  await must(db, "keys trust ada+bo@web+ci@web -sign ada -yes", { status: 3 });
  await must(web, "keys trust ada+bo+ci@web+di -sign ada -yes", { status: 3 });
  world.heal();
  await world.pass(90_000);
  assertAllTrust(world, "ada+bo@web+ci@web+di");
  const { stdout } = await must(db, "keys trust ada+bo@web+ci+di -sign ada -yes -grant ci");
  assertMatch(stdout, /~ ci \S+, no longer limited/);
  assertAllTrust(world, "ada+bo@web+ci+di");
});

Deno.test("a key is limited only after what it has signed for other members is signed again", async () => {
  using world = await startCluster(["ada+ci", "ada+ci"], { roles: ["db", "web"] });
  const [db] = world.daemons;
  await must(db, `${BACKUP} -sign ci`, { file: check("backup") });
  await must(db, "keys trust ada+ci@web -sign ada -yes", { status: 1 });
  await must(db, "keys trust ada+ci@web -sign ada -yes -trusted-keys ada+ci");
  await world.pass(30_000);
  await must(db, "status");
  await must(db, "schedule remove backup -sign ci", { status: 2 });
});

Deno.test("a limit that excludes nobody by a typo is refused, in the file as in the flag", async () => {
  using world = await startCluster(["ada", "ada"], { roles: ["db", "web"] });
  const [db] = world.daemons;
  const withOption = (option) => ({
    text: formatKeys("ada") + formatKeys("ci").replace(" ", ` ${option} `),
  });
  const rows = {
    'target="rol!=db"': /limit of the key ci: .*"role"/,
    'target="role!=bd"': /limit of the key ci: .*"db"/,
    'target="role!=db*"': /limit of the key ci/,
    'target="role!=db" target="role!=lb"': /line 2 .* expected one option/,
    'target="role!=db",from="10.0.0.1"': /line 2 .* expected one option/,
  };
  for (const [option, message] of Object.entries(rows)) {
    const options = { ...withOption(option), status: 2 };
    assertMatch((await must(db, "keys trust team -sign ada -yes", options)).stderr, message);
  }
  await must(db, "keys trust ada+ci -target rol!=db -sign ada -yes", { status: 2 });
  const impossible = withOption('target="role=web,role=db"');
  const { stderr } = await must(db, "keys trust team -sign ada -dry-run", impossible);
  assertMatch(stderr, /warning: the limit of the key ci/);
  assertAllTrust(world, "ada");
  await must(db, "keys trust team -sign ada -yes", withOption('target="role!=db"'));
});
