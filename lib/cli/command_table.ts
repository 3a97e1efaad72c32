/**
 * The code of each command of `gcheck`, which is loaded when the command runs.
 * @module
 */
import { EXIT_STATUS, GossipcheckError } from "../base/errors.ts";
import { inFlag } from "../base/flag_errors.ts";
import { quoteWord } from "../base/quote.ts";
import { mustCompile } from "../model/target.ts";
import { type CommandName, takesFlag } from "./definitions/groups.ts";
import type { CommandContext } from "./commands/context.ts";
import { Interrupted } from "./commands/interrupted.ts";
import type { ChangePlanner } from "./commands/planned_change.ts";

type Run = (context: CommandContext) => Promise<number>;

const silences = () => import("./commands/watch/silence.ts");

/** The commands that first plan their change and then send it (`planned_change.ts`). */
const PLANNERS = {
  check: async (context) => (await import("./commands/check_file.ts")).planCheck(context),
  run: async (context) => (await import("./commands/batches/run.ts")).planRun(context),
  copy: async (context) => (await import("./commands/batches/copy.ts")).planCopy(context),
  fetch: async (context) => (await import("./commands/fetch.ts")).planFetch(context),
  reboot: async (context) => (await import("./commands/batches/reboot.ts")).planReboot(context),
  patch: async (context) => (await import("./commands/batches/patch.ts")).planPatch(context),
  apply: async (context) => (await import("./commands/schedules/apply.ts")).planApply(context),
  plan: async (context) => (await import("./commands/deploy/plan.ts")).planPlan(context),
  deploy: async (context) => (await import("./commands/deploy/deploy.ts")).planDeploy(context),
  rollback: async (context) =>
    (await import("./commands/deploy/rollback.ts")).planRollback(context),
} satisfies Partial<Record<CommandName, ChangePlanner>>;

/** The other commands. `version` and `help COMMAND` are handled by the parser, and never get here. */
const CODE: Readonly<Record<string, Run>> = {
  results: async (context) => (await import("./commands/batches/results.ts")).results(context),
  cancel: async (context) => (await import("./commands/batches/cancel.ts")).cancel(context),
  pause: async (context) => (await import("./commands/batches/pause.ts")).pause(context),
  resume: async (context) => (await import("./commands/batches/results.ts")).resume(context),
  schedule: async (context) => (await import("./commands/schedules/schedule.ts")).schedule(context),
  deployments: async (context) =>
    (await import("./commands/deploy/deployments.ts")).deployments(context),
  status: async (context) => (await import("./commands/watch/status.ts")).status(context),
  history: async (context) => (await import("./commands/watch/status.ts")).history(context),
  silence: async (context) => (await silences()).silence(context),
  maintenance: async (context) => (await silences()).maintenance(context),
  ack: async (context) => (await silences()).mark(context, "ack"),
  accept: async (context) => (await silences()).mark(context, "accept"),
  notify: async (context) => (await import("./commands/watch/notify.ts")).notify(context),
  ui: async (context) => (await import("./commands/watch/ui.ts")).ui(context),
  add: async (context) => (await import("./commands/add.ts")).add(context),
  validate: async (context) => (await import("./commands/validate.ts")).validate(context),
  "local-check": async (context) => (await import("./commands/local_check.ts")).localCheck(context),
  convert: async (context) => (await import("./commands/check_file.ts")).convert(context),
  render: async (context) => (await import("./commands/render.ts")).render(context),
  "list-members": async (context) =>
    (await import("./commands/members/list_members.ts")).listMembers(context),
  facts: async (context) => (await import("./commands/members/list_members.ts")).facts(context),
  tags: async (context) => (await import("./commands/members/tags.ts")).tags(context),
  forget: async (context) => (await import("./commands/members/forget.ts")).forget(context),
  init: async (context) => (await import("./commands/members/setup.ts")).init(context),
  "join-token": async (context) => (await import("./commands/members/setup.ts")).joinToken(context),
  join: async (context) => (await import("./commands/members/setup.ts")).join(context),
  leave: async (context) => (await import("./commands/members/leave.ts")).leave(context),
  secret: async (context) => (await import("./commands/secrets/secret.ts")).secret(context),
  token: async (context) => (await import("./commands/token.ts")).token(context),
  keys: async (context) => (await import("./commands/keys.ts")).keys(context),
  keygen: async (context) => (await import("./commands/keygen.ts")).keygen(context),
  completion: async (context) => (await import("./completion/scripts.ts")).completion(context),
  help: async (context) => (await import("./commands/help.ts")).help(context),
} satisfies Record<Exclude<CommandName, "version" | keyof typeof PLANNERS>, Run>;

/** Runs the command that the settings name. Returns the exit code; raises `GossipcheckError`. */
export async function dispatchCommand(context: CommandContext): Promise<number> {
  const { command, target } = context.settings;
  inFlag("-target", () => mustCompile(target));
  const planner = (PLANNERS as Readonly<Record<string, ChangePlanner>>)[command];
  try {
    if (context.clusters) {
      const { runOnClusters } = await import("./clusters/commands.ts");
      return await runOnClusters(context, planner);
    }
    return await (planner ? (await planner(context)).send() : CODE[command]!(context));
  } catch (error) {
    if (error instanceof GossipcheckError) error.message += adviseOn(error, context);
    if (!(error instanceof Interrupted)) throw error;
    if (error.message !== "") context.printError(`gcheck: ${error.message}\n`);
    return EXIT_STATUS.interrupted;
  }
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
