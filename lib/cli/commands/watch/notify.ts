/**
 * The command `notify`. For `notify test`, the daemon sends a test to its receivers.
 * @module
 */
import { EXIT_CODE, UsageError } from "../../../base/errors.ts";
import { NAME_MAX_BYTES } from "../../../base/limits.ts";
import { truncateUtf8 } from "../../../base/utf8.ts";
import { printOutput } from "../../output.ts";
import { warn } from "../../safety_checks.ts";
import type { ContextOf } from "../context.ts";
import { askForTests, describeTest } from "./receiver_tests.ts";

/** Runs the subcommand. Returns the exit code. */
export async function notify(context: ContextOf<"notify">): Promise<number> {
  const { argument: step, secondArgument = "" } = context.settings;
  if (step !== "test") {
    const { setReceivers, listReceivers, removeReceiver } = await import("./notify_set.ts");
    if (step === "list") return await listReceivers(context);
    return await (step === "set" ? setReceivers : removeReceiver)(context, secondArgument);
  }
  const name = truncateUtf8(secondArgument, NAME_MAX_BYTES).text;
  const { tests, warnings = [] } = await askForTests(context, name ? { name } : {});
  if (tests.length === 0) {
    const which = name ? `receiver ${JSON.stringify(name)}` : "receivers";
    throw new UsageError(`the daemon has no ${which}: add one with "gcheck notify set FILE"`);
  }
  printOutput(context, {
    text: () => tests.map(describeTest).join(""),
    document: { receivers: tests },
    lines: tests,
  });
  for (const warning of warnings) warn(context, warning);
  return tests.some(({ error }) => error !== undefined) ? EXIT_CODE.failed : EXIT_CODE.ok;
}
