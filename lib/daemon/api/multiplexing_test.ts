import { assert, assertEquals, assertRejects } from "@std/assert";
import {
  answerDone,
  collect,
  Counter,
  MEMBERS,
  SERVER,
  TestServer,
} from "../../../tests/support/fakes/api_server.ts";
import { settle } from "../../../tests/support/fakes/virtual_time.ts";
import { parseNamedToken, verifierOf } from "../../operations/security/tokens/named_token.ts";
import type { ValidToken } from "../../operations/security/tokens/tokens.ts";
import { UnreachableError } from "../../base/errors.ts";
import {
  CLIENT_FRAME_TIMEOUT_MS,
  CLIENT_PROMPT_MAX,
  CLIENT_WAITING_MAX,
  CLIENT_WAITING_REQUESTS_MAX,
} from "../../base/limits.ts";
import { Client, REUSE_MS } from "./client.ts";
import { PARALLEL_REQUESTS_MAX } from "./multiplexing.ts";
import type { Reply, Request } from "./protocol.ts";

const ID = "01JGFJJZ00ABCDEFGHJKMNPQRS";
const RESULTS: Request = { type: "results", batchId: ID };
const ACCEPTED: Reply = { type: "accepted", batchId: ID, nodes: [] };
const DONE: Reply[] = [{ type: "done" }];

/** A server that answers `results` with one reply, and ends it only when it is cancelled. */
function holding(options: ConstructorParameters<typeof TestServer>[0] = {}) {
  const counts = { open: 0, connects: 0 };
  const served = new TestServer({
    ...options,
    async *handle(request, signal) {
      if (request.type !== "results") return yield* answerDone();
      counts.open++;
      signal.addEventListener("abort", () => counts.open--);
      const aborted = new Promise((resolve) => signal.addEventListener("abort", resolve));
      yield ACCEPTED;
      await aborted;
    },
  });
  const connect = served.network.connect.bind(served.network);
  served.network.connect = (to, limits) => {
    counts.connects++;
    return connect(to, limits);
  };
  return Object.assign(served, { counts });
}

Deno.test("requests share a connection, and neither wait for one nor end with it", async () => {
  await using served = holding({ token: "secret" });
  const client = served.client({ token: "secret", clock: served.time });
  const held = client.request(RESULTS);
  assertEquals((await held.next()).value, ACCEPTED);
  const asks = Array.from({ length: 100 }, () => collect(client.request(MEMBERS)));
  for (const replies of await Promise.all(asks)) assertEquals(replies, DONE);
  await held.return();
  assertEquals(await collect(client.request(MEMBERS)), DONE);
  assertEquals(served.counts, { open: 0, connects: 1 });
  client.close();
  await settle();
  assertEquals([served.server.connections, served.time.pending], [0, 0]);
});

Deno.test("a connection is replaced after a timeout, and before the daemon closes it", async () => {
  await using served = holding();
  const client = served.client({ clock: served.time });
  const connectsAfter = async (delayMs: number) => {
    await served.time.pass(delayMs);
    assertEquals(await collect(client.request(MEMBERS)), DONE);
    return served.counts.connects;
  };
  for (let times = 0; times < 4; times++) assertEquals(await connectsAfter(REUSE_MS - 1), 1);
  assertEquals(await connectsAfter(REUSE_MS), 2);
  const timeout = new AbortController();
  const late = collect(client.request(RESULTS, { signal: timeout.signal }));
  await settle();
  timeout.abort(new RangeError("late"));
  await assertRejects(() => late, RangeError);
  assertEquals(await connectsAfter(0), 3);
  await settle();
  assertEquals(served.server.connections, 1);
  await served.time.pass(CLIENT_FRAME_TIMEOUT_MS);
  await settle();
  assertEquals([served.server.connections, served.events], [0, ["client_gone"]]);
});

Deno.test("clients between two requests take the place of no other", async () => {
  await using served = holding({ token: "secret" });
  for (let count = 0; count <= CLIENT_WAITING_MAX + CLIENT_PROMPT_MAX; count++) {
    const client = served.client({ token: "secret", clock: served.time });
    assertEquals(await collect(client.request(MEMBERS)), DONE);
  }
});

Deno.test("a connection has a bound of requests, and closing the server ends them all", async () => {
  const served = holding();
  const client = served.client();
  const asks = Array.from(
    { length: PARALLEL_REQUESTS_MAX + 5 },
    () => assertRejects(() => collect(client.request(RESULTS)), UnreachableError),
  );
  await settle();
  assertEquals(served.counts.open, PARALLEL_REQUESTS_MAX);
  await served[Symbol.asyncDispose]();
  for (const { reason } of await Promise.all(asks)) assertEquals(reason, "lost");
  assertEquals(served.counts.open, 0);
});

Deno.test("a revoked token can make no further request on its connection", async () => {
  const token = parseNamedToken(`gct_laptop_${"ab".repeat(32)}`)!;
  const revocation = new AbortController();
  const caller = { token: token.name, role: "admin", revoked: revocation.signal };
  const valid = { verifier: verifierOf(token), caller } as ValidToken;
  await using served = holding({ tokens: { find: () => valid, isCatchingUp: false } });
  const { network, time } = served;
  const parts = { network, timers: time, clock: time, random: new Counter() };
  const client = new Client({ ...parts, server: SERVER, timeoutMs: 5_000, token });
  const open = collect(client.request(RESULTS));
  await settle();
  revocation.abort();
  const message = 'token "laptop" was revoked, or has expired';
  const refusal: Reply = { type: "error", code: "forbidden", message };
  assertEquals(await open, [ACCEPTED, refusal]);
  assertEquals(await collect(client.request(MEMBERS)), [refusal]);
  assertEquals(served.counts.connects, 1);
});

Deno.test("a slow reader slows the daemon down", async () => {
  let made = 0;
  await using served = new TestServer({
    bufferBytes: 8 * 1024,
    async *handle() {
      for (; made < 1_000; made++) yield await Promise.resolve({ ...ACCEPTED, nodes: [ID] });
    },
  });
  const replies = served.client().request(RESULTS);
  await replies.next();
  await settle();
  assert(made < 200, `${made} replies were made`);
  await replies.return();
});

Deno.test("a request above the bound learns when it is queued, and when its turn comes", async () => {
  const gate = Promise.withResolvers();
  await using served = new TestServer({
    async *handle() {
      await gate.promise;
      yield* answerDone();
    },
  });
  const client = served.client();
  const seen = [];
  const asks = Array.from({ length: PARALLEL_REQUESTS_MAX + 2 }, (_, index) => {
    const onQueued = (isQueued) => seen.push(`${index - PARALLEL_REQUESTS_MAX} ${isQueued}`);
    return collect(client.request(MEMBERS, { onQueued }));
  });
  await settle();
  assertEquals(seen.splice(0), ["0 true", "1 true"]);
  gate.resolve();
  await Promise.all(asks);
  assertEquals(seen, ["0 false", "1 false"]);
});

Deno.test("a client that waits for many batches counts once, up to a bound for all clients", async () => {
  const served = holding();
  const waiting = { ...RESULTS, wait: true };
  const asks = [];
  while (asks.length < CLIENT_WAITING_REQUESTS_MAX) {
    const client = served.client();
    for (let count = 0; count < PARALLEL_REQUESTS_MAX; count++) {
      asks.push(collect(client.request(waiting)).catch(() => {}));
    }
    await settle();
    assertEquals(served.counts.open, asks.length);
  }
  const [refusal] = await collect(served.client().request(waiting));
  assertEquals(refusal.code, "busy");
  assertEquals(await collect(served.client().request(MEMBERS)), DONE);
  await served[Symbol.asyncDispose]();
  await Promise.all(asks);
});
