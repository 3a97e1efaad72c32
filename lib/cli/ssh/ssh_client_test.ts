import { assertEquals, assertRejects } from "@std/assert";
import { VirtualTime } from "../../../tests/support/fakes/virtual_time.ts";
import { PipeStream } from "../../base/deno/process/pipe_stream.ts";
import { UnreachableError } from "../../base/errors.ts";
import { encodeFrame } from "../../daemon/api/frames.ts";
import { STATUS_MARK } from "./relay_protocol.ts";
import { SshClient } from "./ssh_client.ts";

/** A client whose runs of `ssh` print only what the test says. */
function makeClient(options = {}) {
  const time = new VirtualTime();
  const runs = [];
  const startSsh = (args) => {
    const output = new TransformStream();
    const writer = output.writable.getWriter();
    const run = { args, isEnded: false, print: (bytes) => writer.write(bytes) };
    const stream = new PipeStream(output.readable, new WritableStream(), () => {
      run.isEnded = true;
    });
    runs.push(run);
    return { stream, ending: new Promise(() => {}), onLoggedIn() {} };
  };
  const client = new SshClient({
    ...{ timers: time, timeoutMs: 5_000, loginTimeoutMs: 120_000, mayAsk: true, startSsh },
    destination: { hostname: "web-1" },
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
  await time.pass(30_000);
  await lost;
  client.openChannel();
  assertEquals(runs.map(({ isEnded }) => isEnded), [true, false]);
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
