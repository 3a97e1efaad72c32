/**
 * Runs `gcheck` as a process, under its permission set, against a client server in the test.
 * @module
 */
import { ClientServer } from "../../../lib/daemon/api/server.ts";
import type { Reply, Request } from "../../../lib/daemon/api/protocol.ts";
import { DenoNetwork } from "../../../lib/base/deno/net/network.ts";
import { DenoRandom, DenoTimers } from "../../../lib/base/deno/runtime.ts";
import { commandOf } from "../programs.ts";
import type { CommandLine } from "../process.ts";

/** `gcheck` with these arguments. */
export function gcheck(...args: string[]): CommandLine {
  return commandOf("gcheck", args);
}

/** A command line as words for a shell. */
export function quoted(line: CommandLine): string {
  return [line.program, ...line.args].map((word) => `'${word}'`).join(" ");
}

/** How a `FakeDaemon` answers. */
export interface FakeDaemonOptions {
  /** The replies to a request. */
  readonly replies: (request: Request) => readonly Reply[];
  /** Whether it keeps the connection open after its replies. */
  readonly stays?: boolean;
  /** The token that a client must know, and the file that it names. */
  readonly token?: { readonly token: Uint8Array; readonly tokenFile: string };
}

/** A client server that records the requests and gives the replies of a test. */
export class FakeDaemon implements AsyncDisposable {
  /** The requests so far. */
  readonly requests: Request[] = [];
  /** Its address, for `-server`. */
  readonly server: string;
  readonly #server: ClientServer;
  readonly #running: Promise<void>;

  /** Listens at a free port of the loopback interface. */
  constructor(options: FakeDaemonOptions) {
    const listener = new DenoNetwork().listenStreams({ host: "127.0.0.1", port: 0 });
    this.server = `127.0.0.1:${listener.local.port}`;
    const requests = this.requests;
    this.#server = new ClientServer({
      listener,
      timers: new DenoTimers(),
      random: new DenoRandom(),
      log: { write() {} },
      drop() {},
      ...options.token,
      service: {
        node: "fake",
        async *handle(request, signal) {
          requests.push(request);
          yield* options.replies(request);
          if (options.stays !== true) return;
          await new Promise<void>((resolve) => signal.addEventListener("abort", () => resolve()));
        },
      },
    });
    this.#running = this.#server.run();
  }

  /** Stops listening. */
  async [Symbol.asyncDispose](): Promise<void> {
    this.#server.close();
    await this.#running;
  }
}
