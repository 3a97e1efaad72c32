/**
 * A name server on loopback.
 * @module
 */
import { Buffer } from "node:buffer";
import {
  type Answer,
  AUTHORITATIVE_ANSWER,
  decode,
  encode,
  TRUNCATED_RESPONSE,
} from "../../../lib/base/npm/dns_packet.ts";
import { type LoopbackServer, serveConnections } from "./service_servers.ts";

/** A record; the form of `data` depends on its type, as in `dns-packet`. */
export interface TestRecord {
  readonly type: string;
  readonly data: unknown;
}

/** The records of a name, or the response code; a name that is missing is never answered. */
export type Zone = Readonly<Record<string, readonly TestRecord[] | number>>;

const UDP_MAX_BYTES = 512;

/** Answers from a zone by UDP and TCP, and says that an answer is too long for UDP. */
export function serveNames(zone: Zone): LoopbackServer {
  const answerTo = (request: Uint8Array, maxBytes: number): Uint8Array | undefined => {
    const { id, questions = [] } = decode(Buffer.from(request));
    const name = questions[0]?.name ?? "";
    const found = zone[name];
    if (found === undefined) return undefined;
    const records = typeof found === "number" ? [] : found;
    const answers = records.map((record) => ({ ttl: 60, ...record, name }) as Answer);
    const flags = AUTHORITATIVE_ANSWER | (typeof found === "number" ? found : 0);
    const packet = { id: id ?? 0, type: "response", flags, questions, answers } as const;
    const bytes = encode(packet);
    if (bytes.length <= maxBytes) return bytes;
    return encode({ ...packet, flags: TRUNCATED_RESPONSE, answers: [] });
  };
  const streams = serveConnections(async (connection) => {
    const buffer = new Uint8Array(UDP_MAX_BYTES);
    const count = await connection.read(buffer) ?? 0;
    const answer = answerTo(buffer.subarray(2, count), Infinity);
    if (answer === undefined) return;
    // In two parts, as a stream may deliver it.
    await connection.write(Uint8Array.of(answer.length >> 8, answer.length & 0xff));
    await connection.write(answer);
  });
  const { port } = streams;
  const socket = Deno.listenDatagram({ transport: "udp", hostname: "127.0.0.1", port });
  const answering = (async () => {
    for await (const [request, from] of socket) {
      const answer = answerTo(request, UDP_MAX_BYTES);
      if (answer !== undefined) await socket.send(answer, from);
    }
  })();
  return {
    port,
    async [Symbol.asyncDispose]() {
      socket.close();
      await answering;
      await streams[Symbol.asyncDispose]();
    },
  };
}
