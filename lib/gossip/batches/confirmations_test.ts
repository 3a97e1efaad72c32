import { assertEquals } from "@std/assert";
import {
  GossipRecorder,
  NONCE,
  referenceOf,
} from "../../../tests/support/fakes/gossip_recorder.ts";
import { encodeGossip } from "./codec.ts";

const DONE = { state: "done", passed: true, report: Uint8Array.of(7) } as const;

Deno.test("reports on concurrent batches share a message, and so do their confirmations", () => {
  const origin = new GossipRecorder({ peers: ["a"] });
  const ids = Array.from({ length: 40 }, () => origin.submit().id);
  while (origin.takeSends().length > 0);
  const from = referenceOf("a");
  const reportOf = (batchId: string, node = "a") =>
    encodeGossip({
      ...{ type: "report", from: referenceOf(node), nonce: NONCE },
      report: { batchId, node, ...DONE },
    });
  origin.receive({ type: "bundle", from, messages: ids.map((id) => reportOf(id)) });
  assertEquals(
    ids.map((id) => origin.machine.progress(id)?.get("a")?.state),
    Array(40).fill("done"),
  );
  assertEquals(origin.takeSends({ type: "confirm" }).length, 16);
  const rest = origin.takeSends().map(({ message }) =>
    message.type === "bundle" && message.messages.length
  );
  assertEquals(rest, [24]);
  // A bundle holds messages of its own sender only, and no other bundle.
  origin.takeEvents();
  const nested = encodeGossip({ type: "bundle", from, messages: [reportOf(ids[0]!)] });
  origin.receive({ type: "bundle", from, messages: [reportOf(ids[0]!, "self"), nested] });
  origin.expectEvents("dropped", "dropped");
  assertEquals(origin.takeSends(), []);
});
