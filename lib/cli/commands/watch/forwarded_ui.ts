/**
 * `ui` with `-server ssh://`: forwards a port on loopback to the member's web UI.
 * @module
 */
import { AddressError, UnreachableError } from "../../../base/errors.ts";
import { untilAborted } from "../../../base/platform/on_abort.ts";
import type { Address, ByteStream, StreamListener } from "../../../base/platform/runtime.ts";
import { printable } from "../../../base/printable.ts";
import { joinStreams } from "../../ssh/relay_protocol.ts";
import type { CommandContext, PortForwarding } from "../context.ts";

const LOOPBACK = "127.0.0.1";

/** Listens on the same port as the member, so that a bookmark keeps working, or else on any. */
export function listenOnLoopback({ listen }: PortForwarding, port: number): StreamListener {
  try {
    return listen({ host: LOOPBACK, port });
  } catch (error) {
    if (!(error instanceof AddressError)) throw error;
    return listen({ host: LOOPBACK, port: 0 });
  }
}

/**
 * Forwards each connection to `address` until Control-C. A lost `ssh` is started again for the next one.
 * Rejects with `UnreachableError` if that login is refused.
 */
export async function forwardConnections(
  { interrupted, printError }: CommandContext,
  { listener, connect }: { readonly listener: StreamListener } & Pick<PortForwarding, "connect">,
  address: Address,
): Promise<void> {
  let lastProblem: string | undefined;
  const refused = Promise.withResolvers<never>();
  const forward = async (browser: ByteStream) => {
    try {
      const member = await connect(address);
      lastProblem = undefined;
      await joinStreams(browser, member);
    } catch (error) {
      browser.close();
      if (!(error instanceof UnreachableError)) throw error;
      if (error.reason === "unauthorised") return refused.reject(error);
      if (error.message !== lastProblem) printError(`gcheck: ${printable(error.message)}\n`);
      lastProblem = error.message;
    }
  };
  const acceptAll = async () => {
    for (let next = await listener.accept(); next; next = await listener.accept()) {
      void forward(next);
    }
  };
  await untilAborted(Promise.race([acceptAll(), refused.promise]), interrupted)
    .finally(() => listener.close());
}
