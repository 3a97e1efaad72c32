import { assert, assertEquals, assertRejects, assertStringIncludes } from "@std/assert";
import { encode } from "@std/msgpack";
import {
  answerDone,
  collect,
  hear,
  hearReply,
  hello,
  MEMBERS,
  say,
  sayRequest,
  TestServer,
} from "../../../tests/support/fakes/api_server.ts";
import { settle } from "../../../tests/support/fakes/virtual_time.ts";
import { UnreachableError, UsageError } from "../../base/errors.ts";
import {
  CLIENT_FRAME_MAX_BYTES,
  CLIENT_FRAME_TIMEOUT_MS,
  CLIENT_HANDSHAKE_TIMEOUT_MS,
  CLIENT_PROMPT_MAX,
  CLIENT_REQUEST_MAX_BYTES,
  CLIENT_UNAUTHENTICATED_MAX,
  CLIENT_WAITING_MAX,
  EVICTION_PAUSE_MS,
  LISTEN_BACKLOG,
} from "../../base/limits.ts";
import type { ByteStream } from "../../base/platform/runtime.ts";
import { VERSION } from "../../base/version.ts";
import { encodeReply } from "./codec.ts";
import { readFrame } from "./frames.ts";
import type { Reply, Request } from "./protocol.ts";

const ID = "01JGFJJZ00ABCDEFGHJKMNPQRS";

Deno.test("a request reaches the service and its replies come back in order", async () => {
  const replies: Reply[] = [
    { type: "accepted", batchId: ID, nodes: ["a"] },
    { type: "progress", members: [{ node: "a", state: "running" }] },
    { type: "settled" },
  ];
  const seen: Request[] = [];
  await using served = new TestServer({
    async *handle(request) {
      seen.push(request);
      yield* await Promise.resolve(replies);
    },
  });
  const request: Request = {
    type: "check",
    order: { type: "unsigned", body: new Uint8Array(3), target: {}, expiresInMs: 0 },
    wait: true,
  };
  assertEquals(await collect(served.client().request(request)), replies);
  assertEquals(seen, [request]);
  await settle();
  assertEquals(served.server.connections, 0);
  assertEquals(served.time.pending, 0);
});

Deno.test("a name's addresses are tried one after another", async () => {
  await using served = new TestServer();
  const client = served.client({ hostname: "daemon.example" });
  assertEquals(await collect(client.request(MEMBERS)), [{ type: "done" }]);
});

Deno.test("a client that goes away ends its request", async () => {
  let ended = "";
  await using served = new TestServer({
    async *handle(_request, signal) {
      yield { type: "accepted", batchId: ID, nodes: [] };
      await new Promise<void>((resolve) => signal.addEventListener("abort", () => resolve()));
      ended = "aborted";
    },
  });
  const request: Request = { type: "results", batchId: ID };
  for await (const reply of served.client().request(request)) {
    assertEquals(reply.type, "accepted");
    break;
  }
  await settle();
  assertEquals(ended, "aborted");
  assertEquals(served.server.connections, 0);
});

Deno.test("an aborted request raises the signal's reason, also before it has begun", async () => {
  await using served = new TestServer({
    async *handle(_request, signal) {
      yield { type: "accepted", batchId: ID, nodes: [] };
      await new Promise<void>((resolve) => signal.addEventListener("abort", () => resolve()));
    },
  });
  const why = new RangeError("enough");
  const request: Request = { type: "results", batchId: ID };
  const abort = new AbortController();
  const asking = collect(served.client().request(request, { signal: abort.signal }));
  await settle();
  abort.abort(why);
  await assertRejects(() => asking, RangeError, "enough");
  const late = collect(served.client().request(request, { signal: abort.signal }));
  await assertRejects(() => late, RangeError, "enough");
});

Deno.test("what the service raises becomes an error reply; what is no error of ours keeps its words", async () => {
  const cases: [Error, Reply][] = [
    [new UsageError("too many checks"), {
      type: "error",
      code: "bad_request",
      message: "too many checks",
    }],
    [new TypeError("x is undefined"), {
      type: "error",
      code: "internal",
      message: "the daemon's log says more",
    }],
  ];
  for (const [error, expected] of cases) {
    await using served = new TestServer({
      // deno-lint-ignore require-yield -- it raises before its first reply
      async *handle() {
        await Promise.resolve();
        throw error;
      },
    });
    assertEquals(await collect(served.client().request(MEMBERS)), [expected]);
  }
});

/** A connection on which the handshake is over. */
async function greeted(served: TestServer): Promise<ByteStream> {
  const stream = await served.connect();
  await say(stream, hello());
  await hear(stream);
  await say(stream, { type: "proof" });
  assertEquals(await hear(stream), { type: "welcome", release: VERSION });
  return stream;
}

Deno.test("a malformed request of a greeted client is answered by what is wrong, and counted", async () => {
  const check = { type: "check", wait: true };
  const order = { type: "unsigned", body: new Uint8Array(3), target: {}, expiresInMs: 0 };
  const bad = { ...check, order: { ...order, target: 7 } };
  const cases: [Uint8Array, string, string][] = [
    [
      encode({ type: "results", batchId: "foo" }),
      "the request.batchId must be a batch id of 26",
      "malformed",
    ],
    [
      encode({ type: "cancel", batchId: "foo" }),
      "the request.batchId must be a batch id of 26",
      "malformed",
    ],
    [encode({ type: "reboot" }), "the request.type must be one of check, members", "unknown_type"],
    [encode(bad), "the request.order.target must be a map", "malformed"],
    [encode(7), "the request must be a map", "malformed"],
    [new Uint8Array([0xc0, 0xc0]), "the request is followed by 1 bytes", "malformed"],
    [new Uint8Array([0xdd, 0xff, 0xff, 0xff, 0xff]), "ends in mid-value", "truncated"],
    [new Uint8Array(1_000).fill(0x91), "nested over 16 levels", "too_deep"],
  ];
  for (const [payload, expected, reason] of cases) {
    let handled = 0;
    await using served = new TestServer({
      handle() {
        handled++;
        return answerDone();
      },
    });
    const stream = await greeted(served);
    await sayRequest(stream, payload);
    const reply = await hearReply(stream);
    assert(reply?.type === "error", expected);
    assertEquals(reply.code, "bad_request");
    assertStringIncludes(reply.message, expected);
    assertEquals(reply.message.includes("\n"), false);
    assertEquals(await readFrame(stream, { maxBytes: 1024 }), undefined);
    stream.close();
    await settle();
    assertEquals([handled, served.events], [0, [`dropped: ${reason}`]], expected);
    assertEquals([served.server.connections, served.time.pending], [0, 0]);
  }
});

Deno.test("silent clients make room for others, and lose their place after the handshake's time", async () => {
  await using served = new TestServer();
  const room = CLIENT_WAITING_MAX + CLIENT_PROMPT_MAX + CLIENT_UNAUTHENTICATED_MAX;
  const told: string[] = [];
  // Each crowd is told once.
  for (let crowd = 0; crowd < 2; crowd++) {
    const silent = await Promise.all(Array.from({ length: room }, () => served.connect()));
    await settle();
    assertEquals(served.server.connections, room);
    for (let extra = 0; extra < 3; extra++) {
      assertEquals(await collect(served.client().request(MEMBERS)), [{ type: "done" }]);
      await served.time.pass(EVICTION_PAUSE_MS);
    }
    told.push("client_connections_exhausted");
    assertEquals(served.events.filter((event) => event !== "client_gone"), told);
    for (let ms = 0; ms < CLIENT_HANDSHAKE_TIMEOUT_MS; ms += 50) await served.time.jump(50);
    await settle();
    assertEquals(served.server.connections, 0);
    for (const stream of silent) stream.close();
  }
});

Deno.test("however many clients wait for results, others are served, and one more is told why not", async () => {
  const told = Promise.withResolvers<void>();
  const waiting: Request = { type: "results", batchId: ID, wait: true };
  await using served = new TestServer({
    async *handle(request) {
      if (request.type === "results" || request.type === "batches") await told.promise;
      yield { type: "done" };
    },
  });
  const ask = (request: Request) => collect(served.client().request(request));
  const refusal = async (request: Request) => {
    const [answer] = await ask(request);
    return answer?.type === "error" && answer.code === "busy" ? answer.message : undefined;
  };
  const under = Array.from({ length: CLIENT_WAITING_MAX }, () => ask(waiting));
  while (served.server.connections < CLIENT_WAITING_MAX) await settle();
  await settle();
  assertStringIncludes(await refusal(waiting) ?? "", "64 clients wait for results");
  for (const request of [MEMBERS, { type: "cancel", batchId: ID }] as const) {
    assertEquals(await ask(request), [{ type: "done" }]);
  }
  under.push(...Array.from({ length: CLIENT_PROMPT_MAX }, () => ask({ type: "batches" })));
  while (served.server.connections < under.length) await settle();
  await settle();
  assertStringIncludes(await refusal(MEMBERS) ?? "", "handles 80 requests");
  told.resolve();
  for (const replies of await Promise.all(under)) assertEquals(replies, [{ type: "done" }]);
  assertEquals(await ask(waiting), [{ type: "done" }]);
});

Deno.test("a byte now and then does not stretch the time of a request", async () => {
  await using served = new TestServer();
  const stream = await served.connect();
  await say(stream, hello());
  await hear(stream);
  await say(stream, { type: "proof" });
  assertEquals(await hear(stream), { type: "welcome", release: VERSION });
  await stream.write(new Uint8Array([0, 0, 1, 0]));
  for (let second = 0; second < CLIENT_FRAME_TIMEOUT_MS / 1_000; second++) {
    assertEquals(served.server.connections, 1);
    await stream.write(new Uint8Array([0xc0]));
    await served.time.pass(1_000);
    await settle();
  }
  assertEquals(served.server.connections, 0);
  stream.close();
});

Deno.test("a declared length over the bound ends the connection", async () => {
  for (const [stage, length] of [["hello", 1025], ["request", CLIENT_REQUEST_MAX_BYTES + 5]]) {
    await using served = new TestServer();
    const stream = await served.connect();
    if (stage === "request") {
      await say(stream, hello());
      await hear(stream);
      await say(stream, { type: "proof" });
      await hear(stream);
    }
    const header = new Uint8Array(4);
    new DataView(header.buffer).setUint32(0, Number(length));
    await stream.write(header);
    assertEquals(await readFrame(stream, { maxBytes: 1024 }), undefined, String(stage));
    assertEquals(served.events, ["dropped: too_large"]);
    stream.close();
  }
});

Deno.test("a client that does not read is cut off, and its request with it", async () => {
  let told = 0;
  await using served = new TestServer({
    bufferBytes: 8 * 1024,
    async *handle() {
      for (;;) {
        told++;
        yield await Promise.resolve<Reply>({
          type: "accepted",
          batchId: ID,
          nodes: ["x".repeat(1_000)],
        });
      }
    },
  });
  const stream = await served.connect();
  await say(stream, hello());
  await hear(stream);
  await say(stream, { type: "proof" });
  await hear(stream);
  await sayRequest(stream, MEMBERS);
  await served.time.pass(1_000);
  await settle();
  assert(told < 12, `${told} replies were made for a client that takes none`);
  assertEquals(served.server.connections, 1);
  await served.time.pass(CLIENT_FRAME_TIMEOUT_MS);
  await settle();
  assertEquals(served.server.connections, 0);
  stream.close();
});

Deno.test("an answer past the bound of a frame is replaced by an error", async () => {
  await using served = new TestServer({
    async *handle() {
      const name = "x".repeat(1024 * 1024);
      yield await Promise.resolve<Reply>({
        type: "accepted",
        batchId: ID,
        nodes: Array.from({ length: 17 }, () => name),
      });
    },
  });
  const [reply] = await collect(served.client().request(MEMBERS));
  assert(reply?.type === "error");
  assertEquals(reply.code, "too_large");
});

Deno.test("an answer may take up a frame, and is replaced by an error if it is a byte longer", async () => {
  const accepted = (bytes: number): Reply => {
    const nodes = (
      length: number,
    ) => [...Array(16).fill("x".repeat(1_000_000)), "x".repeat(length)];
    const rest = encodeReply({ type: "accepted", batchId: ID, nodes: nodes(700_000) }).length;
    return { type: "accepted", batchId: ID, nodes: nodes(700_000 + bytes - rest) };
  };
  for (
    const [bytes, fits] of [[CLIENT_FRAME_MAX_BYTES, true], [CLIENT_FRAME_MAX_BYTES + 1, false]]
  ) {
    const answer = accepted(Number(bytes));
    assertEquals(encodeReply(answer).length, bytes);
    await using served = new TestServer({
      async *handle() {
        yield await Promise.resolve(answer);
      },
    });
    const asking = collect(served.client().request(MEMBERS));
    // The client gets the frame, and refuses the names in it.
    if (fits) await assertRejects(() => asking, UnreachableError, "does not understand");
    else {
      assertEquals((await asking).map((reply) => reply.type === "error" && reply.code), [
        "too_large",
      ]);
    }
  }
});

Deno.test("closing the server ends its requests", async () => {
  const served = new TestServer({
    async *handle(_request, signal) {
      yield { type: "accepted", batchId: ID, nodes: [] };
      await new Promise<void>((resolve) => signal.addEventListener("abort", () => resolve()));
    },
  });
  const asking = collect(served.client().request({ type: "results", batchId: ID }));
  await settle();
  await served[Symbol.asyncDispose]();
  const error = await assertRejects(() => asking, UnreachableError);
  assertEquals(error.reason, "lost");
});

Deno.test("a client behind a full backlog of silent ones is served in half the time that it waits", async () => {
  await using served = new TestServer();
  const length = CLIENT_WAITING_MAX + CLIENT_PROMPT_MAX + CLIENT_UNAUTHENTICATED_MAX +
    LISTEN_BACKLOG;
  await Promise.all(Array.from({ length }, () => served.connect()));
  let replies: unknown;
  collect(served.client().request(MEMBERS)).then(
    (got) => {
      replies = got;
    },
    (error) => {
      replies = error;
    },
  );
  for (
    let ms = 0;
    replies === undefined && ms < CLIENT_HANDSHAKE_TIMEOUT_MS / 2;
    ms += EVICTION_PAUSE_MS
  ) {
    await served.time.pass(EVICTION_PAUSE_MS);
  }
  assertEquals(replies, [{ type: "done" }]);
});
