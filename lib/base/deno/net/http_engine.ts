/**
 * Runs `Deno.serve` on a Unix socket that only the daemon's user can reach. `Deno.serve` can neither limit
 * its connections nor close a single one, so it does not listen on the public address. A daemon that may not
 * write files cannot make such a socket, and uses a port on loopback.
 * @module
 */
import { dirname, join } from "@std/path";
import { errorText, HostError, StreamError } from "../../errors.ts";
import { utf8Length } from "../../utf8.ts";
import type { HttpEngine, HttpEngineOptions } from "../../platform/http_engine.ts";
import { isGranted, readVariable } from "../startup/own_process.ts";
import { sendAll } from "./service_socket.ts";

/** The room for a path in the address of a Unix socket, on Linux and the BSDs. */
const SOCKET_PATH_MAX_BYTES = 103;

/**
 * Starts the engine. If its socket is deleted, with the state directory or by a cleaner of temporary files, the
 * next connection makes a new one in `TMPDIR`. Raises `HostError`.
 */
export function startHttpEngine(options: HttpEngineOptions): HttpEngine {
  const path = options.socketPath ?? (readVariable("TMPDIR") || "/tmp");
  if (!isGranted({ name: "write", path })) return listenOnLoopback(options);
  /** The last one is in use. The earlier ones still serve their open connections. */
  const servers = [listen(options)];
  let isClosed = false;
  return {
    async connect() {
      const server = servers.at(-1)!;
      try {
        return await server.connect();
      } catch (error) {
        const isDeleted = error instanceof StreamError &&
          error.cause instanceof Deno.errors.NotFound;
        if (!isDeleted || isClosed) throw error;
        if (server === servers.at(-1)) servers.push(listen({ ...options, socketPath: undefined }));
        return await servers.at(-1)!.connect();
      }
    },
    async close() {
      isClosed = true;
      await Promise.all(servers.map((server) => server.close()));
    },
  };
}

function listen({ socketPath, answer }: HttpEngineOptions): HttpEngine {
  try {
    const fits = socketPath !== undefined && utf8Length(socketPath) <= SOCKET_PATH_MAX_BYTES;
    const path = fits ? socketPath : join(Deno.makeTempDirSync({ prefix: "gossipcheck-" }), "http");
    // A crash leaves the socket behind.
    remove(path);
    const server = Deno.serve({ path, onListen: () => {} }, (request) => answer(request));
    Deno.chmodSync(path, 0o600);
    return {
      connect: () => connect(path, Deno.connect({ transport: "unix", path })),
      async close() {
        await server.shutdown();
        remove(fits ? path : dirname(path));
      },
    };
  } catch (cause) {
    const remedy = "it needs a -state-dir with a short path, or a TMPDIR that it can write";
    throw new HostError(`cannot make the socket of -http: ${errorText(cause)}: ${remedy}`, {
      cause,
    });
  }
}

/** Local users can reach this port past the limits on connections, but not past the authentication. */
function listenOnLoopback({ answer }: HttpEngineOptions): HttpEngine {
  const hostname = "127.0.0.1";
  const server = Deno.serve(
    { hostname, port: 0, onListen: () => {} },
    (request) => answer(request),
  );
  const { port } = server.addr;
  return {
    connect: () => connect(`${hostname}:${port}`, Deno.connect({ hostname, port })),
    close: () => server.shutdown(),
  };
}

function remove(path: string): void {
  try {
    Deno.removeSync(path, { recursive: true });
  } catch {
    // It does not exist, or the next start reports why it cannot be replaced.
  }
}

async function connect(
  socket: string,
  opening: Promise<Deno.Conn>,
): ReturnType<HttpEngine["connect"]> {
  const fail = (cause: unknown): never => {
    throw new StreamError(`cannot use the socket ${socket}: ${errorText(cause)}`, { cause });
  };
  const connection = await opening.catch(fail);
  return {
    read: async (buffer) => await connection.read(buffer).catch(fail) ?? undefined,
    write: (bytes) => sendAll(connection, bytes).catch(fail),
    close: () => connection[Symbol.dispose](),
  };
}
