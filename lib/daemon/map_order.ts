/**
 * The order in which a node fetches the replicated maps from a peer.
 * @module
 */

/** The names of the maps. A node that catches up finishes each map before it fetches the next. */
export const MAP_ORDER: readonly string[] = [
  // A node with trusted keys needs the countersignatures before the entries that they list.
  "countersignatures",
  // A removed key's entries are countersigned by now, and an added key's entries come later.
  "key_lists",
  // Silences and drains come before the checks whose repairs they block.
  "silences",
  "silences2",
  "acks.open",
  "drains",
  "notify_logs",
  "notify_ledgers",
  "notify_senders",
  "notify_matches",
  "tokens",
  // Secrets come before the checks that use them, so that those checks wait for the value.
  "secrets",
  "receivers",
  // Run requests come before schedules, so that a new member ignores an old request.
  "schedule_runs",
  // A member's return comes before `forgotten`, which would make the node remove that member.
  "returned",
  // The voters come before the definition. Otherwise a node without state would vote in generation 0.
  "schedule_arbiters",
  // Halts, rolled-back changes and pauses come before the checks that they stop.
  "schedule_halts",
  "schedule_undone",
  "schedule_ranked_controls",
  "schedule_controls",
  // An abort comes before the stage that it withdraws, and a deployment before the versions that it orders.
  "deployments",
  "deployment_notes",
  "schedules",
  // These come last. A node then has every schedule before it is asked to run one, and has all other entries
  // of a peer before it stops waiting for a forgotten member.
  "renamed",
  "forgotten",
];
