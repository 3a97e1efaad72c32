/**
 * The test notifications of `notify test` and `notify set`.
 * @module
 */
import { printable } from "../../../base/printable.ts";
import type { ReplyOf, Request } from "../../../daemon/api/protocol.ts";
import { RECEIVER_TEST_MAX_MS } from "../../../model/views/receiver_model.ts";
import type { ContextOf } from "../context.ts";
import { apiOf } from "../daemon_replies.ts";
import { deriveContext } from "../derived_context.ts";

const SLOW_RECEIVER = "a receiver may be slow; leave out -timeout to get the result of each";

type Tested = ReplyOf<"notify_tested">;

/** Has the daemon send the tests. Raises as `repliesTo` does. */
export function askForTests(
  context: ContextOf<"notify">,
  which: Omit<Request<"notify_test">, "type">,
): Promise<Tested> {
  const timeoutCause = context.settings.waitsForMissing ? SLOW_RECEIVER : undefined;
  return apiOf(withTestTimeout(context), timeoutCause).ask({ type: "notify_test", ...which });
}

/** The line about one test. */
export function describeTest({ name, kind, error }: Tested["tests"][number]): string {
  const which = kind === "unknown" ? name : `${name} (${kind})`;
  return printable(`${which}: ${error === undefined ? "sent" : `failed: ${error}`}`) + "\n";
}

/** The daemon replies when its slowest receiver has answered. An explicit `-timeout` still applies. */
function withTestTimeout(context: ContextOf<"notify">): ContextOf<"notify"> {
  const { settings } = context;
  if (settings.waitsForMissing) return context;
  const timeoutMs = settings.timeoutMs + RECEIVER_TEST_MAX_MS;
  return deriveContext(context, { settings: { ...settings, timeoutMs } });
}
