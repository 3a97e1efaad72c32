/** Every kind of message between nodes states the protocol version that brought it. */
import { assertEquals, assertLessOrEqual } from "@std/assert";
import { GOSSIP_SAMPLES } from "../../../tests/support/samples/gossip_samples.ts";
import { CALL_VERSIONS } from "../transport/call_codec.ts";
import { LINK_KINDS } from "../transport/header.ts";
import { NODE_PROTOCOL } from "../../base/version.ts";
import { encodeGossip, MESSAGE_VERSIONS, messageVersion, PAYLOAD_FIELDS } from "./codec.ts";

/** What each version has brought. A version that was released never changes: add the next one. */
const BROUGHT: Readonly<Record<number, string>> = {
  3: "batch bundle cancel confirm digest refusal relay relayed report start sums want; " +
    "link: datagram fragment fragment_ack message message_ack notice",
  4: "answer call; link: ",
  5: "offer part want_part; link: ",
};

Deno.test("a kind of message belongs to the version that brought it, and nodes publish the newest", () => {
  const gossip = Object.keys(PAYLOAD_FIELDS)
    .map((type) => [type, MESSAGE_VERSIONS[type as keyof typeof PAYLOAD_FIELDS]] as const)
    .concat(Object.entries(CALL_VERSIONS));
  const link = Object.entries(LINK_KINDS).map(([kind, { since }]) => [kind, since] as const);
  const kindsOf = (kinds: readonly (readonly [string, number])[], version: number) =>
    kinds.filter(([, since]) => since === version).map(([kind]) => kind).sort().join(" ");
  const versions = [...new Set([...gossip, ...link].map(([, since]) => since))];
  const brought = versions.map((each) => [
    each,
    `${kindsOf(gossip, each)}; link: ${kindsOf(link, each)}`,
  ]);
  assertEquals(Object.fromEntries(brought), BROUGHT);
  assertLessOrEqual(Math.max(...versions), NODE_PROTOCOL.max);
});

Deno.test("the transport reads the version of each message from its bytes", () => {
  for (const message of Object.values(GOSSIP_SAMPLES).flat()) {
    const expected = Math.max(NODE_PROTOCOL.current, MESSAGE_VERSIONS[message.type]);
    assertEquals(messageVersion(encodeGossip(message)), expected, message.type);
  }
});
