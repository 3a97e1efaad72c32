/** An error of a library or of the HTTP server, or SIGHUP, does not end a daemon; an error of a protocol does. */
import { assertEquals, assertMatch } from "@std/assert";
import { TestCluster } from "../../../support/cluster.ts";
import { missingForHook, withCode } from "../../../support/faults/hooked_node.ts";
import type { GossipcheckNode } from "../../../support/gossipcheck_node.ts";
import { ApiClient, ownToken } from "../../../support/http_client.ts";
import { eventually } from "../../../support/process.ts";

const HOOKED = { ignore: missingForHook() !== undefined };

/** Starts a daemon that has run `code`, and runs `fault` at SIGUSR2. */
function start(cluster: TestCluster, fault: string, code = ""): Promise<GossipcheckNode> {
  const hook = `${code}; Deno.addSignalListener("SIGUSR2", () => { ${fault} });`;
  const wrap = withCode(hook, { folder: cluster.directory });
  return cluster.add("a", { flags: ["-http=127.0.0.1:0"], wrap });
}

function messagesOf(node: GossipcheckNode, name: string): string[] {
  return node.events.all.filter(({ event }) => event === name)
    .map(({ fields }) => String(fields["message"]).replace(/.*: /, "")).sort();
}

Deno.test("errors that a library leaves uncaught are logged", HOOKED, async () => {
  await using cluster = new TestCluster();
  const library = cluster.path("nodemailer.js");
  Deno.writeTextFileSync(
    library,
    `import { EventEmitter } from "node:events";
    export function fail() {
      setTimeout(() => { throw new TypeError("in a timer"); });
      setTimeout(() => void Promise.reject(new Error("in a promise")));
      queueMicrotask(() => new EventEmitter().emit("error", new Error("in an emitter")));
    }`,
  );
  const node = await start(cluster, "fail()", `import { fail } from "file://${library}"`);
  node.signal("SIGUSR2");
  const all = ["in a promise", "in a timer", "in an emitter"];
  await eventually(() => assertEquals(messagesOf(node, "library_failed"), all));
  assertEquals((await node.gcheck(["run", "true"])).code, 0);
  await node.leave();
});

Deno.test("an error that names no library ends the daemon", HOOKED, async () => {
  for (const fault of ['Deno.readFile("/nonexistent")', 'Promise.reject("no error")']) {
    await using cluster = new TestCluster();
    const node = await start(cluster, fault);
    node.signal("SIGUSR2");
    const last = await node.lines.wait((line) => !line.startsWith("{"), { what: "its last line" });
    assertMatch(last, /^gossipcheckd: internal error: /);
    assertEquals((await node.status).code, 1);
  }
});

Deno.test("an error in a timer of the HTTP server is logged", HOOKED, async () => {
  await using cluster = new TestCluster();
  // The timer of a connection reads the clock.
  const code = `const [timer, now] = [setTimeout, performance.now.bind(performance)];
    const broken = () => { throw new TypeError("a bug"); };
    const isOfHttp = () => /\\/(http\\/connections\\.ts|server\\.js):/.test(new Error().stack);
    let isArmed = true;
    globalThis.setTimeout = (callback, delayMs) => {
      if (!isArmed || !isOfHttp()) return timer(callback, delayMs);
      isArmed = false;
      return timer(() => {
        performance.now = () => (performance.now = now, broken());
        callback();
      });
    }`;
  const node = await start(cluster, "", code);
  const api = new ApiClient(node, ownToken(node, cluster.path("state")));
  await using _events = await api.follow();
  await eventually(() => assertEquals(messagesOf(node, "http_failed"), ["a bug"]));
  await api.ok("GET", "/members");
});

Deno.test("an error in a step of the protocol ends the daemon", HOOKED, async () => {
  await using cluster = new TestCluster();
  const node = await start(cluster, 'Math.random = () => { throw new TypeError("a bug"); };');
  node.signal("SIGUSR2");
  // The first member to join makes it draw a number.
  await cluster.add("b");
  const last = await node.lines.wait((line) => !line.startsWith("{"), { what: "its last line" });
  assertMatch(last, /^gossipcheckd: internal error: a bug; the daemon stops/);
  assertEquals((await node.status).code, 1);
});

Deno.test(
  "SIGHUP before the configuration is read, and during the stop, ends no daemon",
  HOOKED,
  async () => {
    await using cluster = new TestCluster();
    const code = `const { toObject } = Deno.env;
    Deno.env.toObject = () => {
      new Deno.Command("/bin/sh", { args: ["-c", "kill -s HUP $PPID"], clearEnv: true }).outputSync();
      return toObject();
    };`;
    const wrap = withCode(code, { folder: cluster.directory });
    const node = await cluster.add("a", { flags: ["-http=127.0.0.1:0"], wrap });
    await node.events.wait(({ event }) => event === "reloaded", { what: "the reload" });
    const hangups = setInterval(() => node.signal("SIGHUP"), 1);
    await node.leave().finally(() => clearInterval(hangups));
  },
);
