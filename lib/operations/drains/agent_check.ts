/**
 * Answers HAProxy's `agent-check` with one word for each TCP connection.
 *
 * The answer says only whether the member is drained. HAProxy checks the service itself, and keeps the last
 * answer while the agent is down. So a stopped daemon or a paused schedule does not take a server out of the
 * pool.
 *
 * The answer `ready` also cancels a maintenance that an operator has set in HAProxy. A load balancer that
 * sends `weight` therefore gets `0%` or `100%` instead. Its request must not be missed, because `100%` does not
 * end a `drain`: the server would stay out of the pool.
 * @module
 */
import { BoundedMap } from "../../base/bounded_map.ts";
import { StreamError } from "../../base/errors.ts";
import { encodeUtf8 } from "../../base/utf8.ts";
import { within } from "../../base/platform/on_abort.ts";
import type { ByteStream, StreamListener, Timers } from "../../base/platform/runtime.ts";

/** How long to wait for a request. It covers the retransmission of a packet. */
const REQUEST_WAIT_MS = 700;
/** The same for an address that is known to send none. HAProxy waits only for `agent-inter`. */
const SHORT_WAIT_MS = 50;
/** An address is known to send no request after this many connections in a row without one. */
const SILENT_CONNECTIONS = 3;
/** A wait has several steps: after a stall of the daemon, a timer may fire before a waiting request is read. */
const WAIT_STEPS = 5;
const REQUEST_MAX_BYTES = 256;
/** The most addresses that are remembered. */
const BALANCERS_MAX = 1_000;

/** Answers until the listener is closed. No peer can keep a connection open for a second. */
export async function serveAgentCheck(
  listener: StreamListener,
  isDrained: () => boolean,
  timers: Timers,
): Promise<void> {
  const silentCounts = new BoundedMap<string, number>({ max: BALANCERS_MAX });
  const answer = async (stream: ByteStream): Promise<void> => {
    const { host } = stream.remote;
    const silentCount = silentCounts.get(host) ?? 0;
    const waitMs = silentCount < SILENT_CONNECTIONS ? REQUEST_WAIT_MS : SHORT_WAIT_MS;
    let wantsWeight = false;
    try {
      wantsWeight = await readRequest(stream, waitMs, timers) === "weight";
      const [drained, serving] = wantsWeight ? ["0%", "100%"] : ["drain", "ready"];
      await stream.write(encodeUtf8(`${isDrained() ? drained : serving}\n`));
    } catch (error) {
      // HAProxy asks again.
      if (!(error instanceof StreamError)) throw error;
    } finally {
      // A reset counts too: HAProxy gives up first if `agent-inter` is shorter than the wait.
      silentCounts.set(host, wantsWeight ? 0 : silentCount + 1);
      stream.close();
    }
  };
  while (true) {
    const stream = await listener.accept();
    if (stream === undefined) break;
    void answer(stream);
  }
}

/** Reads the text of `agent-send`; empty if none comes in time. Rejects with `StreamError`. */
async function readRequest(stream: ByteStream, waitMs: number, timers: Timers): Promise<string> {
  const buffer = new Uint8Array(REQUEST_MAX_BYTES);
  const length = stream.read(buffer);
  for (let step = 0; step < WAIT_STEPS; step++) {
    const hasCome = await within(length, waitMs / WAIT_STEPS, timers);
    if (hasCome) return new TextDecoder().decode(buffer.subarray(0, await length ?? 0)).trim();
  }
  return "";
}
