/**
 * Three nodes of the last release and three of this version are one cluster, with a key and
 * signatures.
 */
import { assertEquals } from "@std/assert";
import { Fleet, onEach, outcomesOf, PATIENT } from "./fleet.ts";
import { CURRENT, type Programs, testLastRelease } from "./programs.ts";

const OLD = ["old1", "old2", "old3"];
const NEW = ["new1", "new2", "new3"];
const ALL = [...NEW, ...OLD];
const ONCE = { fields: { recheck: "0" } };

testLastRelease("nodes of %s and of this version are one cluster", async (release, test) => {
  await using fleet = await Fleet.create(release, { signed: true });
  const step = async (name: string, body: () => Promise<void>) => {
    if (!await test.step(name, body)) throw new Error("the further steps build on this one");
  };
  await step("a new node fetches an earlier batch from old nodes, and skips it", async () => {
    for (const name of OLD) await fleet.add(name, release);
    await fleet.converged();
    const id = await fleet.send("old1", [fleet.repair("early", ONCE)]);
    await fleet.ran("early", OLD);
    for (const name of NEW) await fleet.add(name, CURRENT);
    await fleet.results("old1", id, { ...onEach(NEW, "skipped"), ...onEach(OLD, "fail exited") });
    await fleet.converged();
  });
  for (const origin of ["old2", "new2"]) {
    await step(`batches of ${origin}`, () => batches(fleet, origin));
    await step(`roll-outs of ${origin}`, () => rollOuts(fleet, origin));
    await step(`a batch of ${origin} is cancelled by the other side`, () => cancel(fleet, origin));
    await step(`${origin} changes the key`, () => changeKey(fleet, origin));
  }
  await test.step("no node was sent what it cannot read", () => fleet.assertAllRead());
  await step("the cluster is upgraded node by node", () => upgrade(fleet, release));
  assertEquals(fleet.runs("early"), OLD);
  for (const name of ["small-old2", "small-new2", "stages-old2", "stages-new2"]) {
    assertEquals(fleet.runs(name), ALL, `starts of the action ${name}`);
  }
});

async function batches(fleet: Fleet, origin: string): Promise<void> {
  const small = await fleet.check(origin, [fleet.repair(`small-${origin}`, ONCE)]);
  assertEquals([small.signer, outcomesOf(small)], ["alice", onEach(ALL, "fail exited")]);

  // Batches and reports of several packets, and of a stream.
  for (const bytes of [5_000, 60_000]) {
    const text = crypto.getRandomValues(new Uint8Array(bytes / 2)).toHex();
    const check = { type: "file_exists", path: fleet.path("never"), action: `printf ${text}` };
    const large = await fleet.check(origin, [
      fleet.file("large", { large: { ...check, ...ONCE.fields } }),
    ]);
    assertEquals(outcomesOf(large), onEach(ALL, "fail exited"));
    for (const { results } of large.nodes) assertEquals(results[0].action.output, text);
  }

  // New members download such a batch in parts, and old ones get it whole.
  const parts = Array.from({ length: 3 }, (_, index) => {
    const text = crypto.getRandomValues(new Uint8Array(30_000)).toHex();
    return [`part-${index}`, { type: "file_exists", path: "/", action: `: ${text}` }];
  });
  const huge = await fleet.check(origin, [fleet.file("huge", Object.fromEntries(parts))]);
  assertEquals([huge.exit_status, huge.summary.answered], [0, ALL.length]);

  const there = fleet.file("there", { there: { type: "file_exists", path: "/" } });
  const some = await fleet.check(origin, [there, "-nodes=*3", "-target=role!=db"]);
  assertEquals([some.exit_status, outcomesOf(some)], [0, { new3: "pass", old3: "pass" }]);
}

async function rollOuts(fleet: Fleet, origin: string): Promise<void> {
  const stages = fleet.repair(`stages-${origin}`, ONCE);
  const whole = await fleet.check(origin, [stages, "-batch-size=2", "-max-failures=6"]);
  assertEquals([whole.rollout.stage, outcomesOf(whole)], [3, onEach(ALL, "fail exited")]);

  const name = `stopped-${origin}`;
  const stopped = await fleet.check(origin, [fleet.repair(name, ONCE), "-batch-size=2"]);
  const ran = fleet.runs(name);
  assertEquals([stopped.rollout.stopped, ran.length], [true, 2]);
  assertEquals(outcomesOf(stopped), { ...onEach(ALL, "skipped"), ...onEach(ran, "fail exited") });
}

async function cancel(fleet: Fleet, origin: string): Promise<void> {
  const name = `cancelled-${origin}`;
  const id = await fleet.send(origin, [fleet.repair(name, { held: true })]);
  await fleet.ran(name, ALL);
  const { code, stderr } = await fleet.gcheck(OLD.includes(origin) ? "new3" : "old3", [
    "cancel",
    id,
  ]);
  assertEquals(code, 0, stderr);
  await fleet.results(origin, id, onEach(ALL, "fail aborted"));
}

async function changeKey(fleet: Fleet, origin: string): Promise<void> {
  const keys = async (...args: string[]) => {
    const document = await fleet.json(origin, [...fleet.signing, PATIENT, "keys", ...args]);
    assertEquals([document.exit_status, Object.keys(outcomesOf(document))], [0, ALL]);
  };
  const [before, after] = [fleet.path("cluster.key"), fleet.path("next.key")];
  const key = crypto.getRandomValues(new Uint8Array(32)).toBase64();
  Deno.writeTextFileSync(after, key, { mode: 0o600 });
  await keys("install", `-key-file=${after}`);
  await keys("use", `-key-file=${after}`);
  await keys("remove", `-key-file=${before}`);
  await keys("list");
  Deno.renameSync(after, before);
  for (const name of ALL) {
    const keyring = JSON.parse(Deno.readTextFileSync(fleet.path(`${name}.keyring`)));
    assertEquals(keyring, [key], `the keyring of ${name}`);
  }
}

/** Each node misses a batch while it is replaced, and one more follows each step. */
async function upgrade(fleet: Fleet, release: Programs): Promise<void> {
  const steps = [
    { node: "old1", programs: CURRENT, origin: "old3" },
    { node: "old2", programs: CURRENT, origin: "new1" },
    // The last old node fetches a batch that only new nodes have.
    { node: "old3", programs: release, origin: "old1" },
    { node: "old3", programs: CURRENT, origin: "old2" },
  ];
  for (const [index, { node, programs, origin }] of steps.entries()) {
    await fleet.node(node).leave();
    const missed = await fleet.send(origin, [fleet.repair(`missed-${index}`, ONCE)]);
    await fleet.restart(node, programs);
    await fleet.converged();
    await fleet.results(origin, missed, onEach(ALL, "fail exited"));
    const between = await fleet.check(node, [fleet.repair(`between-${index}`, ONCE)]);
    assertEquals(outcomesOf(between), onEach(ALL, "fail exited"));
  }
  for (const index of steps.keys()) {
    assertEquals([fleet.runs(`missed-${index}`), fleet.runs(`between-${index}`)], [ALL, ALL]);
  }
}
