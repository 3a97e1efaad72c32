/**
 * Loads the code of a command of `gcheck`, and runs it.
 * @module
 */
import { EXIT_CODE, GossipcheckError } from "../base/errors.ts";
import { inFlag } from "../base/flag_errors.ts";
import { quoteWord } from "../base/quote.ts";
import { mustCompile } from "../model/target.ts";
import { type CodeLoaders, COMMAND_CODE } from "./command_code.ts";
import { type CommandName, takesFlag } from "./definitions/groups.ts";
import type { CommandContext, ContextWith } from "./commands/context.ts";
import { deriveContext } from "./commands/derived_context.ts";
import { warn } from "./safety_checks.ts";
import { TERMINATED } from "../base/platform/on_abort.ts";
import { Interrupted } from "./commands/interrupted.ts";

/** The commands in which each effect of `-force` is a call of `waive`. */
const REVIEWING_COMMANDS = ["apply", "check", "deploy", "plan", "rollback", "schedule"];

/** Runs the command that the settings name. Returns the exit code; raises `GossipcheckError`. */
export async function dispatchCommand(context: CommandContext): Promise<number> {
  inFlag("-target", () => mustCompile(context.settings.target));
  try {
    return await runAndReviewForce(context);
  } catch (error) {
    if (error instanceof GossipcheckError) error.message += adviseOn(error, context);
    if (!(error instanceof Interrupted)) throw error;
    if (error.message !== "") context.printError(`gcheck: ${error.message}\n`);
    return context.interrupted.reason === TERMINATED ? EXIT_CODE.terminated : EXIT_CODE.interrupted;
  }
}

/** Runs a command, and then warns if its `-force` has waived nothing. */
async function runAndReviewForce(context: ContextWith<"forces">): Promise<number> {
  const { forces, command } = context.settings;
  if (!forces || !REVIEWING_COMMANDS.includes(command)) return await loadAndRun(context);
  let isNeeded = false;
  const onWaived = () => {
    isNeeded = true;
  };
  const exitCode = await loadAndRun(deriveContext(context, { onWaived }));
  if (!isNeeded && exitCode !== EXIT_CODE.usage) {
    warn(
      context,
      "-force was not needed: leave it out, since it would also accept a later mistake",
    );
  }
  return exitCode;
}

async function loadAndRun(context: CommandContext): Promise<number> {
  // The parser has filled the settings from the flags of this very command.
  const load = COMMAND_CODE[context.settings.command as CommandName] as CodeLoaders<CommandContext>;
  const planner = await load.plan?.();
  if (context.clusters) {
    const { readingOnce } = await import("./clusters/each_cluster.ts");
    const runOnClusters = await load.clusters!();
    return await runOnClusters(readingOnce(context), planner!);
  }
  if (planner) {
    const change = await planner(context);
    return await change.send();
  }
  const run = await load.run!();
  return await run(context);
}

/** A hint to append to an error message, if the command has a flag that would help. */
function adviseOn({ kind }: GossipcheckError, { settings, clusters }: CommandContext): string {
  const { command, target } = settings;
  if (kind === "unsigned" && takesFlag(command, "sign") && !clusters) return ": give -sign KEYFILE";
  const condition = target.nodes?.find((name) => name.includes("="));
  return kind === "unknown_member" && condition && takesFlag(command, "target")
    ? `; for a tag, use -target ${quoteWord(condition)}`
    : "";
}
