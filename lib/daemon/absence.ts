/**
 * What a daemon knew of the members when it went down, for replication and for forgetting.
 * @module
 */
import type { PeerView } from "../gossip/batches/types.ts";
import type { Absence } from "../gossip/replication/catch_up.ts";
import type { KnownMembers } from "./journal/known_members.ts";

/** The members before a start. */
export interface MembersBefore extends Absence {
  /** Whether the node knew a member in any state. */
  wasKnown(name: string): boolean;
}

export interface MembersBeforeOptions {
  /** Must be read immediately, before any member has joined. */
  readonly known: KnownMembers | undefined;
  readonly peers: PeerView;
  /** False for members that answer no calls, and for those of other programs. */
  readonly holdsEntries: (name: string) => boolean;
  /** Whether a member belongs to another cluster. */
  readonly excludes: (name: string) => boolean;
  /** Called when the node's replicated maps have caught up. */
  readonly onCurrent: () => void;
}

/** Reads the members before a start. */
export function membersBefore(options: MembersBeforeOptions): MembersBefore {
  const { known, peers, holdsEntries, excludes, onCurrent } = options;
  const wereKnown = new Set(known?.former().map(({ name }) => name));
  const wereUp = new Set(known?.lastAliveNames());
  return {
    wasKnown: (name) => wereKnown.has(name),
    countAwaited: () =>
      [...wereUp].filter((name) => {
        const peer = peers.peer(name);
        if (peer === undefined || !holdsEntries(name)) return false;
        return peer.state !== "alive" || excludes(name);
      }).length,
    hasOutlived: (name) => wereKnown.has(name) && !wereUp.has(name),
    isNewcomer: (name) => wereUp.size > 0 && !wereKnown.has(name),
    end: () => {
      known?.caughtUp();
      onCurrent();
    },
  };
}
