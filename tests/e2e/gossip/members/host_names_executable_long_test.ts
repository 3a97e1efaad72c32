/**
 * Host names in the flags of both programs: nothing but the programs' own messages on stderr, and a
 * name that cannot be resolved is named.
 * @module
 */
import { assert, assertEquals, assertMatch, assertStringIncludes } from "@std/assert";
import { FakeDaemon, gcheck } from "../../../support/fakes/fake_daemon.ts";
import { freePort } from "../../../support/free_port.ts";
import { GossipcheckNode } from "../../../support/gossipcheck_node.ts";
import { PATIENCE_MS } from "../../../support/process_events.ts";
import { runCommand } from "../../../support/process.ts";

const UNKNOWN = "no.such.host.invalid";

Deno.test("gcheck resolves the name of -server without a message, and says which it cannot", async () => {
  await using daemon = new FakeDaemon({ replies: () => [{ type: "batches", batches: [] }] });
  const port = daemon.server.split(":").at(-1) ?? "";
  const known = await runCommand(gcheck("-server", `localhost:${port}`, "results"));
  assertEquals(known, { code: 0, stdout: "no batches\n", stderr: "" });
  for (const args of [["results"], ["check", "-file=-"], ["list-members", "-output=json"]]) {
    const file = '{"hosts": {"type": "file_exists", "path": "/etc/hosts"}}';
    const lost = await runCommand(gcheck("-server", `${UNKNOWN}:${port}`, ...args), {
      input: file,
    });
    assertMatch(
      lost.stderr,
      /^gcheck: cannot resolve the name "no\.such\.host\.invalid": .*: give -server another name, .*\n$/,
    );
    assertEquals([lost.code, lost.stdout], [4, ""]);
  }
});

Deno.test("gossipcheckd resolves names in all its flags, and logs what it cannot resolve", async () => {
  const port = freePort();
  const peer = `127.0.0.1:${freePort()}`;
  await using first = await GossipcheckNode.start({
    name: "first",
    bind: `localhost:${port}`,
    flags: [`-advertise=localhost:${port}`, "-cli-bind=localhost:0", `-peers=${UNKNOWN}:1`],
  });
  await using second = await GossipcheckNode.start({
    name: "second",
    bind: peer,
    flags: [`-peers=localhost:${port}`],
  });
  await second.waitFor("join", { name: "first", timeoutMs: PATIENCE_MS });
  const unresolved = await first.events.wait(({ event }) => event === "peer_unresolved", {
    what: "message about the peer",
  });
  assertStringIncludes(
    String(unresolved.fields["message"]),
    `cannot resolve the name "${UNKNOWN}"`,
  );
  const { code, stderr } = await first.gcheck(["list-members"]);
  assertEquals([code, stderr], [0, ""]);
  for (const node of [first, second]) {
    for (const line of node.lines.all) {
      assert(line.startsWith("{") || line.includes("experimental"), line);
    }
  }
});
