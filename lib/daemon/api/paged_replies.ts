/**
 * The daemon's answers that come in pages, so that no reply is too long: members, status, history
 * and files.
 * @module
 */
import type { Members, MembershipPeers } from "../network/membership_peers.ts";
import type { FleetStatus, History, MemberStatus } from "../../model/views/fleet_model.ts";
import type { MemberInfo } from "../../model/views/read_model.ts";
import type { ReplyOf } from "./protocol.ts";
import type { GatheredFiles } from "../../monitoring/collectors/replaced_files.ts";
import { CHUNK_BYTES } from "../../model/artifact.ts";
import { memberStateName } from "../../model/progress.ts";

/** Members in one reply to `members`: with the longest names and tags it takes about a megabyte. */
const MEMBERS_PER_REPLY = 1_000;
/** Members of the status, or events, in one reply; the largest of them fit in a frame. */
const ITEMS_PER_REPLY = 200;
/** Once a reply has more checks than this, no further member is added. */
const CHECKS_PER_REPLY = 1_000;
/** Replaced files in one reply; the largest of them fit in a frame. */
const FILES_PER_REPLY = 8;

/** The member table in pages. */
export function memberPages(
  members: Members,
  peers: MembershipPeers,
  expired: readonly string[] = [],
): ReplyOf<"members">[] {
  return pages(listMembers(members, peers), MEMBERS_PER_REPLY)
    .map((members, page) => ({
      type: "members",
      members,
      ...(expired.length > 0 && page === 0 && { expired }),
    }));
}

/** The members of a status in at least one page. */
export function statusPages(
  status: FleetStatus,
): ReplyOf<"status">[] {
  const { members, collectors, unjoinedPeers, passing } = status;
  const { secretGaps = [], expired = [], notices = [] } = status;
  const all: MemberStatus[][] = [[]];
  let checks = 0;
  for (const member of members) {
    if (all.at(-1)!.length === ITEMS_PER_REPLY || checks > CHECKS_PER_REPLY) {
      all.push([]);
      checks = 0;
    }
    all.at(-1)!.push(member);
    for (const run of member.runs) checks += run.checks.length;
  }
  return all.map((members, page) => ({
    type: "status",
    members,
    collectors,
    unjoinedPeers,
    ...(passing && page === 0 && { passing }),
    ...(secretGaps.length > 0 && page === 0 && { secretGaps }),
    ...(notices.length > 0 && page === 0 && { notices }),
    ...(expired.length > 0 && page === 0 && { expired }),
  }));
}

/** A history in at least one page. */
export function historyPages({ events, more, ...missing }: History): ReplyOf<"history">[] {
  return pages(events, ITEMS_PER_REPLY).map((events, page) => (
    { type: "history", events, unanswered: [], ...page === 0 && missing, more }
  ));
}

/** Replaced files in at least one page. */
export function replacedFilePages({ files, ...rest }: GatheredFiles): ReplyOf<"replaced_files">[] {
  return pages(files, FILES_PER_REPLY).map((files, page) => (
    { type: "replaced_files", files, ...rest, tooOld: [], ...page > 0 && { unanswered: [] } }
  ));
}

/** The encoded file list of an artifact, split into parts. */
export function listPages(list: Uint8Array): ReplyOf<"list_part">[] {
  return Array.from({ length: Math.ceil(list.length / CHUNK_BYTES) }, (_, part) => (
    { type: "list_part", data: list.subarray(part * CHUNK_BYTES, (part + 1) * CHUNK_BYTES) }
  ));
}

/** At least one page, which may be empty. */
function pages<T>(items: readonly T[], size: number): T[][] {
  const length = Math.max(1, Math.ceil(items.length / size));
  return Array.from({ length }, (_, page) => items.slice(page * size, (page + 1) * size));
}

function listMembers(members: Members, peers: MembershipPeers): MemberInfo[] {
  const self = members.self().name;
  const isUnreachable = members.ownReachability === "unreachable";
  return Array.from(members.members(), (member): MemberInfo => {
    const meta = peers.meta(member);
    const { runsGossipcheck, tags, facts, version, unsupported, ephemeral } = meta;
    // If this node is unreachable, no UDP ack gets back to it, so a missing ack says nothing about the
    // member.
    const degraded = isUnreachable ? undefined : member.degraded;
    const unreachable = member.name === self ? isUnreachable : meta.unreachable;
    return {
      name: member.name,
      address: member.address,
      state: memberStateName(member.state),
      tags: Object.fromEntries(tags),
      facts: facts && Object.fromEntries(facts),
      version,
      runsGossipcheck,
      ephemeral: ephemeral || undefined,
      isLongDown: peers.peer(member.name)?.isLongDown || undefined,
      requiresSignatures: meta.requiresSignatures,
      unsupported,
      self: member.name === self,
      degraded: degraded === "indirect" ? undefined : degraded,
      indirect: degraded === "indirect" || undefined,
      unreachable: (unreachable && member.state !== "left") || undefined,
      conflict: members.conflict?.(member.name),
    };
  });
}
