/**
 * Failed and left members: how they enter the table without ever being alive, and when they leave it.
 * @module
 */
import type { PushPullNode } from "../wire/messages.ts";
import type { LocalNode } from "./local_node.ts";
import { isActive, type TrackedMember } from "./members.ts";
import { decodeMeta } from "./meta.ts";
import type { FormerMember } from "./types.ts";

/**
 * How long an ephemeral member is kept. After it has left, only until old gossip of it has ended; after
 * a failure, long enough for an alert.
 */
export const EPHEMERAL_KEPT_MS: Readonly<Record<"left" | "dead", number>> = {
  left: 30_000,
  dead: 10 * 60_000,
};
/** By the metadata of members. */
const IS_EPHEMERAL = new WeakMap<Uint8Array, boolean>();

/**
 * Adds members from before a restart, or failed ones that another node lists, as failed or left and
 * with incarnation 0: every message about one is newer. Serf does not list such members, but a
 * verdict without them would be false. Leaves out those that the reaper would remove, and
 * ephemeral ones, which may have left and been removed while this node was down.
 */
export function addFormerMembers(node: LocalNode, former: readonly FormerMember[]): void {
  const { table, settings, self: { member: { versions } } } = node;
  const nowMs = node.nowMs();
  // The oldest first, as the reaper needs them.
  for (const { goneMs, left, ...member } of former.toSorted((a, b) => b.goneMs - a.goneMs)) {
    if (table.size >= settings.membersMax) return;
    const keptMs = left ? settings.leftKeptMs : settings.failedKeptMs;
    if (table.get(member.name) !== undefined || goneMs > keptMs || isEphemeral(member)) continue;
    // Each may have restarted at another address meanwhile.
    const stateSinceMs = nowMs - Math.max(goneMs, settings.deadNodeReclaimMs + 1);
    table.add({ ...member, state: left ? "left" : "dead", incarnation: 0, versions, stateSinceMs });
  }
}

/**
 * Takes the tags of a member that is down from a node that has known a later incarnation of it. The
 * member may have changed them while this node was down or cut off, and cannot say so itself.
 */
export function refreshFormerMember(node: LocalNode, remote: PushPullNode): void {
  const record = node.table.get(remote.name);
  if (record === undefined || isActive(record.member.state)) return;
  if (remote.incarnation <= (record.metaIncarnation ?? record.member.incarnation)) return;
  const listTags = (meta: Uint8Array) => JSON.stringify([...decodeMeta(meta).tags].sort());
  if (listTags(record.member.meta) === listTags(remote.meta)) return;
  // Not set for equal tags, since the other node may have missed the change too.
  record.metaIncarnation = remote.incarnation;
  node.table.update(record, { ...record.member, meta: remote.meta.slice() });
  node.emit({ type: "member_updated", member: record.member });
}

/**
 * Removes members that failed or left long ago (Serf's `handleReap`), and evicts the oldest if there are
 * too many, so that short-lived names do not grow the table (hashicorp/consul issue 11970).
 */
export class Reaper {
  readonly #node: LocalNode;
  readonly #remove: (record: TrackedMember) => void;

  constructor(options: { readonly node: LocalNode; remove(record: TrackedMember): void }) {
    this.#node = options.node;
    this.#remove = options.remove;
  }

  /** Removes members that failed or left longer ago than `failedKeptMs` and `leftKeptMs`, and ephemeral ones sooner. */
  reapByTime(): void {
    const { table, settings } = this.#node;
    const now = this.#node.nowMs();
    for (const state of ["dead", "left"] as const) {
      const keptMs = state === "dead" ? settings.failedKeptMs : settings.leftKeptMs;
      let record = table.oldest(state);
      while (record !== undefined && now - record.member.stateSinceMs > keptMs) {
        this.#remove(record);
        record = table.oldest(state);
      }
    }
    if (table.deadOrLeftCount === 0) return;
    for (const member of table.members()) {
      const { name, state, stateSinceMs } = member;
      if ((state !== "dead" && state !== "left") || !isEphemeral(member)) continue;
      if (now - stateSinceMs > EPHEMERAL_KEPT_MS[state]) this.#node.remove(table.get(name)!);
    }
  }

  /** Evicts the oldest above `deadOrLeftMax`: first members that left, since failed ones may return. */
  reapByCount(): void {
    const { table, settings } = this.#node;
    while (table.deadOrLeftCount > settings.deadOrLeftMax) {
      const record = table.oldest("left") ?? table.oldest("dead");
      if (record === undefined) return;
      this.#remove(record);
    }
  }
}

function isEphemeral({ meta }: { readonly meta: Uint8Array }): boolean {
  const isSo = IS_EPHEMERAL.get(meta) ?? decodeMeta(meta).presence?.ephemeral === true;
  IS_EPHEMERAL.set(meta, isSo);
  return isSo;
}
