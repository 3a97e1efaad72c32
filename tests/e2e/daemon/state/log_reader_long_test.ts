/** A daemon goes on while nobody reads its log, and says later how many lines were lost. */
import { assert, assertEquals, assertMatch } from "@std/assert";
import { PATIENCE_MS, TestCluster } from "../../../support/cluster.ts";
import type { GossipcheckNode } from "../../../support/gossipcheck_node.ts";
import { LogReader, missingForLogReader } from "../../../support/faults/log_reader.ts";
import { DenoRandom } from "../../../../lib/base/deno/runtime.ts";
import { Envelope } from "../../../../lib/gossip/wire/envelope.ts";
import { inTemporaryFolder } from "../../../support/temporary_folder.ts";

/** Each makes the daemon log one line: more than the pipe and the daemon's memory hold. */
const STREAMS = 1_000;

/** Makes a daemon log many lines at the level debug: streams with a message that it did not ask for. */
async function floodLog({ address }: GossipcheckNode): Promise<void> {
  const [hostname = "", port] = address.split(":");
  const random = new DenoRandom();
  const envelope = new Envelope({ label: "", keyring: undefined, random, compress: false });
  const bytes = envelope.sealStream({ type: "error", message: "x" });
  for (let count = 0; count < STREAMS; count++) {
    using stream = await Deno.connect({ hostname, port: Number(port) });
    await stream.write(bytes);
    // The daemon closes the stream when it has logged the line.
    while (await stream.read(new Uint8Array(64)) !== null);
  }
}

/** Runs a cluster of two, the log of whose second node nobody reads. */
async function withStoppedReader(
  options: { flags: readonly string[]; nonBlocking?: boolean },
  body: (
    parts: { cluster: TestCluster; node: GossipcheckNode; reader: LogReader },
  ) => Promise<void>,
): Promise<void> {
  await inTemporaryFolder(async (folder) => {
    await using cluster = new TestCluster();
    using reader = new LogReader({ folder });
    await cluster.add("reads");
    const node = await cluster.add("stalls", {
      flags: ["-log-level=debug", ...options.flags],
      wrap: (line) => line.args.includes("-name=stalls") ? reader.readBy(options)(line) : line,
    });
    await cluster.together();
    reader.stop();
    await floodLog(node);
    await body({ cluster, node, reader });
  });
}

for (const nonBlocking of [false, true]) {
  const kind = nonBlocking ? "a non-blocking pipe" : "a pipe";
  const name = `a daemon whose log nobody reads works on, and says later what was lost: ${kind}`;
  Deno.test({ name, ignore: missingForLogReader() !== undefined }, async () => {
    await withStoppedReader({ flags: [], nonBlocking }, async ({ cluster, node, reader }) => {
      assertEquals([...(await node.members()).keys()].sort(), ["reads", "stalls"]);
      const { code, states } = await cluster.check(cluster.writeChecks("pass.json", {
        there: { type: "file_exists", path: cluster.directory },
      }));
      assertEquals([code, states], [0, { done: ["reads", "stalls"] }]);
      assertEquals(node.events.all.filter(({ event }) => event === "batch_done"), []);
      reader.resume();
      const loss = await node.events.wait(({ event }) => event === "log_lines_dropped", {
        what: "the line about lost lines",
        timeoutMs: 30_000,
      });
      assert(Number(loss.fields["dropped"]) > 10, String(loss.fields["dropped"]));
      assertMatch(String(loss.fields["message"]), /^dropped \d+ lines of the log, because/);
      await node.leave();
      // What the log left out may follow.
      const ends = node.events.all.filter(({ fields }) => fields["level"] === "info");
      assertEquals(ends.at(-1)?.event, "daemon_stopped");
      assertEquals(cluster.origin.events.all.some(({ event }) => event === "failed"), false);
    });
  });
}

Deno.test({
  name: "a daemon whose log nobody reads leaves and ends on SIGTERM",
  ignore: missingForLogReader() !== undefined,
}, async () => {
  await withStoppedReader({ flags: [] }, async ({ cluster, node }) => {
    node.signal("SIGTERM");
    await cluster.origin.waitFor("left", { name: "stalls", timeoutMs: PATIENCE_MS });
    assertEquals((await node.status).code, 0);
  });
});
