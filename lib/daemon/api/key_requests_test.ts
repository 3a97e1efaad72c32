import { assert, assertEquals } from "@std/assert";
import { checkBatch } from "../../../tests/support/samples/batches.ts";
import {
  answerTo,
  ask,
  HandlerBench,
  memberNamed,
  ORDER,
} from "../../../tests/support/fakes/handler_bench.ts";
import { settle } from "../../../tests/support/fakes/virtual_time.ts";
import { SeededRandom } from "../../../tests/sim/simulator/time.ts";
import { decodeBody, encodeBody } from "../../model/body.ts";
import { newBatchId } from "../../model/id.ts";
import type { KeyOperation } from "../../model/key_operation.ts";
import type { Order } from "../../model/order.ts";
import { encodeReport } from "../../model/report.ts";
import type { Request } from "./protocol.ts";
import { KEY_OPERATION_EXPIRES_MS } from "../../base/limits.ts";

const KEY = new Uint8Array(16).fill(7);
const MAY_CHANGE = { refusal: () => undefined, latest: undefined };
const MEMBERS = [memberNamed("me")];

type Check = Request & { type: "check" };

function requestFor(
  operation: KeyOperation,
  more: Partial<Order & { type: "unsigned" }> = {},
): Check {
  const body = encodeBody({ type: "keys", operation });
  const order = { ...ORDER, body, expiresInMs: KEY_OPERATION_EXPIRES_MS, ...more };
  return { type: "check", order, wait: true };
}

Deno.test("a key operation is sent to all members, with a short expiry, and can be followed", async () => {
  const bench = new HandlerBench({ members: MEMBERS, keys: MAY_CHANGE });
  const operation: KeyOperation = { type: "install", key: KEY };
  const asked = ask(bench.handler, requestFor(operation));
  await settle();
  const [{ order } = { order: undefined }] = bench.submitted;
  assert(order?.type === "unsigned");
  assertEquals([order.target, order.expiresInMs], [{}, 600_000]);
  assertEquals(decodeBody(order.body), { type: "keys", operation });
  const report = encodeReport({ type: "keys", outcome: { status: "pass" } });
  bench.move("me", { state: "done", passed: true, report });
  bench.settleBatch();
  await asked.ended;
  const { replies } = asked;
  assertEquals(replies.map(({ type }) => type), ["accepted", "state", "progress", "settled"]);
  assertEquals(replies[2], {
    type: "progress",
    members: [{ node: "me", state: "done", passed: true, report }],
  });
  const [listed] = await answerTo(bench.handler, { type: "batches" });
  assertEquals(listed?.type === "batches" && listed.batches[0]?.summary, {
    type: "keys",
    step: "install",
  });
  assert(!JSON.stringify([replies, listed]).includes([...KEY].join(",")));
});

Deno.test("without encryption a key operation is refused before it is sent", async () => {
  const cases = [
    [{ keys: { refusal: () => "there are no keys", latest: undefined } }, "there are no keys"],
    [{}, "this daemon has no keys to change"],
  ] as const;
  for (const [options, message] of cases) {
    const { handler, submitted } = new HandlerBench({ members: MEMBERS, ...options });
    assertEquals(await answerTo(handler, requestFor({ type: "list" })), [
      { type: "error", code: "bad_request", message },
    ]);
    assertEquals(submitted, []);
  }
});

const NOT_FOR_ALL: readonly {
  name: string;
  more: Partial<Check>;
  order?: Partial<typeof ORDER>;
}[] = [
  { name: "a target of names", more: {}, order: { target: { nodes: ["me"] } } },
  {
    name: "a target of tags",
    more: {},
    order: { target: { where: "role!=web" } },
  },
  { name: "no expiry", more: {}, order: { expiresInMs: 0 } },
  {
    name: "a shorter expiry",
    more: {},
    order: { expiresInMs: KEY_OPERATION_EXPIRES_MS - 1 },
  },
  { name: "a longer expiry", more: {}, order: { expiresInMs: KEY_OPERATION_EXPIRES_MS + 1 } },
  { name: "a sample", more: { limit: { type: "count", count: 1 } } },
  {
    name: "stages",
    more: { rollout: { size: { type: "count", count: 1 }, maxFailures: 0 } },
  },
];

/** The same order, issued and signed by the operator. */
function signed({ target, expiresInMs, body }: Order & { type: "unsigned" }, held: boolean): Order {
  const issuedAtMs = 1_000;
  const expiresAtMs = expiresInMs === 0 ? 0 : issuedAtMs + expiresInMs;
  const { content } = checkBatch({ issuedAtMs, expiresAtMs, target, held, body });
  return { type: "signed", content, signature: new Uint8Array(96) };
}

for (const { name, more, order: changes = {} } of NOT_FOR_ALL) {
  Deno.test(`a key operation with ${name} is refused, signed or not`, async () => {
    const unsigned = { ...requestFor({ type: "list" }, changes), ...more };
    const { order } = unsigned;
    assert(order.type === "unsigned");
    const held = Object.keys(more).length > 0;
    for (const request of [unsigned, { ...unsigned, order: signed(order, held) }]) {
      const { handler, submitted } = new HandlerBench({ members: MEMBERS, keys: MAY_CHANGE });
      assertEquals(await answerTo(handler, request), [{
        type: "error",
        code: "bad_request",
        message: "a key operation must be for all members at once and expire after 600000 ms",
      }]);
      assertEquals(submitted, []);
    }
  });
}

Deno.test("a signed key operation for all members is issued unchanged", async () => {
  const { order } = requestFor({ type: "install", key: KEY });
  assert(order.type === "unsigned");
  const { handler, submitted } = new HandlerBench({ members: MEMBERS, keys: MAY_CHANGE });
  const request: Check = { type: "check", order: signed(order, false), wait: false };
  assertEquals((await answerTo(handler, request)).map(({ type }) => type), ["accepted"]);
  assertEquals(submitted, [{ order: request.order }]);
});

Deno.test("a key operation is sent as the newest one; one that was signed too early is refused", async () => {
  const latest = newBatchId({ wallMs: 2e12, random: new SeededRandom(1) });
  const keys = { refusal: () => undefined, latest };
  const change = requestFor({ type: "install", key: KEY });
  const list = requestFor({ type: "list" });
  for (const [request, after] of [[change, latest], [list, undefined]] as const) {
    const { handler, submitted } = new HandlerBench({ members: MEMBERS, keys });
    const unsigned = { ...request, wait: false };
    assertEquals((await answerTo(handler, unsigned)).map(({ type }) => type), ["accepted"]);
    assertEquals(submitted[0]?.after, after);
    assert(request.order.type === "unsigned");
    const old = { ...unsigned, order: signed(request.order, false) };
    const [answer] = await answerTo(handler, old);
    assertEquals(
      answer?.type === "error" ? answer.message : answer?.type,
      after === undefined
        ? "accepted"
        : "an earlier key operation was signed by a clock that is ahead of yours: synchronize the " +
          "clocks, and sign this one again after 2033-05-18T03:33:20.000Z",
    );
  }
});
