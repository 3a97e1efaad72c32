/**
 * The least that a daemon on this runtime does for the benchmark's batch: it forwards a packet along a
 * tree, looks for a file, flushes a record before and after it runs a shell, and answers. Each second it
 * pings a member. It has no membership, acks, validation or log.
 *
 * Its argument is the path of its journal. It prints its port, and a batch tells it those of the others.
 * @module
 */

/** A batch, as JSON in one packet. */
export interface MinimalBatch {
  /** Of all daemons on the loopback interface, the root of the tree first. */
  readonly ports: readonly number[];
  readonly fanOut: number;
  readonly action: string;
  /** Each daemon sends a packet to this port when its action has ended. */
  readonly clientPort: number;
}

const [PING, ACK] = [0, 1];
const LOOPBACK = { transport: "udp", hostname: "127.0.0.1" } as const;

async function serve(path: string): Promise<void> {
  const journal = Deno.openSync(path, { create: true, append: true });
  const socket = Deno.listenDatagram({ ...LOOPBACK, port: 0 });
  const own = (socket.addr as Deno.NetAddr).port;
  let ports: readonly number[] = [own];
  const send = (port: number, bytes: Uint8Array) => socket.send(bytes, { ...LOOPBACK, port });
  const record = (bytes: Uint8Array) => {
    journal.writeSync(bytes);
    return journal.syncData();
  };
  const run = async (bytes: Uint8Array) => {
    const batch: MinimalBatch = JSON.parse(new TextDecoder().decode(bytes));
    ports = batch.ports;
    const first = ports.indexOf(own) * batch.fanOut + 1;
    for (const port of ports.slice(first, first + batch.fanOut)) send(port, bytes);
    await Deno.stat(`${path}.absent`).catch(() => {});
    await record(bytes);
    await new Deno.Command("/bin/sh", { args: ["-c", batch.action], stderr: "null" }).output();
    await record(bytes);
    send(batch.clientPort, Uint8Array.of(ACK));
  };
  setInterval(
    () => send(ports[Math.floor(Math.random() * ports.length)]!, Uint8Array.of(PING)),
    1_000,
  );
  Deno.stdout.writeSync(new TextEncoder().encode(`${own}\n`));
  for (const buffer = new Uint8Array(4_096);;) {
    const [bytes, from] = await socket.receive(buffer);
    if (bytes[0] === PING) socket.send(Uint8Array.of(ACK), from);
    else if (bytes[0] !== ACK) run(bytes.slice());
  }
}

if (import.meta.main) await serve(Deno.args[0]!);
