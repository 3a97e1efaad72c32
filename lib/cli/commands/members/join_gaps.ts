/**
 * What `join` says about a new member that cannot do all its work yet.
 * @module
 */
import { GossipcheckError } from "../../../base/errors.ts";
import type { FleetStatus } from "../../../model/views/fleet_model.ts";
import { KEY_LISTS } from "../../../operations/security/key_list.ts";
import { pollUntil } from "../../poll.ts";
import { warn } from "../../safety_checks.ts";
import type { CommandContext } from "../context.ts";
import { apiOf } from "../daemon_replies.ts";

/** How long the member may take to get its keys and secrets from the others. */
const SETTLE_MS = 3_000;
const POLL_MS = 500;
/** The types of the notices about trust and receivers. */
const REPORTED = [
  "list_not_taken",
  "not_accepted",
  "keys_differ",
  "key_skipped",
  "receiver_missing",
];

/**
 * Warns if the member cannot take the list of keys, refuses entries or lacks secrets, each with its remedy. The
 * host has joined by now, so a daemon that does not answer is no error.
 */
export async function warnOfGaps(context: CommandContext, member: string): Promise<void> {
  const api = apiOf(context);
  try {
    const gaps = await pollUntil(context, {
      read: async () => {
        // The daemon fetches all entries from a peer before it answers this.
        await api.entry(KEY_LISTS, member);
        return listGaps(await api.status({ nodes: [member] }));
      },
      isDone: ({ length }) => length === 0,
      timeoutMs: SETTLE_MS,
      intervalMs: POLL_MS,
    });
    for (const gap of gaps) warn(context, gap);
  } catch (error) {
    if (!(error instanceof GossipcheckError)) throw error;
    warn(
      context,
      `${error.message}; run "gcheck status" to see whether this member lacks anything`,
    );
  }
}

function listGaps({ notices = [], secretGaps = [] }: FleetStatus): string[] {
  const reported = notices.filter(({ type }) => REPORTED.includes(type));
  return [...reported.map(({ problem, remedy }) => `${problem}; ${remedy}`), ...secretGaps];
}
