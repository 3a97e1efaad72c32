/**
 * The name server of the hosts of a drill.
 * @module
 */
import { Buffer } from "node:buffer";
import { AUTHORITATIVE_ANSWER, decode, encode } from "../../lib/base/npm/dns_packet.ts";

/** Gives every name one IPv4 address, or does not answer. */
export class NameServer {
  #generation = 0;
  /** While it is down: the time of the first unanswered question for each service. */
  unanswered: Map<string, number> | undefined;

  /** Listens on port 53 of the address, which is also the answer. */
  constructor(address: string) {
    void this.#serve(
      Deno.listenDatagram({ transport: "udp", hostname: address, port: 53 }),
      address,
    );
  }

  /** The present host name of a service. */
  of(service: string): string {
    return `${service}.zone-${this.#generation}.test`;
  }

  /** Gives all services new names, which no cache has. The old ones stay valid. */
  rename(): void {
    this.#generation++;
  }

  async #serve(socket: Deno.DatagramConn, data: string): Promise<void> {
    for await (const [request, from] of socket) {
      const { id = 0, questions = [] } = decode(Buffer.from(request));
      if (this.unanswered) {
        const service = questions[0]?.name.split(".")[0] ?? "";
        if (!this.unanswered.has(service)) this.unanswered.set(service, Date.now());
        continue;
      }
      const answers = questions.filter(({ type }) => type === "A")
        .map(({ name }) => ({ type: "A" as const, name, ttl: 1, data }));
      const flags = AUTHORITATIVE_ANSWER;
      await socket.send(encode({ id, type: "response", flags, questions, answers }), from);
    }
  }
}
