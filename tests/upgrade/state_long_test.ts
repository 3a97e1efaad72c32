/** The state that daemons of each release left when they were killed opens whole in this version. */
import { DatabaseSync } from "node:sqlite";
import { assert, assertEquals, assertMatch } from "@std/assert";
import { eventually, mustRun } from "../support/process.ts";
import { Fleet, onEach, outcomesOf, PATIENT } from "./fleet.ts";
import { CURRENT, type Programs } from "./programs.ts";
import { type Scene, testState } from "./records.ts";
import { assertStillStated, statementsOf } from "./statements.ts";

const BOTH = ["a", "b"];
/** Later nodes have no part in batches with this flag. */
const ON_BOTH = "-nodes=a,b";
/** Stored results do not vary: texts and durations are compared as well. */
const AGES = /\.(expires_at|owed_until)$/;

function readFiles(fleet: Fleet, name: string): string[] {
  return BOTH.map((node) => Deno.readTextFileSync(fleet.statePath(node, name)));
}

async function fill(release: Programs, { fleet, isRecorded }: Scene) {
  await fleet.add("a", release, { role: "web server" });
  await fleet.add("b", release, { role: "web server", zone: "1" });
  await fleet.converged();
  const ended = await endedBatches(fleet);
  const before = await resultsOf(fleet, ended);
  const open = await openBatches(fleet, release);
  await killWithUndeliveredReport(fleet, open.undelivered);
  evict(fleet.statePath("b", "state.db"), ended[0]!);
  if (isRecorded && open.detached !== undefined) await endDetachedActions(fleet);
  return { ended, before, open };
}

/** A record holds no process, so these actions end while the daemons are down, and store their end. */
async function endDetachedActions(fleet: Fleet): Promise<void> {
  fleet.release("detached");
  const args = [fleet.path(""), "-name", "status"];
  await eventually(async () => {
    assertEquals((await mustRun({ program: "find", args })).trim().split("\n").length, BOTH.length);
  });
}

testState("the state of %s opens whole", { id: "batches", produce: fill }, async (
  { fleet, version },
  { ended, before, open },
  test,
) => {
  const files = (name: string) => readFiles(fleet, name);
  const tokens = files("token");
  const audits = files("audit.log");

  for (const name of ["b", "a"]) await fleet.restart(name, CURRENT);
  await test.step("the nodes find each other without -peers", () => fleet.converged());
  await test.step("results are the same", async () => {
    const after = await resultsOf(fleet, ended);
    assertStillStated({ version, subject: "stored results", before, after });
  });
  await test.step("a report that was not delivered arrives", async () => {
    await fleet.results("a", open.undelivered, { b: "fail exited" });
  });
  await test.step("a running action is interrupted, and an ended check keeps its result", async () => {
    await fleet.results("a", open.running, onEach(BOTH, "pass,fail interrupted"));
  });
  await test.step("a roll-out goes on with its next stage", async () => {
    const [first, second] = open.stages;
    await fleet.ran("staged", BOTH);
    fleet.release("staged");
    await fleet.results("a", open.staged, { [first]: "fail interrupted", [second]: "fail exited" });
  });
  const fn = async () => {
    fleet.release("detached");
    await fleet.results("a", open.detached!, onEach(BOTH, "fail exited"));
    assertEquals(fleet.runs("detached"), BOTH);
  };
  if (open.detached !== undefined) await test.step("a detached action is waited for", fn);
  await test.step("a new node gets the stored batch that its tags select, and skips it", async () => {
    await fleet.add("c", CURRENT, { role: "web server" });
    await fleet.results("a", ended[0]!, { ...onEach(BOTH, "fail exited"), c: "skipped" });
  });
  await test.step("token and audit log are kept, and no action ran twice", async () => {
    const there = fleet.file("there", { there: { type: "file_exists", path: "/" } });
    assertEquals(outcomesOf(await fleet.check("b", [there, ON_BOTH])), onEach(BOTH, "pass"));
    assertEquals(files("token"), tokens);
    files("audit.log").forEach((text, index) => {
      assert(text.startsWith(audits[index]!) && text.length > audits[index]!.length);
    });
    for (const name of ["cancelled", "running", "staged"]) assertEquals(fleet.runs(name), BOTH);
    assertEquals([fleet.runs("finished"), fleet.runs("undelivered")], [BOTH, ["b"]]);
  });
});

/** Leaves only the id of a batch, as its eviction does: when a peer offers it, it must not run again. */
function evict(path: string, id: string): void {
  const database = new DatabaseSync(path);
  database.prepare("DELETE FROM batch WHERE id = ?").run(id);
  database.close();
}

/** Sends batches of each kind through `a` and waits for their end. Returns their ids. */
async function endedBatches(fleet: Fleet): Promise<string[]> {
  const target = "-target=role=web server,zone!=2";
  const finished = await fleet.send("a", [fleet.repair("finished", await once(fleet)), target]);
  await fleet.results("a", finished, onEach(BOTH, "fail exited"));

  const cancelled = await fleet.send("a", [fleet.repair("cancelled", { held: true }), ON_BOTH]);
  await fleet.ran("cancelled", BOTH);
  await fleet.gcheck("a", ["cancel", cancelled]);
  await fleet.results("a", cancelled, onEach(BOTH, "fail aborted"));

  const never = { type: "file_exists", path: fleet.path("never") };
  const ends = fleet.file("ends", {
    passes: { type: "file_exists", path: "/" },
    error: { type: "file_contains", path: "/", check: "a directory" },
    output: { ...never, action: "yes ü | head -c 70000; exit 7" },
    signaled: { ...never, action: "kill -s KILL $$" },
    timed_out: { ...never, action: "sleep 60", action_timeout: "100ms" },
  });
  const documents = [
    await fleet.check("a", [ends, ON_BOTH, "-expires=never"]),
    await fleet.check("a", [ends, ON_BOTH, "-batch-size=1"]),
    await fleet.json("a", ["keys", "list", PATIENT]),
    await fleet.json("a", ["keys", "install", `-key-file=${fleet.path("cluster.key")}`, PATIENT]),
  ];
  return [finished, cancelled, ...documents.map(({ batch }) => batch)];
}

/** The options of `repair` with which the check does not run again after its action. */
async function once(fleet: Fleet): Promise<{ fields: Record<string, unknown> }> {
  const fields = { recheck: "0" };
  const file = fleet.file("probe", {
    a: { type: "file_exists", path: "/", action: ":", ...fields },
  });
  const { valid } = await fleet.json("a", ["validate", file]);
  return { fields: valid ? fields : {} };
}

/** What both nodes say of these batches, and of each in the list of batches. */
async function resultsOf(fleet: Fleet, ids: readonly string[]): Promise<string[]> {
  const { batches } = await fleet.json("a", ["results"]);
  const documents: Record<string, unknown> = {};
  for (const [index, id] of ids.entries()) {
    documents[`listed${index}`] = batches.find(({ batch }: { batch: string }) => batch === id);
    documents[`origin${index}`] = await fleet.json("a", ["results", id]);
  }
  documents.member = (await fleet.json("b", ["results", ids[0]!])).nodes
    .filter(({ node }: { node: string }) => node === "b");
  return statementsOf(documents, AGES);
}

/** Sends batches through `a` whose actions still run when it returns. */
async function openBatches(fleet: Fleet, release: Programs) {
  const { fields } = await once(fleet);
  const held = { held: true, fields };
  const undelivered = await fleet.send("a", [fleet.repair("undelivered", held), "-nodes=b"]);
  const stages = [fleet.repair("staged", held), ON_BOTH, "-batch-size=1", "-max-failures=1"];
  const staged = await fleet.send("a", stages);

  fleet.repair("running", held);
  const action = JSON.parse(Deno.readTextFileSync(fleet.path("running.json")));
  const file = fleet.file("running", { ended: { type: "file_exists", path: "/" }, ...action });
  const running = await fleet.send("a", [file, ON_BOTH]);

  const detach = fleet.repair("detached", { held: true, fields: { ...fields, detach: true } });
  const { valid } = await fleet.json("a", ["validate", detach]);
  assert(valid || release.version === "07511d8", "only the first release lacks detached actions");
  const detached = valid ? await fleet.send("a", [detach, ON_BOTH]) : undefined;

  await fleet.ran("undelivered", ["b"]);
  await fleet.ran("running", BOTH);
  if (valid) await fleet.ran("detached", BOTH);
  await eventually(() => assertEquals(fleet.runs("staged").length, 1));
  // A round trip through both journals: all that was written before is in them.
  await fleet.check("a", [fleet.file("there", { a: { type: "file_exists", path: "/" } }), ON_BOTH]);
  const order = fleet.runs("staged")[0] === "a" ? ["a", "b"] as const : ["b", "a"] as const;
  return { undelivered, staged, stages: order, running, detached };
}

/** Kills the origin, lets `b` end a batch, and kills `b` when it has stored the report. */
async function killWithUndeliveredReport(fleet: Fleet, id: string): Promise<void> {
  await fleet.node("a").kill();
  fleet.release("undelivered");
  await fleet.results("b", id, { b: "fail exited" });
  // A round trip through its journal.
  await fleet.check("b", [
    fleet.file("there", { a: { type: "file_exists", path: "/" } }),
    "-nodes=b",
  ]);
  await fleet.node("b").kill();
}

async function fillSigned(release: Programs, { fleet }: Scene) {
  for (const name of BOTH) await fleet.add(name, release);
  await fleet.converged();
  const staged = fleet.repair("staged", { held: true, ...await once(fleet) });
  const id = await fleet.send("a", [staged, "-batch-size=1", "-max-failures=1"]);
  await eventually(() => assertEquals(fleet.runs("staged").length, 1));
  const [first] = fleet.runs("staged");
  await fleet.check("a", [fleet.file("there", { a: { type: "file_exists", path: "/" } })]);
  for (const name of BOTH) await fleet.node(name).kill();
  return { id, first };
}

testState("signed batches in the state of %s keep their signer", {
  id: "signed",
  signed: true,
  produce: fillSigned,
}, async ({ fleet, version }, { id, first }) => {
  const second = first === "a" ? "b" : "a";
  for (const name of BOTH) await fleet.restart(name, CURRENT);
  await eventually(async () => {
    assertEquals(outcomesOf(await fleet.json("a", ["results", id]))[first!], "fail interrupted");
  });
  fleet.release("staged");
  // 07511d8 signed other bytes, which no later version verifies: the next stage says so.
  const holds = version !== "07511d8";
  const expected = { [first!]: "fail interrupted", [second]: holds ? "fail exited" : "error" };
  await fleet.results("a", id, expected);
  const { signer, nodes } = await fleet.json("a", ["results", id]);
  assertEquals([signer, fleet.runs("staged")], ["alice", holds ? BOTH : [first]]);
  if (!holds) assertMatch(JSON.stringify(nodes), /signature/);
});
