import { assertEquals } from "@std/assert";
import { VirtualTime } from "../../../tests/support/fakes/virtual_time.ts";
import { Connections } from "./connections.ts";
import { SEND_STALL_MAX_MS } from "./limits.ts";

/** One end of a connection, whose reads and writes are up to the test. */
class End {
  readonly remote = { host: "192.0.2.1", port: 1 };
  readonly #closing = Promise.withResolvers<undefined>();
  isClosed = false;
  reads = 0;
  /** The result of each read and write; absent if it never ends. */
  onRead?: (buffer: Uint8Array) => Promise<number>;
  onWrite?: () => Promise<void>;

  read(buffer: Uint8Array) {
    this.reads++;
    return Promise.race([this.#closing.promise, this.onRead?.(buffer) ?? this.#closing.promise]);
  }

  async write() {
    await (this.onWrite?.() ?? this.#closing.promise);
    if (this.isClosed) throw new Error("closed");
  }

  close() {
    this.isClosed = true;
    this.#closing.resolve(undefined);
  }
}

function serve(time: VirtualTime, pairs: (readonly [End, End])[], openFilesMax?: number) {
  const [clients, pipes] = [pairs.map(([client]) => client), pairs.map(([, pipe]) => pipe)];
  const connections = new Connections({
    listener: {
      local: clients[0]!.remote,
      accept: () => Promise.resolve(clients.shift()),
      close() {},
    },
    engine: { connect: () => Promise.resolve(pipes.shift()!) },
    clock: time,
    timers: time,
    log: { write() {} },
    openFilesMax,
  });
  void connections.run();
  return connections;
}

Deno.test("a client that stalls or dawdles holds one buffer and is closed; a live one stays", async () => {
  const time = new VirtualTime();
  const after = (ms: number) => () => new Promise<number>((done) => time.after(ms, () => done(1)));
  const [stalled, dawdling, live] = [0, 1, 2].map(() => [new End(), new End()] as const);
  stalled![1].onRead = (buffer) => Promise.resolve(buffer.length);
  for (const end of [dawdling![0], live![1]]) end.onRead = after(30_000);
  for (const end of [dawdling![1], live![0]]) end.onWrite = () => Promise.resolve();
  const connections = serve(time, [stalled!, dawdling!, live!]);
  const closed = () =>
    [stalled!, dawdling!, live!].flat().map(({ isClosed }) => +isClosed).join("");
  await time.pass(SEND_STALL_MAX_MS - 1);
  assertEquals([stalled![1].reads, closed()], [1, "000000"]);
  await time.pass(2 * SEND_STALL_MAX_MS);
  assertEquals(closed(), "111100");
  void connections.close();
  await time.pass(30_000);
  assertEquals([closed(), time.pending], ["111111", 0]);
});

Deno.test("with few open files, a new connection evicts the oldest one", async () => {
  const time = new VirtualTime();
  const pairs = Array.from({ length: 5 }, () => [new End(), new End()] as const);
  serve(time, pairs, 120);
  await time.pass(1_000);
  assertEquals(pairs.flat().map(({ isClosed }) => +isClosed).join(""), "1111110000");
});

Deno.test("endless headers and HTTP/2 end a connection, and many answered requests do not", async () => {
  const time = new VirtualTime();
  const sending = (...parts: string[]) => {
    const [client, pipe] = [new End(), new End()];
    pipe.onWrite = () => Promise.resolve();
    client.onWrite = pipe.onWrite;
    client.onRead = (buffer) =>
      new Promise((done) => {
        const part = parts.shift();
        if (part) time.after(10, () => done(new TextEncoder().encodeInto(part, buffer).written));
      });
    return [client, pipe] as const;
  };
  const long = Array<string>(40).fill("x".repeat(4_096));
  const pairs = [sending(...long), sending("P", "RI * HTTP/2.0"), sending("P", "OST", ...long)];
  pairs[2]![1].onRead = () => new Promise((done) => time.after(100, () => done(1)));
  serve(time, pairs);
  await time.pass(3_000);
  assertEquals(pairs.map(([client]) => [client.reads, client.isClosed]), [
    [16, true],
    [2, true],
    [43, false],
  ]);
});
