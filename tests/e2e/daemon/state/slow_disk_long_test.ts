/** A daemon whose disk takes as long as the test wants to store what was written. */
import { assertEquals, assertMatch } from "@std/assert";
import { PATIENCE_MS, TestCluster } from "../../../support/cluster.ts";
import { missingForHook, withCode } from "../../../support/faults/hooked_node.ts";
import { eventually } from "../../../support/process.ts";

/** Code that lets no flush of a file end before the file `gate` exists. */
function gatedFlush(gate: string): string {
  return `
    const { syncData } = Deno.FsFile.prototype;
    const isOpen = () => {
      try {
        return Deno.statSync(${JSON.stringify(gate)}).isFile;
      } catch {
        return false;
      }
    };
    const opened = async () => {
      while (!isOpen()) await new Promise((resolve) => setTimeout(resolve, 20));
    };
    Deno.FsFile.prototype.syncData = async function () {
      await opened();
      await syncData.call(this);
    };
    Deno.FsFile.prototype.sync = opened;`;
}

/** A cluster of three; the disk of the last node stores nothing before the file `gate` exists. */
async function withSlowDisk(
  body: (cluster: TestCluster, gate: string) => Promise<void>,
): Promise<void> {
  await using cluster = new TestCluster();
  const gate = cluster.path("gate");
  await cluster.add("one");
  await cluster.add("two");
  await cluster.add("slow", {
    wrap: withCode(gatedFlush(gate), { folder: cluster.directory }),
  });
  await cluster.together();
  await body(cluster, gate);
}

Deno.test({
  name: "while the disk of a node is slow, it is a member, answers clients and starts no action",
  ignore: missingForHook() !== undefined,
}, async () => {
  await withSlowDisk(async (cluster, gate) => {
    const slow = cluster.node(2);
    const since = cluster.origin.events.all.length;
    const stamp = cluster.writeStampCheck();
    const sent = await cluster.origin.gcheck([`-file=${stamp}`, "-no-wait", "check"]);
    assertEquals(sent.code, 0, sent.stderr);
    await slow.events.wait(({ event }) => event === "batch_accepted", {
      what: "batch_accepted",
      timeoutMs: PATIENCE_MS,
    });
    await eventually(() => assertEquals(cluster.stamps(), ["one", "two"]));
    // Another batch for the others only, and a client of the slow node, meanwhile.
    const pass = cluster.writeChecks("pass.json", {
      there: { type: "file_exists", path: cluster.directory },
    });
    assertEquals((await cluster.check(pass, ["-nodes=one,two"])).states, { done: ["one", "two"] });
    // Longer than it takes until a node that answers no probe is suspected.
    for (let look = 0; look < 10; look++) {
      await new Promise((resolve) => setTimeout(resolve, 500));
      const states = [...(await slow.members()).values()].map(({ state }) => state);
      assertEquals(states, ["alive", "alive", "alive"]);
    }
    assertEquals(cluster.stamps(), ["one", "two"], "the start of the action is not recorded");
    Deno.writeTextFileSync(gate, "");
    await eventually(() => assertEquals(cluster.stamps(), ["one", "slow", "two"]), {
      timeoutMs: PATIENCE_MS,
    });
    const told = cluster.origin.events.all.slice(since).map(({ event }) => event);
    assertEquals(told.filter((event) => /^(failed|member_suspected)$/.test(event)), []);
  });
});

Deno.test({
  name: "a node whose disk never stores anything starts no action, and ends on SIGTERM",
  ignore: missingForHook() !== undefined,
}, async () => {
  await withSlowDisk(async (cluster) => {
    const slow = cluster.node(2);
    const stamp = cluster.writeStampCheck();
    // As an origin it issues nothing that is not recorded.
    const refused = await slow.gcheck([`-file=${stamp}`, "-timeout=2s", "check"]);
    assertMatch(refused.stderr, /^gcheck: /);
    assertEquals(refused.code === 0, false);
    await cluster.origin.gcheck([`-file=${stamp}`, "-no-wait", "check"]);
    await eventually(() => assertEquals(cluster.stamps(), ["one", "two"]));
    await slow.leave();
    const last = slow.events.all.filter(({ event }) => event === "state_not_written");
    assertEquals(last.length, 1);
    assertEquals(cluster.stamps(), ["one", "two"]);
  });
});

/** Code that lets each synchronous flush block the event loop for good, once the file `started` exists. */
function blockingFlush(started: string): string {
  return `
    const { syncSync } = Deno.FsFile.prototype;
    Deno.FsFile.prototype.syncSync = function () {
      syncSync.call(this);
      try {
        Deno.statSync(${JSON.stringify(started)});
      } catch {
        return;
      }
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0);
    };`;
}

Deno.test({
  name: "while a slow disk stores a change of the cluster's keys, the node answers",
  ignore: missingForHook() !== undefined,
}, async () => {
  await using cluster = new TestCluster();
  const [gate, started] = [cluster.path("gate"), cluster.path("started")];
  const [old, added] = [16, 32].map((size) => new Uint8Array(size).fill(size).toBase64());
  const secret = (name: string, text = "") => {
    Deno.writeTextFileSync(cluster.path(name), text, { mode: 0o600 });
    return cluster.path(name);
  };
  await cluster.add("one", { flags: [`-keyring-file=${secret("one.keys", old)}`] });
  const slow = await cluster.add("slow", {
    flags: [`-keyring-file=${secret("slow.keys", old)}`],
    wrap: withCode(gatedFlush(gate) + blockingFlush(started), { folder: cluster.directory }),
  });
  await cluster.together();
  Deno.writeTextFileSync(started, "");
  const install = ["keys", "install", `-key-file=${secret("added", added)}`];
  const installing = cluster.origin.gcheck([...install, `-timeout=${PATIENCE_MS}ms`], {
    timeoutMs: 2 * PATIENCE_MS,
  });
  await slow.events.wait(({ event }) => event === "batch_accepted", {
    what: "batch_accepted",
    timeoutMs: PATIENCE_MS,
  });
  assertEquals([...(await slow.members()).keys()].sort(), ["one", "slow"]);
  assertEquals(Deno.readTextFileSync(cluster.path("slow.keys")), old);
  Deno.writeTextFileSync(gate, "");
  assertEquals((await installing).code, 0);
  assertEquals(JSON.parse(Deno.readTextFileSync(cluster.path("slow.keys"))), [old, added]);
});
