/**
 * The commands `forget` and `tags`; part of the table in `command_table.ts`.
 * @module
 */
import type { CommandDefinition } from "../config/help.ts";

/** The commands that change members. */
export const MEMBER_COMMANDS: Readonly<Record<"forget" | "tags", CommandDefinition>> = {
  forget: {
    summary: "remove members that are failed or have left, on all nodes",
    details: "Each NAME is written as for -nodes; a pattern selects only members that are failed " +
      "or have left. They no longer count in list-members, in new batches or in the status, and " +
      "their alerts end. Nodes that are down or join later follow. A member that returns is a " +
      "member again. Exit status: 0 all members have the change, 1 a member refuses it, 2 bad " +
      "usage, or the member is alive or unknown, 3 a member is unreached or too old, 4 no daemon.",
    argument: "NAME…",
    takesWords: true,
  },
  tags: {
    summary: "change the tags of the daemon's node, or of the members of -nodes",
    details:
      "set takes KEY=VALUE, unset takes KEY. A change survives restarts and reloads, until " +
      "the node's configuration changes the same tag. Nodes that restrict actions (-no-actions) " +
      "refuse it. Exit status as for check.",
    argument: "set|unset TAG…",
    takesWords: true,
  },
};
