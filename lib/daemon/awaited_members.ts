/**
 * Remembers the ephemeral members from before a restart. The membership does not restore them, because they
 * may have left in the meantime and must not raise an alert. Templates that list members still include them,
 * for as long as they would include a failed member.
 * @module
 */
import type { ListedMember } from "../checks/templates/render.ts";
import { EPHEMERAL_KEPT_MS } from "../gossip/swim/failed_members.ts";
import { decodeMeta } from "../gossip/swim/meta.ts";
import type { FormerMember } from "../gossip/swim/types.ts";
import type { Clock } from "../base/platform/runtime.ts";

/** The ephemeral members that this node has not heard of since its start. */
export class AwaitedMembers {
  readonly #clock: Pick<Clock, "nowMs">;
  readonly #members = new Map<string, { member: ListedMember; untilMs: number }>();

  constructor(former: readonly FormerMember[], clock: Pick<Clock, "nowMs">) {
    this.#clock = clock;
    for (const { name, address, meta, goneMs, left } of former) {
      if (left || goneMs >= EPHEMERAL_KEPT_MS.dead) continue;
      const { tags, presence } = decodeMeta(meta);
      if (!presence?.ephemeral) continue;
      const member = { name, address: address.host, tags, facts: presence.facts };
      this.#members.set(name, { member, untilMs: clock.nowMs() + EPHEMERAL_KEPT_MS.dead - goneMs });
    }
  }

  /**
   * Call this when the membership has news of a member. From then on, only the membership decides about it.
   */
  notice(name: string): void {
    this.#members.delete(name);
  }

  /** The members that are still awaited. */
  list(): ListedMember[] {
    const nowMs = this.#clock.nowMs();
    return [...this.#members.values()].flatMap(({ member, untilMs }) =>
      nowMs < untilMs ? member : []
    );
  }
}
