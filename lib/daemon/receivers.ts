/**
 * The part of a daemon for `gcheck notify set`: gives the notifier the cluster's receivers, and tests them.
 *
 * The receivers are stored like secrets, but in a map, a folder and calls of their own. So no check can name
 * one, no command or `-prune` of secrets reaches one, a limited key may not write one, and a member of 0.14.0
 * never gets one.
 * @module
 */
import { UsageError } from "../base/errors.ts";
import { optional } from "../base/msgpack_codec.ts";
import { TimerSet } from "../base/platform/timer_set.ts";
import { ENTRY_NAME } from "../gossip/replication/entry.ts";
import type { Method } from "../gossip/transport/peer_calls.ts";
import type { Target } from "../model/target.ts";
import {
  findUnusedReceiver,
  groupSecretMembers,
  type SecretInfo,
} from "../model/views/secret_model.ts";
import type { NoticeRecord } from "../model/views/view/notices.ts";
import type { Notifier, NotifySettings, ReceiverTest } from "../monitoring/alerts/notifier.ts";
import { SENDERS_MAX } from "../monitoring/alerts/send/senders.ts";
import {
  HEARTBEAT_NAME,
  listLocalNames,
  parseSharedReceiver,
  type SharedSettings,
  withSharedSettings,
} from "../monitoring/alerts/shared_receivers.ts";
import { RECEIVER_STATES } from "../monitoring/collectors/receiver_states.ts";
import { sortNames } from "../model/views/name_list.ts";
import { RECEIVER_TEST } from "./api/message_parts.ts";
import type { Core } from "./core.ts";
import type { StoredReceivers } from "./secrets.ts";

/**
 * How long a member goes on with a receiver whose new version it lacks. Usually the value follows at once.
 * After that it must not become a sender, or alerts would go to the old address.
 */
const OUTDATED_MS = 10_000;
/** How long a status or a test waits for the members to say what they have. */
const ANSWER_MS = 1_000;
const SURVEY_MS = 3_000;
/** How long a test on another member may take. A call that lasts a minute may be handled again. */
const REMOTE_TEST_MS = 55_000;
/** Maximum members that a status asks for their receivers. */
const ASKED_MAX = 8;

/** Tests a receiver of `notify set`. The response is empty if the member does not use it. */
export const TEST_RECEIVER: Method<string, ReceiverTest | undefined> = {
  name: "receiver.test",
  request: ENTRY_NAME,
  response: optional(RECEIVER_TEST),
};

/** A value in use. */
interface UsedReceiver {
  readonly value: string;
  readonly settings: SharedSettings;
  /** When this member will stop using it, if it is outdated. */
  readonly untilMs?: number | undefined;
}

/** The names of the receivers that are set, without the heartbeat. */
export function listSharedNames({ map }: StoredReceivers): string[] {
  return map.entries().flatMap(({ key, value }) => value && key !== HEARTBEAT_NAME ? key : []);
}

/** The receivers of one daemon: those of its configuration, and those of the cluster. */
export class ClusterReceivers {
  readonly #core: Core;
  readonly #stored: StoredReceivers;
  readonly #notifier: Notifier;
  readonly #timers: TimerSet;
  #own: NotifySettings | undefined;
  #used = new Map<string, UsedReceiver>();

  constructor(core: Core, stored: StoredReceivers, notifier: Notifier) {
    this.#core = core;
    this.#stored = stored;
    this.#notifier = notifier;
    this.#timers = new TimerSet(core.common.timers);
    stored.keeper.onReview(() => this.#review());
    core.common.calls.serve(
      TEST_RECEIVER,
      async (name) => this.#used.has(name) ? (await notifier.test(name))[0] : undefined,
    );
  }

  /** Takes the settings of this member's configuration, and configures the notifier. */
  configure(own: NotifySettings): void {
    this.#own = own;
    this.#stored.localNames = listLocalNames(own);
    this.#review({ isForced: true });
  }

  /**
   * Tests all receivers, or the one with a name. Another member tests those of the cluster that this one lacks.
   * With `isShared`, a receiver of this member's configuration does not count.
   */
  async test(name?: string, isShared = false): Promise<ReceiverTest[]> {
    const { map, survey, localNames } = this.#stored;
    const isHere = (key: string) => this.#used.has(key) || (!isShared && localNames.includes(key));
    const others = map.entries().filter(({ key, value }) =>
      value && key === (name ?? key) && !isHere(key)
    );
    const testOther = async (key: string) =>
      await this.#testElsewhere((await survey.list(key, SURVEY_MS))[0]!);
    const tests = await Promise.all([
      name === undefined || isHere(name) ? this.#notifier.test(name) : [],
      ...others.map(({ key }) => testOther(key)),
    ]);
    return tests.flat();
  }

  /** The notices about receivers that are on no or too few members, and about selected members that lack one. */
  async gatherNotices(target?: Target): Promise<NoticeRecord[]> {
    const [unused, scarce, incomplete] = await Promise.all([
      this.#findUnused(),
      this.#findScarce(),
      this.#stored.survey.findIncomplete(target),
    ]);
    return [...unused, ...scarce, ...incomplete.flatMap(describeMissing)];
  }

  /** Ends its timers. */
  close(): void {
    this.#timers.close();
  }

  #review({ isForced = false } = {}): void {
    if (this.#own === undefined || this.#timers.closed) return;
    const { keeper, localNames } = this.#stored;
    const before = this.#used;
    this.#used = new Map();
    for (const { name, value, isNewest } of keeper.listTargeted()) {
      if (localNames.includes(name)) continue;
      const known = before.get(name);
      const used = isNewest ? this.#parse(name, value, known) : this.#prolong(known);
      if (used !== undefined) this.#used.set(name, used);
    }
    const isSame = before.size === this.#used.size &&
      this.#used.entries().every(([name, { value }]) => before.get(name)?.value === value);
    if (isSame && !isForced) return;
    const shared = sortNames([...this.#used.keys()]).map((name) => this.#used.get(name)!.settings);
    this.#notifier.configure(withSharedSettings(this.#own, shared));
  }

  #parse(name: string, value: string, known?: UsedReceiver): UsedReceiver | undefined {
    if (known?.value === value) return { value, settings: known.settings };
    try {
      return { value, settings: parseSharedReceiver(name, value) };
    } catch (error) {
      // A later release may have stored it.
      if (!(error instanceof UsageError)) throw error;
      const { log } = this.#core.common;
      log.write("error", "receiver_unusable", error.message, { receiver: name });
      return undefined;
    }
  }

  /** Keeps an outdated value in use for `OUTDATED_MS`. */
  #prolong(known: UsedReceiver | undefined): UsedReceiver | undefined {
    const nowMs = this.#core.common.clock.nowMs();
    if (known === undefined || nowMs >= (known.untilMs ?? Infinity)) return undefined;
    const { untilMs = nowMs + OUTDATED_MS } = known;
    this.#timers.after(Math.max(1, untilMs - nowMs), () => this.#review());
    return { ...known, untilMs };
  }

  async #testElsewhere({ name, members }: SecretInfo): Promise<ReceiverTest> {
    const kind = name === HEARTBEAT_NAME ? "heartbeat" : "unknown";
    const holder = members.find(({ state }) => state === "held")?.node;
    if (holder === undefined) return { name, kind, error: "no member that is up uses it" };
    const tested = await this.#core.common.calls.call(holder, TEST_RECEIVER, name, REMOTE_TEST_MS);
    return (tested.ok && tested.response) || { name, kind, error: `no result from ${holder}` };
  }

  /** A new receiver has no sender for some seconds, so the members are asked before there is a notice. */
  async #findUnused(): Promise<NoticeRecord[]> {
    const names = this.#notifier.listWithoutSenders();
    if (names.length === 0) return [];
    const all = await this.#stored.survey.list(undefined, ANSWER_MS);
    return all.filter(({ name }) => names.includes(name))
      .flatMap((receiver) => findUnusedReceiver(receiver) ?? []);
  }

  /**
   * A list of senders is full if three members have the receiver. It takes some seconds to fill, so other
   * members are asked before there is a notice.
   */
  async #findScarce(): Promise<NoticeRecord[]> {
    const { calls, members } = this.#core.common;
    const up = members.scheduling().map(({ name }) => name);
    const listed = this.#notifier.listSenders({ withLost: true });
    for (const { name } of this.#notifier.receivers()) {
      listed.set(name, [...new Set([...listed.get(name) ?? [], members.self])]);
    }
    const isScarce = (holders: readonly string[]) =>
      holders.length < SENDERS_MAX && up.some((member) => !holders.includes(member));
    const doubtful = [...listed.values()].filter(isScarce);
    const asked = up.filter((member) => doubtful.some((holders) => !holders.includes(member)));
    await Promise.all(
      asked.slice(0, ASKED_MAX).map(async (member) => {
        const answer = await calls.call(member, RECEIVER_STATES, {}, ANSWER_MS);
        for (const { name } of answer.ok ? answer.response : []) {
          if (listed.has(name)) listed.set(name, [...new Set([...listed.get(name)!, member])]);
        }
      }),
    );
    return sortNames([...listed.keys()]).filter((name) => isScarce(listed.get(name)!))
      .map((name) => ({
        type: "few_senders",
        members: sortNames(listed.get(name)!),
        name,
        problem:
          `receiver ${name} is on fewer than three members, and gets no alert while they are down`,
        remedy: this.#stored.map.get(name)?.value
          ? 'see "gcheck notify list"'
          : 'give it to more members, for example with "gcheck notify set FILE"',
      }));
  }
}

function describeMissing(receiver: SecretInfo): NoticeRecord[] {
  const { name } = receiver;
  const groups = groupSecretMembers(receiver, {
    isShown: ({ state }) => state === "lacking" || state === "refused",
  });
  return Array.from(groups, ([remedy, members]) => ({
    type: "receiver_missing",
    members,
    name,
    problem: `receiver ${name} is not up to date`,
    remedy,
  }));
}
