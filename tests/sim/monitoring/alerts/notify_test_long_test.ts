/** `gcheck notify test` with receivers that do not answer. */
import { assertEquals, assertMatch, assertStringIncludes } from "@std/assert";
import { parseReceivers } from "../../../../lib/monitoring/alerts/receiver_settings.ts";
import { DaemonWorld } from "../../simulator/daemons.ts";
import { WEBHOOK } from "../../simulator/web_server.ts";

/** A daemon whose receiver `script` answers after some time, or never. */
async function withSlowReceiver(answerMs) {
  const receivers = parseReceivers(JSON.stringify([
    { name: "chat", webhook: WEBHOOK },
    { name: "script", command: "page", timeout: "2m" },
  ]));
  const world = await DaemonWorld.of(1, { settings: { receivers } });
  const result = { end: { type: "exited", code: 0 }, output: "" };
  world.daemons[0].machine.runShell = () =>
    new Promise((resolve) => answerMs && world.operator.after(answerMs, () => resolve(result)));
  return world;
}

Deno.test("notify test waits for a receiver that takes nearly its longest timeout", async () => {
  using world = await withSlowReceiver(119_000);
  const { status, stdout } = await world.daemons[0].gcheck("notify test");
  assertEquals([status, stdout], [0, "chat (webhook): sent\nscript (command): sent\n"]);
});

Deno.test("notify test names a receiver that hangs, unless -timeout ends the wait", async () => {
  using world = await withSlowReceiver(undefined);
  const { status, stdout } = await world.daemons[0].gcheck("notify test");
  assertEquals(status, 1);
  assertEquals(stdout, "chat (webhook): sent\nscript (command): failed: no result within 150 s\n");
  const { stderr } = await world.daemons[0].gcheck("notify test -timeout 5s");
  assertStringIncludes(stderr, "within -timeout 5s: a receiver may be slow");
});

Deno.test("notify test without a receiver says how to add one", async () => {
  using world = await DaemonWorld.of(1);
  const { status, stderr } = await world.daemons[0].gcheck("notify test");
  assertEquals(status, 2);
  assertMatch(stderr, /has no receivers: .*notify set FILE/);
});

Deno.test("notify test warns of a mail server's port that belongs to the other scheme", async () => {
  const urls = ["smtp://a:465", "smtps://a:587", "smtps://a:465", "smtp://a:587", "smtp://a"];
  const receivers = parseReceivers(JSON.stringify(
    urls.map((smtp, index) => ({ name: `m${index}`, email: "a@b.c", from: "a@b.c", smtp })),
  ));
  using world = await DaemonWorld.of(1, { settings: { receivers } });
  world.web.reachable = () => false;
  assertMatch(
    (await world.daemons[0].gcheck("notify test")).stderr,
    /^.* m0 has smtp:\/\/ with port 465, .*: write smtps:\/\/\n.* m1 has .*: write smtp:\/\/\n$/,
  );
});
