/**
 * Reads the status of a cluster in as much detail as the output needs.
 * @module
 */
import { statusIn } from "../../../daemon/api/api_client.ts";
import type { Reply } from "../../../daemon/api/protocol.ts";
import { GossipcheckError, UnreachableError, UsageError } from "../../../base/errors.ts";
import { quoteWord } from "../../../base/quote.ts";
import { statusOfName } from "../../../monitoring/collectors/selection.ts";
import { isPattern, matchesNames } from "../../../model/node_patterns.ts";
import type { FleetStatus, MemberStatus } from "../../../model/views/fleet_model.ts";
import type { CommandContext } from "../context.ts";
import { apiOf, follow, makeTimeoutError } from "../daemon_replies.ts";
import { sendAhead } from "../send_ahead.ts";
import { isTargeted } from "../../../model/views/member_selection.ts";

/** If `-nodes` selects at most this many members, they are asked for all their checks. */
const DETAILS_MAX_MEMBERS = 10;

/** The argument of `status` names a member, and no schedule. */
export class MemberNameError extends UsageError {}

/** The status that the flags and the argument select. Raises `UsageError` for an unknown name. */
export async function readStatus(context: CommandContext): Promise<FleetStatus> {
  const { argument: name, output, target, verbose } = context.settings;
  const read = output === "text" && !verbose && target.nodes === undefined
    ? await readBrief(context)
    : await withDetails(withNamedDetails(context), await apiOf(context).status(target));
  const whole = output === "text" ? await withOwnSilences(context, read) : read;
  if (name === undefined) return whole;
  const isKnown = whole.schedules.some((schedule) => schedule.name === name.split("/", 1)[0]);
  const hint = isKnown ? undefined : await suggestNodesFlag(context, name);
  if (hint) throw new MemberNameError(`there is no schedule ${JSON.stringify(name)}: ${hint}`);
  return statusOfName(whole, name);
}

/** The hint for an argument that is the name of a member. None if the members cannot be read. */
export async function suggestNodesFlag(
  context: CommandContext,
  name: string,
): Promise<string | undefined> {
  const members = await apiOf(context).members().catch((error) => {
    if (error instanceof GossipcheckError) return [];
    throw error;
  });
  const isMember = members.some((member) => member.name === name);
  return isMember ? `to select that member, use -nodes ${quoteWord(name)}` : undefined;
}

/** Drops the silences that cover none of the selected members. */
async function withOwnSilences(context: CommandContext, status: FleetStatus): Promise<FleetStatus> {
  const { target } = context.settings;
  if (!status.silences?.length || (!target.nodes && !target.where)) return status;
  // A brief status does not name all its members.
  const selected = status.passing?.members
    ? (await apiOf(context).members()).filter((member) => isTargeted(member, target))
    : status.members;
  const silences = status.silences.filter(({ nodes, matched = nodes }) =>
    matched === undefined || selected.some(({ name }) => matchesNames(matched, name))
  );
  return { ...status, silences };
}

/** Reads a brief status. */
async function readBrief(context: CommandContext): Promise<FleetStatus> {
  const { argument: name, target, timeoutMs } = context.settings;
  const replies: Reply[] = [];
  const request = { type: "status", target, brief: true, name } as const;
  const isWhole = await follow(
    context,
    request,
    (reply) => void replies.push(reply),
    () => timeoutMs,
  );
  if (!isWhole) throw makeTimeoutError(context);
  return statusIn(replies);
}

/** Sends ahead the requests of `withDetails` that follow from the flags alone. */
function withNamedDetails(context: CommandContext): CommandContext {
  const { target: { nodes = [] }, verbose, output } = context.settings;
  const isWanted = (verbose || output !== "text") && nodes.length <= DETAILS_MAX_MEMBERS;
  const names = isWanted && !nodes.some(isPattern) ? nodes : [];
  return sendAhead(context, (api) => names.map((node) => api.ask({ type: "member_status", node })));
}

/** Adds the values of passing checks, and what a summary omits, for a few members of `-nodes`. */
async function withDetails(context: CommandContext, status: FleetStatus): Promise<FleetStatus> {
  const { target: { nodes }, verbose, output } = context.settings;
  if (nodes === undefined || status.members.length > DETAILS_MAX_MEMBERS) return status;
  const members = status.members.map(async (member): Promise<MemberStatus> => {
    const isWanted = verbose || output !== "text" || member.runs.some(({ omitted }) => omitted);
    if (!isWanted) return member;
    return await apiOf(context).withDetails(member, (error) => error instanceof UnreachableError);
  });
  return { ...status, members: await Promise.all(members) };
}
