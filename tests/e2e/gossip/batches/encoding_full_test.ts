/**
 * How often the body of a batch is encoded and decoded between `gcheck` and the nodes that run it,
 * and that what was signed is what travels. The programs run as changed copies of themselves: one
 * counts, one encodes differently.
 */
import { assertEquals, assertNotEquals, assertStringIncludes } from "@std/assert";
import { join } from "@std/path";
import { PATIENCE_MS, TestCluster } from "../../../support/cluster.ts";
import { eventually, mustRun } from "../../../support/process.ts";
import { newSigner } from "../../../support/samples/signers.ts";
import { type Patch, TestBuild } from "../../../support/test_build.ts";

const CHECKS = JSON.stringify({
  root: { type: "file_exists", path: "/" },
  never: { type: "file_exists", path: "/never/there", action: "true", recheck: "0" },
});

/** Has `lib/model/body.ts` write a line to stderr each time that it encodes or decodes a body. */
function counting(name: "encodeBody" | "decodeBody"): Patch {
  const call = name === "encodeBody" ? "encodeMessage(SHORTEST_BODY, body" : "decodeMessage(bytes";
  const replace = call.replace(/\w+$/, `(console.error("${name} called"), $&)`);
  return { file: "lib/model/body.ts", find: call, replace };
}

/** How often each function was called, by the lines that a program wrote. */
function calls(lines: readonly string[]): { encodeBody: number; decodeBody: number } {
  const of = (name: string) => lines.filter((line) => line === `${name} called`).length;
  return { encodeBody: of("encodeBody"), decodeBody: of("decodeBody") };
}

Deno.test("a body is encoded by gcheck, validated by the origin, and decoded once where it runs", async () => {
  await using cluster = new TestCluster();
  using build = new TestBuild([counting("encodeBody"), counting("decodeBody")]);
  for (const name of ["n1", "n2", "n3"]) await cluster.add(name, { wrap: build.wrap });
  const file = join(cluster.directory, "checks.json");
  Deno.writeTextFileSync(file, CHECKS);
  for (const [round, flags] of [["-nodes=n2,n3"], []].entries()) {
    const before = cluster.nodes.map(({ lines }) => lines.all.length);
    const { code, stderr } = await cluster.origin.gcheck(["-file", file, ...flags, "check"]);
    assertEquals(code, 1, stderr);
    // Before it encodes the body that it sends, gcheck tries whether a daemon would accept the checks.
    assertEquals(calls(stderr.split("\n")), { encodeBody: 2, decodeBody: 1 }, "gcheck");
    // What a daemon writes before it says that it has accepted the batch has then been read here.
    await eventually(() => {
      for (const { name, events } of cluster.nodes) {
        const accepted = events.all.filter(({ event }) => event === "batch_accepted").length;
        if (accepted <= round) throw new Error(`${name} has accepted ${accepted} batches`);
      }
    }, { timeoutMs: PATIENCE_MS, intervalMs: 20 });
    const daemons = cluster.nodes.map(({ lines }, index) => calls(lines.all.slice(before[index])));
    // The origin validates what it is sent, and runs it as every node does.
    assertEquals(daemons, [
      { encodeBody: 0, decodeBody: 2 },
      { encodeBody: 0, decodeBody: 1 },
      { encodeBody: 0, decodeBody: 1 },
    ]);
  }
});

/** Writes every whole number as a float of eight bytes, which means the same and is another encoding. */
const OTHER_ENCODER: readonly Patch[] = [{
  file: "lib/base/msgpack_codec.ts",
  find: "new Encoder({ initialBufferSize: 256 })",
  replace: "new Encoder({ forceIntegerToFloat: true })",
}, {
  // The sender reads the version from its own encoding, and needs none but 3 here.
  file: "lib/gossip/batches/codec.ts",
  find: "return message[1] ?? 0;",
  replace: "return 3;",
}];

Deno.test("a signed batch is verified by a daemon whose encoder is another one", async () => {
  await using cluster = new TestCluster();
  const alice = newSigner("alice", { folder: cluster.directory });
  const trusted = join(cluster.directory, "trusted-keys");
  Deno.writeTextFileSync(trusted, `${alice.trustedLine}\n`);
  using other = new TestBuild(OTHER_ENCODER);
  assertNotEquals(await encodedIn(other.directory), await encodedIn(Deno.cwd()));
  const flags = [`-trusted-keys=${trusted}`];
  await cluster.add("n1", { flags, wrap: other.wrap });
  await cluster.add("n2", { flags });
  const file = join(cluster.directory, "checks.json");
  Deno.writeTextFileSync(file, JSON.stringify({ root: { type: "file_exists", path: "/" } }));
  // Signed by gcheck as it is, sent through a daemon that would encode it otherwise.
  const sign = ["-file", file, "-sign", alice.keyFile, "check"];
  const { code, stdout } = await cluster.origin.gcheck(sign, { unwrapped: true });
  assertEquals(code, 0, stdout);
  assertStringIncludes(stdout, "2 nodes answered");
  assertStringIncludes(stdout, "signed by alice");
});

/** How the programs in a folder encode a batch, in hexadecimal digits. */
async function encodedIn(directory: string): Promise<string> {
  const script = `
    const { encodeBatchContent } = await import("./lib/model/batch.ts");
    const batch = { id: "01ARZ3NDEKTSV4RRFFQ69G5FAV", originName: "n1", issuedAtMs: 1,
      expiresAtMs: 2, target: {}, held: false, body: new Uint8Array(1) };
    console.log(encodeBatchContent(batch).toHex());`;
  return await mustRun({
    program: Deno.execPath(),
    args: ["eval", "--quiet", script],
    directory,
  });
}
