/**
 * The connection to ssh-agent.
 * @module
 */
import { errorText, StreamError, UsageError } from "../../errors.ts";
import type { ByteStream } from "../../platform/runtime.ts";
import { startTimer } from "../runtime.ts";
import { sendAll } from "./service_socket.ts";

/** Time for a person to confirm the use of a key; the daemon waits 30 seconds for a request. */
const PATIENCE_MS = 25_000;

/**
 * Connects to the socket that the setting `source` names, which needs the permission to write files. Returns the
 * connection, or why there is none: only some keys need it.
 */
export async function connectToAgent(
  path: string,
  source: string,
): Promise<Pick<ByteStream, "read" | "write"> | UsageError> {
  const broken = (cause: unknown): never => {
    throw new StreamError(errorText(cause), { cause });
  };
  try {
    const socket = await Deno.connect({ transport: "unix", path });
    return {
      async read(buffer) {
        const late = Promise.withResolvers<never>();
        const cancel = startTimer(PATIENCE_MS, () => {
          late.reject(new Error(`it has not answered within ${PATIENCE_MS / 1_000} s`));
        });
        const reading = Promise.race([socket.read(buffer), late.promise]);
        return await reading.catch(broken).finally(cancel) ?? undefined;
      },
      write: (bytes) => sendAll(socket, bytes).catch(broken),
    };
  } catch (cause) {
    return new UsageError(`no agent answers at ${path} (${source}): start ssh-agent`, {
      cause,
    });
  }
}
