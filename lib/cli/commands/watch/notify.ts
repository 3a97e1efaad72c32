/**
 * The command `notify test`: the daemon sends a test to its receivers.
 * @module
 */
import { EXIT_CODE, UsageError } from "../../../base/errors.ts";
import { NAME_MAX_BYTES } from "../../../base/limits.ts";
import { printable } from "../../../base/printable.ts";
import { truncateUtf8 } from "../../../base/utf8.ts";
import { RECEIVER_TEST_MAX_MS } from "../../../model/views/receiver_model.ts";
import { printOutput } from "../../output.ts";
import { warn } from "../../safety_checks.ts";
import type { ContextOf } from "../context.ts";
import { apiOf } from "../daemon_replies.ts";
import { deriveContext } from "../derived_context.ts";

const SLOW_RECEIVER = "a receiver may be slow; leave out -timeout to get the result of each";

/** Tests the receivers. Returns the exit code. */
export async function notify(context: ContextOf<"notify">): Promise<number> {
  const { secondArgument = "" } = context.settings;
  const name = truncateUtf8(secondArgument, NAME_MAX_BYTES).text;
  const timeoutCause = context.settings.waitsForMissing ? SLOW_RECEIVER : undefined;
  const reply = await apiOf(withTestTimeout(context), timeoutCause)
    .ask({ type: "notify_test", ...(name && { name }) });
  const { tests, warnings = [] } = reply;
  if (tests.length === 0) {
    const which = name ? `receiver ${JSON.stringify(name)}` : "receivers";
    throw new UsageError(
      `the daemon has no ${which}: set notify in its configuration, and then reload it`,
    );
  }
  const line = ({ name, kind, error }: typeof tests[number]) =>
    printable(`${name} (${kind}): ${error === undefined ? "sent" : `failed: ${error}`}`) + "\n";
  printOutput(context, {
    text: () => tests.map(line).join(""),
    document: { receivers: tests },
    lines: tests,
  });
  for (const warning of warnings) warn(context, warning);
  return tests.some(({ error }) => error !== undefined) ? EXIT_CODE.failed : EXIT_CODE.ok;
}

/** The daemon replies when its slowest receiver has answered. An explicit `-timeout` still applies. */
function withTestTimeout(context: ContextOf<"notify">): ContextOf<"notify"> {
  const { settings } = context;
  if (settings.waitsForMissing) return context;
  const timeoutMs = settings.timeoutMs + RECEIVER_TEST_MAX_MS;
  return deriveContext(context, { settings: { ...settings, timeoutMs } });
}
