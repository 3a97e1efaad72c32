import { assertEquals } from "@std/assert";
import { VirtualTime } from "../../../../tests/support/fakes/virtual_time.ts";
import {
  boolean,
  count,
  encodeMessage,
  list,
  optional,
  row,
  text,
} from "../../../base/msgpack_codec.ts";
import { encodeUtf8 } from "../../../base/utf8.ts";
import { hashSubject, Owed } from "../actions/owed.ts";
import { UnendedChanges } from "./changes.ts";
import { Units } from "./units.ts";

/** The record as release 0.6.0 has written it. */
const STEPS_0_6 = list(row({ unit: text({ max: 1024 }), verb: text({ max: 16 }) }));
const RECORD_0_6 = row({
  id: text({ max: 64 }),
  state: text({ max: 16 }),
  active: STEPS_0_6,
  restarted: STEPS_0_6,
  changesUnits: boolean,
  timeoutMs: count(),
  boot: optional(text({ max: 256 })),
});

const SHOP = { unit: "shop.service", verb: "restart" };
const change = (id, more) => (
  { id, state: "open", services: [], restarts: [], changesUnits: false, timeoutMs: 1000, ...more }
);

function makeRecords(disk = {}) {
  const stored = new Map();
  return {
    stored,
    list: () => [...stored],
    put(key, bytes) {
      if (disk.isFull) return Promise.resolve(new Error("disk is full"));
      if (bytes === undefined) stored.delete(key);
      else stored.set(key, bytes);
      return Promise.resolve(undefined);
    },
  };
}

/** A host on which each step works unless `failing` has it. `steps` lists them all. */
function makeHost() {
  const disk = { isFull: false };
  const [time, session] = [new VirtualTime(), new AbortController()];
  const [steps, failing, answers] = [[], new Set(), {}];
  const take = (step) => {
    steps.push(step);
    const status = Number(failing.has(step));
    const answer = { status, error: status ? "read-only" : undefined, ...answers[step] };
    return Promise.resolve({ end: { type: "exited", code: status }, output: "", answer });
  };
  const host = {
    runWriter: ({ change, steps: [{ kind }] }) => take(`${kind} ${change}`),
    runShell: (shell) => take(/daemon-reload/.exec(shell)?.[0] ?? /set -- (.*)/.exec(shell)[1]),
    inspect: (_, { args: [name] }) =>
      Promise.resolve({ code: 0, output: `Id=${name}.service\nActiveState=active\n` }),
  };
  const serviceChanges = makeRecords(disk);
  const parts = { host, timers: time, clock: time, closing: session.signal, serviceChanges };
  const start = (boot) =>
    new UnendedChanges({
      ...parts,
      boot: { id: boot },
      units: new Units(parts),
      owed: new Owed(undefined),
    });
  return { disk, time, session, steps, failing, answers, stored: serviceChanges.stored, start };
}

async function fail(changes, record) {
  await changes.fail(await changes.begin(record), { type: "failed", cause: "it is bad" });
}

Deno.test("a change that release 0.6.0 has left open is rolled back", async () => {
  const rows = [
    [{ state: "open" }, ["compare a", "restore a"]],
    [{ state: "open", boot: "earlier" }, ["compare a", "restore a", "restart shop.service"]],
    [
      { state: "open", restarted: [SHOP], changesUnits: true },
      ["compare a", "restore a", "daemon-reload", "restart shop.service"],
    ],
    [{ state: "ended", restarted: [SHOP] }, []],
  ];
  for (const [fields, expected] of rows) {
    const { time, steps, stored, start } = makeHost();
    const record = { ...change("a"), active: [SHOP], restarted: [], boot: "now", ...fields };
    stored.set("a", encodeMessage(RECORD_0_6, record));
    start("now");
    await time.pass(10_000);
    assertEquals([steps, stored.size], [[...expected, "discard a"], 0]);
  }
});

Deno.test("a restart that release 0.6.0 has owed stays owed, in the one table", async () => {
  const [records, changes] = [makeRecords(), makeRecords()];
  const check = { name: "conf", type: "file_exists", fields: {}, isFollowed: true };
  await changes.put(`unread ${hashSubject(check)}`, encodeUtf8("it was repaired"));
  assertEquals(new Owed(records, changes).findRestart(check).reason, "it was repaired");
  await new VirtualTime().pass(0);
  const owed = new Owed(records, changes);
  assertEquals([owed.findRestart(check).reason, changes.stored.size], ["it was repaired", 0]);
  await owed.settleRestarts([hashSubject(check)]);
  assertEquals(new Owed(records, changes).findRestart(check), undefined);
});

Deno.test("a restore is retried until it works, and only then is the service restarted", async () => {
  const { time, steps, failing, start } = makeHost();
  const changes = start();
  failing.add("restore a");
  await fail(changes, change("a", { restarts: [SHOP] }));
  await time.pass(3_600_000);
  assertEquals(new Set(steps.splice(0)), new Set(["compare a", "restore a"]));
  assertEquals(changes.listUnended().map(({ problem }) => problem), ["read-only"]);
  failing.clear();
  await time.pass(13_000);
  assertEquals(steps, ["compare a", "restore a", "restart shop.service", "discard a"]);
  assertEquals([changes.listUnended(), time.pending], [[], 0]);
});

Deno.test("the restart of a rollback backs off, and outlasts the session", async () => {
  const { time, session, steps, failing, start } = makeHost();
  failing.add("restart shop.service");
  await fail(start(), change("a", { restarts: [SHOP] }));
  await time.pass(3_600_000);
  assertEquals(steps.splice(0).filter((step) => step.startsWith("restart")).length, 9);
  session.abort();
  failing.clear();
  start();
  await time.pass(0);
  assertEquals([steps, time.pending], [["restart shop.service", "discard a"], 0]);
});

Deno.test("a newer change suspends a rollback, and ends it only if it is verified", async () => {
  for (const isVerified of [true, false]) {
    const { time, steps, failing, stored, start } = makeHost();
    const changes = start();
    failing.add("restore old");
    await fail(changes, change("old"));
    const newer = await changes.begin(change("new", { supersedes: ["old"] }));
    failing.clear();
    steps.length = 0;
    await time.pass(60_000);
    assertEquals(steps, []);
    if (isVerified) await changes.commit(newer, new Map());
    else await changes.fail(newer, { type: "failed", cause: "it is bad too" });
    await time.pass(60_000);
    const restored = steps.filter((step) => step.startsWith("restore"));
    assertEquals([restored, stored.size], [isVerified ? [] : ["restore new", "restore old"], 0]);
  }
});

Deno.test("an edit stays if no run comes with the checks of its service", async () => {
  const { time, steps, answers, stored, start } = makeHost();
  await start().begin(change("a"));
  answers["compare a"] = { edited: ["/etc/shop.conf"] };
  start();
  await time.pass(120_000);
  assertEquals([new Set(steps), stored.size], [new Set(["compare a", "discard a"]), 0]);
});

Deno.test("a rollback that ended on a full disk is not repeated by the next session", async () => {
  const remedies = [
    async (changes) => await changes.commit(await changes.begin(change("second")), new Map()),
    (_, time) => time.pass(10_000),
  ];
  for (const remedy of remedies) {
    const { disk, time, steps, start } = makeHost();
    const changes = start();
    const first = await changes.begin(change("first"));
    disk.isFull = true;
    await changes.fail(first, { type: "failed", cause: "it is bad" });
    await time.pass(60_000);
    disk.isFull = false;
    await remedy(changes, time);
    steps.length = 0;
    start();
    await time.pass(0);
    assertEquals(steps.filter((step) => !step.startsWith("discard")), []);
  }
});
