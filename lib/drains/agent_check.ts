/**
 * Answers HAProxy's `agent-check` with one word for each TCP connection.
 *
 * The answer says only whether the member is drained. HAProxy checks the service itself, and keeps the last
 * answer while the agent is down. So a stopped daemon or a paused schedule does not take a server out of the
 * pool.
 * @module
 */
import { StreamError } from "../base/errors.ts";
import { encodeUtf8 } from "../base/utf8.ts";
import type { ByteStream, StreamListener } from "../runtime/runtime.ts";

/** Answers until the listener is closed. It reads nothing, so no peer can keep a connection open. */
export async function serveAgentCheck(
  listener: StreamListener,
  isDrained: () => boolean,
): Promise<void> {
  for (let stream; (stream = await listener.accept()) !== undefined;) {
    void answer(stream, isDrained() ? "drain\n" : "ready\n");
  }
}

async function answer(stream: ByteStream, line: string): Promise<void> {
  try {
    await stream.write(encodeUtf8(line));
  } catch (error) {
    // HAProxy asks again.
    if (!(error instanceof StreamError)) throw error;
  } finally {
    stream.close();
  }
}
