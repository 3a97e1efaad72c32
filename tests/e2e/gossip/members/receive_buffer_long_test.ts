/** Packets that arrive while a daemon is busy. */
import { assertEquals } from "@std/assert";
import { splitHostPort } from "../../../../lib/base/address.ts";
import { TestCluster } from "../../../support/cluster.ts";

/** Linux's default buffer holds 256 of them, and with its default `rmem_max` a daemon's twice as many. */
const PACKETS = 400;

const ignore = Deno.build.os !== "linux";
const because = ignore ? " (skipped, this machine lacks Linux)" : "";

Deno.test({
  name: `a daemon that does not read loses none of ${PACKETS} packets${because}`,
  ignore,
}, async () => {
  await using cluster = new TestCluster();
  const node = await cluster.add("one");
  // Once it answers, its start is over.
  await node.members();
  node.signal("SIGSTOP");
  const to = { transport: "udp", ...splitHostPort(node.address) } as const;
  const socket = Deno.listenDatagram({ ...to, port: 0 });
  using _closing = { [Symbol.dispose]: () => socket.close() };
  for (let packet = 0; packet < PACKETS; packet++) await socket.send(new Uint8Array(100), to);
  node.signal("SIGCONT");
  const { fields } = await node.events.wait(({ event }) => event === "input_dropped_totals", {
    what: "the number of packets that it has read",
  });
  assertEquals(fields["message"], `dropped ${PACKETS} inputs since the start, by reason`);
});
