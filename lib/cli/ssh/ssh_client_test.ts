import { assertEquals, assertRejects, assertStringIncludes } from "@std/assert";
import { VirtualTime } from "../../../tests/support/fakes/virtual_time.ts";
import { PipeStream } from "../../base/deno/process/pipe_stream.ts";
import { UnreachableError } from "../../base/errors.ts";
import { encodeMessage } from "../../base/msgpack_codec.ts";
import { encodeFrame } from "../../daemon/api/frames.ts";
import { CLIENT_PROTOCOL_NAME } from "../../daemon/api/protocol.ts";
import { RELAY_ANSWER, STATUS_MARK } from "./relay_protocol.ts";
import { SshClient } from "./ssh_client.ts";

/** A client whose runs of `ssh` print only what the test says. */
function makeClient(options = {}) {
  const time = new VirtualTime();
  const runs = [];
  const startSsh = (args, { mayReuse, onMessage, onReuse }) => {
    const output = new TransformStream();
    const writer = output.writable.getWriter();
    const ending = Promise.withResolvers();
    const run = {
      ...{ args, mayReuse, atMs: time.nowMs(), say: onMessage, onReuse, isEnded: false, sent: [] },
      print: (bytes) => writer.write(bytes),
      end: () => ending.resolve({ code: 143, errors: "" }),
      fail(errors) {
        onMessage(errors);
        writer.close();
        ending.resolve({ code: 255, errors });
      },
    };
    const input = new WritableStream({ write: (bytes) => void run.sent.push(...bytes) });
    const stream = new PipeStream(output.readable, input, () => {
      run.isEnded = true;
    });
    runs.push(run);
    return { stream, ending: ending.promise, onLoggedIn() {} };
  };
  const client = new SshClient({
    ...{ timers: time, timeoutMs: 5_000, loginTimeoutMs: 120_000, mayAsk: true, startSsh },
    destination: { hostname: "web-1" },
    random: { bytes: (count) => new Uint8Array(count) },
    ...options,
  });
  return { time, runs, client };
}

const READY = new TextEncoder().encode(`${STATUS_MARK}ready\n`);

Deno.test("a connection that falls silent is replaced, and a slow one is not", async () => {
  const { time, runs, client } = makeClient();
  const lost = assertRejects(() => client.openChannel(), UnreachableError, "was lost");
  await runs[0].print(READY);
  for (let round = 0; round < 3; round++) {
    await time.pass(10_000);
    // Data for a channel that is closed.
    await runs[0].print(encodeFrame(Uint8Array.of(2, 0, 0, 0, 9, 1)));
  }
  assertEquals(runs[0].isEnded, false);
  await time.pass(20_000);
  await lost;
  client.openChannel();
  assertEquals(runs.map(({ isEnded, mayReuse }) => [isEnded, mayReuse]), [
    [true, true],
    [false, false],
  ]);
});

Deno.test("a request that has not reached the daemon is repeated after a lost connection", async () => {
  for (const type of ["members", "check"]) {
    const { time, runs, client } = makeClient();
    let hasEnded = false;
    client.request({ type }, { signal: new AbortController().signal }).next().catch(() => {
      hasEnded = true;
    });
    // The dialer tries three times.
    for (let attempt = 0; attempt < 3; attempt++) {
      await runs[attempt].print(READY);
      await time.pass(20_000);
    }
    assertEquals([runs.length, hasEnded], [4, false], type);
  }
});

Deno.test("failed logins back off, and a refused one is not repeated", async () => {
  for (
    const [errors, seconds] of [
      ["ssh: connect to host web-1 port 22: Connection refused", [0, 1, 3, 7, 15, 25, 35]],
      ["ada@web-1: Permission denied (publickey).", [0]],
    ]
  ) {
    const { time, runs, client } = makeClient();
    for (let step = 0; step < 80; step++) {
      const before = runs.length;
      const failed = assertRejects(
        () => client.openChannel(),
        UnreachableError,
        errors.slice(0, -1),
      );
      runs[before]?.fail(errors);
      await failed;
      await time.pass(500);
    }
    assertEquals(runs.map(({ atMs }) => (atMs - runs[0].atMs) / 1_000), seconds);
  }
});

Deno.test("what ssh prints is shown while it waits, and on a terminal in any case", async () => {
  for (const isTerminal of [true, false]) {
    const shown = [];
    const { time, runs, client } = makeClient({
      output: { isTerminal, print: (text) => shown.push(text) },
    });
    const failed = assertRejects(
      () => client.openChannel(),
      UnreachableError,
      "(Connection closed)",
    );
    runs[0].say("Open https://login.example/a\x1b[2J\r\n");
    await time.pass(1_000);
    assertEquals(shown.splice(0), ["Open https://login.example/a\\x1b[2J\n"]);
    runs[0].fail("Too late\nConnection closed\n");
    await failed;
    assertEquals(shown.splice(0), isTerminal ? ["Too late\n"] : []);
    await time.pass(1_000);
    client.openChannel().catch(() => {});
    runs[1].say("Open https://login.example/a\x1b[2J\nWelcome\n");
    await runs[1].print(READY);
    await time.pass(1);
    runs[1].say("after the login\n");
    await time.pass(1_000);
    assertEquals(shown, isTerminal ? ["Welcome\n"] : []);
  }
});

Deno.test("the first login has its own time, in place of that of the request", async () => {
  const { time, runs, client } = makeClient();
  const queued = [];
  const options = { signal: new AbortController().signal, onQueued: (is) => queued.push(is) };
  const request = () => client.request({ type: "members" }, options).next();
  const late = assertRejects(request, UnreachableError, "has not logged in to web-1 within 2m");
  await time.pass(119_000);
  assertEquals([queued, runs[0].isEnded], [[true], false]);
  await time.pass(1_000);
  await late;
  assertEquals(runs[0].isEnded, true);
});

Deno.test("completion lets ssh ask nothing", () => {
  for (const mayAsk of [true, false]) {
    const { runs, client } = makeClient({ mayAsk });
    client.openChannel();
    assertEquals(runs[0].args.includes("BatchMode=yes"), !mayAsk);
  }
});

Deno.test("the hello is sent before the login, and an answer may come with the status line", async () => {
  const { time, runs, client } = makeClient();
  const { signal } = new AbortController();
  const reply = client.request({ type: "members" }, { signal }).next();
  await time.pass(1);
  assertStringIncludes(String.fromCharCode(...runs[0].sent), CLIENT_PROTOCOL_NAME);
  const opened = client.openChannel({ host: "127.0.0.1", port: 80 });
  const answer = encodeFrame(encodeMessage(RELAY_ANSWER, { problem: "nothing listens" }));
  const frame = encodeFrame(Uint8Array.of(2, 0, 0, 0, 1), answer);
  await runs[0].print(Uint8Array.of(0x0a, ...READY, ...frame));
  await assertRejects(() => opened, UnreachableError, "on web-1, nothing listens");
  reply.catch(() => {});
});

Deno.test("a silent shared connection is replaced, and one with a slow member or a prompt is not", async () => {
  for (const sign of ["none", "line", "message"]) {
    const { time, runs, client } = makeClient();
    const opened = client.openChannel();
    runs[0].onReuse();
    if (sign === "line") await runs[0].print(Uint8Array.of(0x0a));
    if (sign === "message") runs[0].say("mux_client_request_session: session request failed\n");
    await time.pass(3_000);
    const expected = sign === "none" ? [[true, true], [false, false]] : [[false, true]];
    assertEquals(runs.map(({ isEnded, mayReuse }) => [isEnded, mayReuse]), expected, sign);
    assertEquals(runs.at(-1).sent, runs[0].sent);
    const answer = encodeFrame(encodeMessage(RELAY_ANSWER, {}));
    await runs.at(-1).print(READY);
    await runs.at(-1).print(encodeFrame(Uint8Array.of(2, 0, 0, 0, 0), answer));
    await opened;
  }
});

Deno.test("a client that is closed during its login starts no other", async () => {
  const { time, runs, client } = makeClient();
  const { signal } = new AbortController();
  const failed = assertRejects(() => client.request({ type: "members" }, { signal }).next());
  await time.pass(1);
  client.close();
  runs[0].end();
  await failed;
  await time.pass(30_000);
  assertEquals(runs.length, 1);
});
