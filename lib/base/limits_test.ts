import { assert, assertEquals } from "@std/assert";
import * as limits from "./limits.ts";

const [KiB, MiB] = [1024, 1024 ** 2];

Deno.test("the limits that memberlist and other releases rely on stay as they are", () => {
  const onTheWire = {
    META_MAX_BYTES: 512,
    PACKET_MAX_BYTES: 1232,
    DATAGRAM_MAX_BYTES: 64 * KiB,
    PUSH_PULL_MAX_BYTES: 20 * MiB,
    DECOMPRESSED_MAX_BYTES: 40 * MiB,
    LABEL_MAX_BYTES: 255,
    NAME_MAX_BYTES: 255,
    GOSSIP_MESSAGE_MAX_BYTES: 8 * MiB,
    BATCH_BODY_MAX_BYTES: 2 * MiB,
    BATCH_CONTENT_MAX_BYTES: 2.5 * MiB,
    REPORT_BODY_MAX_BYTES: 7 * MiB,
    SIGNATURE_MAX_BYTES: KiB,
    CHECKS_MAX: 5_000,
    CHECK_NAME_MAX_BYTES: 255,
    ACTION_MAX_BYTES: 64 * KiB,
    ACTION_OUTPUT_MAX_BYTES: 64 * KiB,
    REASON_MAX_BYTES: 2 * KiB,
    MESSAGE_MAX_VALUES: 250_000,
    CLIENT_FRAME_MAX_BYTES: 16 * MiB,
    CLIENT_HANDSHAKE_MAX_BYTES: KiB,
  };
  for (const [name, value] of Object.entries(onTheWire)) assertEquals(limits[name], value, name);
});

Deno.test("what is carried fits in what carries it, with at least 1 KiB for the rest", () => {
  const fits: readonly (readonly [keyof typeof limits, keyof typeof limits])[] = [
    ["CHECK_FILE_MAX_BYTES", "BATCH_BODY_MAX_BYTES"],
    ["BATCH_BODY_MAX_BYTES", "BATCH_CONTENT_MAX_BYTES"],
    ["BATCH_CONTENT_MAX_BYTES", "CLIENT_REQUEST_MAX_BYTES"],
    ["BATCH_CONTENT_MAX_BYTES", "GOSSIP_MESSAGE_MAX_BYTES"],
    ["RESULTS_OUTPUT_MAX_BYTES", "REPORT_BODY_MAX_BYTES"],
    ["REPORT_BODY_MAX_BYTES", "GOSSIP_MESSAGE_MAX_BYTES"],
    ["REPORT_BODY_MAX_BYTES", "CLIENT_FRAME_MAX_BYTES"],
    ["PUSH_PULL_MAX_BYTES", "STREAMS_MAX_BYTES"],
    ["GOSSIP_MESSAGE_MAX_BYTES", "ASSEMBLIES_MAX_BYTES_PER_SENDER"],
    ["META_MAX_BYTES", "PUSH_PULL_NODE_MAX_BYTES"],
  ];
  for (const [carried, carrier] of fits) {
    assert(limits[carried] + 1_024 <= limits[carrier], `${carried} in ${carrier}`);
  }
});
