import { assertEquals } from "@std/assert";
import { encodeMessage } from "../../base/msgpack_codec.ts";
import { SUMMARY } from "./codec.ts";
import { Reader } from "./reader.ts";
import { NO_SUMMARY } from "./standing.ts";

const FULL = encodeMessage(SUMMARY, { ...NO_SUMMARY, waiting: ["base"] });
const EMPTY = encodeMessage(SUMMARY, NO_SUMMARY);

/** The sequence and the validity of a member's summary, if each collector holds one of these. */
async function merged(...copies) {
  const reader = new Reader({
    peers: { self: { name: "self" }, peer: () => ({ session: "1" }) },
    calls: {
      call: (index) => {
        const collected = [{ name: "a", session: "1", heardAtMs: 0, ...copies[index] }];
        return Promise.resolve({ ok: true, response: { collected, cursor: {}, more: false } });
      },
    },
    clock: { nowMs: () => 0 },
    timers: { after: () => () => {} },
  });
  const { sequence, untilMs } = (await reader.read(Object.keys(copies))).summaries.get("a");
  return [sequence, untilMs];
}

Deno.test("the stored copy of a restarted collector expires no summary, and the empty form does", async () => {
  const valid = { sequence: 3, validMs: 900, summary: FULL };
  const stored = { sequence: 6, validMs: 0, summary: FULL };
  assertEquals([await merged(valid, stored), await merged(stored, valid)], [[6, 900], [6, 900]]);
  const empty = { sequence: 4, validMs: 0, summary: EMPTY };
  assertEquals([await merged(valid, empty), await merged(empty, valid)], [[4, 0], [4, 0]]);
});
