/** `gcheck` gives its advice by the data of a reply, whatever the words of the daemon are. */
import { assertEquals, assertMatch } from "@std/assert";
import { formatAllowedSigner } from "../../../lib/operations/security/allowed_signers.ts";
import { generateSigningKey, parseSigningKey } from "../../../lib/operations/security/signing.ts";
import { check, DaemonWorld, WorldDaemon } from "../simulator/daemons.ts";
import { startCommand } from "../simulator/gcheck.ts";
import { SeededRandom } from "../simulator/time.ts";

const { publicKey } = parseSigningKey(generateSigningKey(), { source: "key" });

/** A client of a daemon whose errors have other words. */
function rewording(daemon: WorldDaemon) {
  return {
    async *request(request) {
      for (const reply of await daemon.ask(request)) {
        yield reply.type === "error" ? { ...reply, message: "no" } : reply;
      }
    },
  };
}

Deno.test("an unsigned change asks for -sign, and a tag among the names for -target", async () => {
  using world = new DaemonWorld();
  const n0 = new WorldDaemon(world, "n0");
  n0.files.set("trusted", formatAllowedSigner({ name: "ada", publicKey }));
  world.daemons.push(n0);
  await n0.start({ trustedKeysFile: "trusted" });
  await world.pass(3_000);
  const { operator: timers, operator: { host: { clock } } } = world;
  const parts = { file: check("disk"), client: rewording(n0), clock, timers };
  for (
    const [line, advice] of [
      ["check c.json", /no: give -sign KEYFILE/],
      ["schedule add a -file c.json -every 1m", /no: give -sign KEYFILE/],
      ["check c.json -nodes role=web", /; for a tag, use -target '?role=web/],
      ["list-members -nodes role=web", /; for a tag, use -target '?role=web/],
    ]
  ) {
    const random = new SeededRandom(line);
    const { ended } = await startCommand(line.split(" "), { ...parts, random });
    assertMatch((await world.until(ended, 60_000)).stderr, advice);
  }
});

Deno.test("a daemon says why it cannot join, until it has joined", async () => {
  using world = await DaemonWorld.of(2);
  const [n0, n1] = world.daemons;
  const ask = async () => (await world.until(n1.ask({ type: "identity" }), 5_000))[0].joinFailure;
  for (const each of world.daemons) each.wipe();
  await n1.start({ peers: [n0.peer] });
  await world.pass(30_000);
  assertMatch(await ask(), /\(peer \S+\)$/);
  await n0.start();
  await world.pass(120_000);
  assertEquals(await ask(), undefined);
});
