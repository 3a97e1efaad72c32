/**
 * Finds the notices of this member, and gathers those of the cluster for `status` and the lists.
 *
 * A member with a notice sets a mark in its metadata, and only such members are asked. So the status of a
 * cluster that is set up correctly costs no message, and notices need neither a schedule nor a collector.
 * @module
 */
import { isTooOld } from "../base/features.ts";
import { list, record } from "../base/msgpack_codec.ts";
import { TimerSet } from "../base/platform/timer_set.ts";
import type { Peer } from "../gossip/batches/types.ts";
import type { Entry } from "../gossip/replication/entry.ts";
import type { DistrustedEntry, ReplicatedMap } from "../gossip/replication/replicated_map.ts";
import type { Method } from "../gossip/transport/peer_calls.ts";
import { matchesTarget, type Target } from "../model/target.ts";
import { sortNames } from "../model/views/name_list.ts";
import type { NoticeRecord } from "../model/views/view/notices.ts";
import { DEFINITIONS } from "../operations/schedules/definition.ts";
import type { KeyListFollower } from "../operations/security/key_list_follower.ts";
import { abbreviateKeys, listSigners, TRUSTED_KEYS } from "../operations/security/key_survey.ts";
import { decodeStoredToken, TOKENS } from "../operations/security/tokens/token_entry.ts";
import { NOTICE } from "./api/message_parts.ts";
import { ACTIVE_COLLECTIONS, describeEntry } from "./api/operator_entries.ts";
import type { Core } from "./core.ts";

/** Maximum notices of a member, and of a reply. */
const NOTICES_MAX = 200;
/** Maximum members that one request asks. */
const ASKED_MAX = 32;
/** How long a status waits for a member's notices. */
const ANSWER_MS = 1_000;
/** Entries that arrive within this time are reviewed together. */
const REVIEW_MS = 200;

/** Reads the notices of a member. They list no members. */
export const OWN_NOTICES: Method<Record<never, never>, readonly NoticeRecord[]> = {
  name: "member.notices",
  request: record({}),
  response: list(NOTICE, NOTICES_MAX + 1),
};

/** The notices of one daemon. Create it after the stores have opened their maps. */
export class Notices {
  readonly #core: Core;
  readonly #maps: readonly ReplicatedMap[];
  readonly #keyLists: KeyListFollower;
  readonly #timers: TimerSet;
  #pendingSettings: readonly string[] = [];
  #isReviewDue = false;

  constructor(core: Core, keyLists: KeyListFollower) {
    const { calls, replication, timers } = core.common;
    this.#core = core;
    this.#keyLists = keyLists;
    keyLists.onReview(() => this.#reviewSoon());
    this.#timers = new TimerSet(timers);
    this.#maps = ACTIVE_COLLECTIONS.map((name) => replication.find(name)!);
    calls.serve(OWN_NOTICES, () => this.review());
    for (const map of this.#maps) {
      map.onChange(() => this.#reviewSoon());
      map.onDistrust(() => this.#reviewSoon());
    }
    this.#reviewSoon();
  }

  /** Takes the names of the settings that the last reload could not apply. */
  notePending(settings: readonly string[]): void {
    this.#pendingSettings = settings;
    this.review();
  }

  /** Returns the notices of this member, and publishes whether it has any and requires signatures. */
  review(): NoticeRecord[] {
    const { node, resources: { trust } } = this.#core;
    const { requiresSignatures } = trust;
    const unaccepted = requiresSignatures ? this.#maps.flatMap((it) => this.#listRefused(it)) : [];
    const notices = limitNotices([
      ...describePending(this.#pendingSettings),
      ...this.#keyLists.listNotices(),
      ...trust.skippedKeys.map(describeSkipped),
      ...unaccepted,
    ]);
    if (!this.#timers.closed) {
      const keysDigest = abbreviateKeys(trust.trustedSigners);
      node.updateSetup({ requiresSignatures, keysDigest, hasNotices: notices.length > 0 });
    }
    return notices;
  }

  /** The notices of the members of a target. Never rejects. */
  async gather(target: Target = {}): Promise<NoticeRecord[]> {
    const { node: { peers }, common: { calls, members } } = this.#core;
    const { requiresSignatures } = this.#core.resources.trust;
    const self = { ...peers.self, ...members.asTarget(), requiresSignatures };
    const others = peers.peers().filter((peer) => peer.runsGossipcheck && peer.state !== "left");
    const isSelected = (peer: Peer) => matchesTarget(target, peer);
    const alive = others.filter((peer) => peer.state === "alive" && isSelected(peer));
    const marked = alive.filter(({ hasNotices }) => hasNotices);
    const asked = [...marked, ...alive.filter(lacksRoomForMark)].slice(0, ASKED_MAX);
    const answers = new Map<string, readonly NoticeRecord[]>();
    if (isSelected(self)) answers.set(self.name, this.review());
    const differing = this.#findDifferingKeys(others);
    await Promise.all(asked.map(async ({ name }) => {
      const answer = await calls.call(name, OWN_NOTICES, {}, ANSWER_MS);
      if (answer.ok) answers.set(name, answer.response);
    }));
    const unread = marked.filter(({ name }) => !answers.has(name));
    const all = [self, ...others];
    const isRequired = all.some((peer) => peer.requiresSignatures);
    return [
      ...isRequired ? describeClaims(all.filter(isSelected)) : [],
      ...withMembers(all.filter(isSelected).filter(await differing), KEYS_DIFFER),
      ...limitNotices(mergeNotices(answers)),
      ...withMembers(unread, OMITTED),
      ...this.#listOpenTokens(),
    ];
  }

  /** Stops the reviews. */
  close(): void {
    this.#timers.close();
  }

  /**
   * Resolves with the test for the members whose trusted keys are not the commonest ones. If no keys are the
   * commonest, all members differ. Only the members that publish no digest are asked.
   */
  async #findDifferingKeys(others: readonly Peer[]): Promise<(peer: Peer) => boolean> {
    const { common: { calls }, resources: { name, trust } } = this.#core;
    const digests = new Map(others.map((peer) => [peer.name, peer.keysDigest]))
      .set(name, abbreviateKeys(trust.trustedSigners));
    const asked = others.filter((peer) =>
      peer.state === "alive" && peer.requiresSignatures && peer.keysDigest === undefined
    );
    await Promise.all(
      asked.slice(0, ASKED_MAX).map(async ({ name }) => {
        const answer = await calls.call(name, TRUSTED_KEYS, {}, ANSWER_MS);
        if (answer.ok) {
          digests.set(name, abbreviateKeys(answer.response.keys && listSigners(answer.response)));
        }
      }),
    );
    const [first = [], second = []] = [
      ...Map.groupBy(digests.values().filter(Boolean), (digest) => digest).values(),
    ].sort((a, b) => b.length - a.length);
    const usual = first.length > second.length ? first[0] : undefined;
    return ({ name }) => digests.get(name) !== undefined && digests.get(name) !== usual;
  }

  /** Every member stores the tokens, so these notices are about the cluster, and name no member. */
  #listOpenTokens(): NoticeRecord[] {
    const { clock, replication } = this.#core.common;
    const names = replication.find(TOKENS)!.entries().filter(({ value }) => {
      const { role, paths, expiresAtMs = Infinity } = value ? decodeStoredToken(value) : {};
      return role === "check" && paths === undefined && expiresAtMs > clock.wallMs();
    }).map(({ key }) => key);
    return sortNames(names).slice(0, NOTICES_MAX).map((name) => ({
      type: "token_without_paths",
      members: [],
      kind: "token",
      name,
      problem: `token ${name} has no -paths, so its checks can read any file`,
      remedy: "revoke it, and create it again with -paths; -paths / allows all files",
    }));
  }

  #reviewSoon(): void {
    if (this.#isReviewDue || !this.#core.resources.trust.requiresSignatures) return;
    this.#isReviewDue = true;
    this.#timers.after(REVIEW_MS, () => {
      this.#isReviewDue = false;
      this.review();
    });
  }

  /** An entry matters if it is active, or if it would end one that is. */
  #listRefused(map: ReplicatedMap): NoticeRecord[] {
    const { clock, replication } = this.#core.common;
    const findSchedule = (name: string) => replication.find(DEFINITIONS)!.get(name);
    const setting = { wallMs: clock.wallMs(), findSchedule };
    const isActive = (entry: DistrustedEntry | Entry | undefined) =>
      entry !== undefined && describeEntry(entry, setting).state === "active";
    const offered = map.listDistrusted().filter((it) => isActive(it) || isActive(map.get(it.key)));
    const held = map.entries().filter((entry) => isActive(entry) && !map.trusts(entry));
    const newest = new Map([...held, ...offered].map((entry) => [entry.key, entry]));
    return [...newest.values()].flatMap((entry) => {
      const { kind, title, remedy } = describeEntry(entry, setting);
      if (remedy === undefined) return [];
      const cause = entry.signature.length === 0 ? "it is not signed" : "its signer is not trusted";
      const problem = `${title} is not accepted, because ${cause} (origin ${entry.writer})`;
      return { type: "not_accepted", members: [], kind, name: entry.key, problem, remedy };
    });
  }
}

const OMITTED = {
  type: "omitted",
  problem: "further entries are not accepted, or settings wait for a restart",
  remedy: 'see "gcheck status -nodes NAME", and the log of the daemon',
};

const KEYS_DIFFER = {
  type: "keys_differ",
  problem: "the trusted keys differ from those of other members",
  remedy:
    'unless that is intended, run "gcheck keys trust FILE -sign KEYFILE", which first shows ' +
    "the difference; if your key is not trusted there, replace the member's file as root",
};

function describeSkipped(problem: string): NoticeRecord {
  const remedy = "the line is skipped: replace or remove it, and reload the daemon";
  return { type: "key_skipped", members: [], problem, remedy };
}

function lacksRoomForMark(peer: Peer): boolean {
  return peer.requiresSignatures === undefined && !isTooOld(peer);
}

function describePending(settings: readonly string[]): NoticeRecord[] {
  if (settings.length === 0) return [];
  const problem = `changed settings wait for a restart: ${settings.join(", ")}`;
  return [{ type: "restart_needed", members: [], problem, remedy: "restart the daemon" }];
}

function describeClaims(peers: readonly Peer[]): NoticeRecord[] {
  const claiming = (claim: boolean | undefined) =>
    peers.filter(({ requiresSignatures }) => requiresSignatures === claim);
  return [
    ...withMembers(claiming(false), {
      type: "signatures_optional",
      problem: "signatures are not required, unlike on other members",
      remedy: "set trusted-keys there, and reload the daemon",
    }),
    ...withMembers(claiming(undefined), {
      type: "signatures_unknown",
      problem: "not known to require signatures",
      remedy: "upgrade the daemon, or shorten its tags",
    }),
  ];
}

function withMembers(
  peers: readonly Peer[],
  notice: Omit<NoticeRecord, "members">,
): NoticeRecord[] {
  const members = sortNames(peers.map(({ name }) => name));
  return members.length === 0 ? [] : [{ ...notice, members }];
}

/** Joins the equal notices of several members. */
function mergeNotices(answers: ReadonlyMap<string, readonly NoticeRecord[]>): NoticeRecord[] {
  const all = sortNames([...answers.keys()])
    .flatMap((member) => answers.get(member)!.map((notice) => ({ member, notice })));
  return Array.from(
    Map.groupBy(all, ({ notice }) => notice.problem).values(),
    (same) => ({ ...same[0]!.notice, members: same.map(({ member }) => member) }),
  );
}

function limitNotices(notices: readonly NoticeRecord[]): NoticeRecord[] {
  if (notices.length <= NOTICES_MAX) return [...notices];
  const members = new Set(notices.slice(NOTICES_MAX).flatMap((notice) => notice.members));
  return [...notices.slice(0, NOTICES_MAX), { ...OMITTED, members: sortNames([...members]) }];
}
