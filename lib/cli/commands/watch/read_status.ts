/**
 * Reads the status of a cluster in as much detail as the output needs.
 * @module
 */
import { UnreachableError } from "../../../base/errors.ts";
import { statusOfName } from "../../../fleet/selection.ts";
import type { FleetStatus, MemberStatus } from "../../../status/fleet_model.ts";
import type { CommandContext } from "../context.ts";
import { apiOf } from "../daemon_replies.ts";

/** If `-nodes` selects at most this many members, they are asked for all their checks. */
const DETAILS_MAX_MEMBERS = 10;

/** The status that the flags and the argument select. Raises `UsageError` for an unknown name. */
export async function readStatus(context: CommandContext): Promise<FleetStatus> {
  const { argument: name, target } = context.settings;
  const whole = await withDetails(context, await apiOf(context).status(target));
  return name === undefined ? whole : statusOfName(whole, name);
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
