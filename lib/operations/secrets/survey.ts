/**
 * Runs on the node that `gcheck` talks to. It finds out which members have which secrets, and sends a new
 * value to the members that lack it.
 *
 * This node keeps the value in memory only during that time. It sends the value only to a member that is in
 * the target by this node's view, and that has answered that it would accept the value.
 * @module
 */
import { HostError } from "../../base/errors.ts";
import { REASON_MAX_BYTES } from "../../base/limits.ts";
import { truncateUtf8 } from "../../base/utf8.ts";
import type { Peer, PeerView } from "../../gossip/batches/types.ts";
import type { Entry } from "../../gossip/replication/entry.ts";
import type { ReplicatedMap } from "../../gossip/replication/replicated_map.ts";
import type { Replication } from "../../gossip/replication/replication.ts";
import { askThroughDelegates } from "../../gossip/transport/delegated_calls.ts";
import { askEach } from "../../gossip/transport/parallel_calls.ts";
import type { PeerCalls } from "../../gossip/transport/peer_calls.ts";
import { matchesTarget, type Target, type TargetedMember } from "../../model/target.ts";
import { within } from "../../base/platform/on_abort.ts";
import type { Timers } from "../../base/platform/runtime.ts";
import { compareNames } from "../../model/views/name_list.ts";
import {
  describeGaps,
  type SecretInfo,
  type SecretMember,
} from "../../model/views/secret_model.ts";
import type { Trust } from "../security/trust.ts";
import {
  labelSecret,
  readComparison,
  readSecretDefinition,
  RECEIVERS,
  type SaltedValue,
  type SignedComparison,
  valueVersion,
} from "./entry.ts";
import { listGrantees, type SecretGrant, type SignedGrant } from "./grant.ts";
import type { Holding, SecretCalls } from "./methods.ts";

/** The longest time that a status waits for the members. */
const STATUS_WAIT_MS = 1_000;
/** Maximum number of members that are asked, one after another, to compare a value. */
const COMPARERS_MAX = 5;
/** Maximum number of members that answer, one after another, the request to pass a value on. */
const PASSERS_MAX = 5;
/** The secrets that are passed on at once. A member answers only 32 concurrent calls of one daemon. */
const PARALLEL_SECRETS = 8;
/** How long a member may take to pass a value on. */
const PASS_ON_MS = 8_000;

/** The states in which a member needs nothing. */
const COMPLETE: readonly Holding["state"][] = ["held", "outside", "none"];

export interface SurveyOptions {
  readonly map: ReplicatedMap;
  readonly replication: Pick<Replication, "confirm">;
  readonly peers: PeerView;
  readonly members: { readonly asTarget: () => TargetedMember };
  readonly calls: PeerCalls;
  readonly methods: SecretCalls;
  readonly trust: Pick<Trust, "secretMoving" | "judgeEntry">;
  readonly timers: Timers;
}

/** A member's holdings in the order of the entries, or why there are none. */
type Answer = readonly Holding[] | "unreached" | "too_old" | "left";

/** What to ask, and of whom. */
interface Question {
  readonly entries: readonly Entry[];
  readonly members: readonly Peer[];
  /** Gets each answer as it comes. */
  readonly answers: Map<string, Answer>;
}

/** Asks the members about secrets. */
export class SecretSurvey {
  readonly #options: SurveyOptions;
  /** The members known to have all their secrets. A change of a member or of the map resets this. */
  #complete = new Set<string>();

  constructor(options: SurveyOptions) {
    this.#options = options;
    options.map.onChange(() => {
      this.#complete = new Set();
    });
  }

  /** To be called when a member, which may be this node, has changed in any way. */
  memberChanged(name: string): void {
    this.#complete.delete(name);
  }

  /**
   * Lists all secrets by name, including removed secrets that a member still has. With `name`, lists only
   * that secret, even if it was removed. A member that has not answered within `waitMs` counts as
   * unreachable.
   */
  async list(name?: string, waitMs?: number): Promise<SecretInfo[]> {
    const entries = name === undefined
      ? this.#entries()
      : [this.#options.map.get(name) ?? []].flat();
    if (entries.length === 0) return [];
    const question = { entries, members: this.#members(), answers: new Map() };
    await this.#waitFor(this.#ask(question), waitMs);
    return this.#describe(question).filter(({ target, members }) =>
      name !== undefined || target !== undefined || members.some(({ state }) => state === "refused")
    );
  }

  /**
   * Sends the value of a stored entry to the members of its target. Resolves after `waitMs` at the latest,
   * while the sending continues.
   */
  async deliver(entry: Entry, salted: SaltedValue, waitMs?: number): Promise<SecretInfo> {
    const { target } = readSecretDefinition(entry)!;
    const question = { entries: [entry], members: this.#members(), answers: new Map() };
    const giving = this.#ask(question, async (member, holdings) => {
      const isDue = holdings[0]!.state === "lacking" && matchesTarget(target, member);
      return isDue ? await this.#give(member.name, entry, salted) : holdings;
    });
    await this.#waitFor(giving, waitMs);
    return this.#describe(question)[0]!;
  }

  /**
   * Asks members that have the values of a grant to pass them on, and describes those secrets afterwards.
   * Resolves after `waitMs` at the latest, while the sending continues.
   */
  async passOn(grant: SecretGrant, signed: SignedGrant, waitMs: number): Promise<SecretInfo[]> {
    const entries = this.#entries().filter((entry) => listGrantees(grant, entry).length > 0);
    if (entries.length === 0) return [];
    const question = { entries, members: this.#members(), answers: new Map<string, Answer>() };
    await this.#waitFor(this.#ask(question), waitMs / 4);
    const queue = entries.entries();
    const passing = Promise.all(Array.from({ length: PARALLEL_SECRETS }, async () => {
      for (const [index, entry] of queue) {
        const names = listGrantees(grant, entry).map(({ name }) => name);
        await this.#passOne(question, { index, names, grant: signed });
      }
    }));
    await within(passing, waitMs * 3 / 4, this.#options.timers);
    return this.#describe(question);
  }

  /** Whether the members' value matches a comparison; undefined if no member answers. */
  async compare(comparison: SignedComparison): Promise<boolean | undefined> {
    const { map, calls, methods } = this.#options;
    const entry = map.get(readComparison(comparison)?.name ?? "");
    const target = readSecretDefinition(entry)?.target;
    if (entry === undefined || target === undefined) return undefined;
    const members = this.#members().filter((member) => matchesTarget(target, member));
    const decided = Promise.withResolvers<boolean | undefined>();
    let left = COMPARERS_MAX;
    let last: Promise<void> = Promise.resolve();
    const ask = async (name: string) => {
      if (left-- <= 0) return;
      const compared = await calls.call(name, methods.compare, comparison);
      if (!compared.ok || compared.response === undefined) return;
      left = 0;
      decided.resolve(compared.response);
    };
    // The first holder that answers decides, so a member that has just crashed delays nothing.
    const question = { entries: [entry], members, answers: new Map() };
    const asking = this.#ask(question, async ({ name }, holdings) => {
      const isHolder = holdings[0]!.state === "held" ||
        holdings[0]!.version === valueVersion(entry);
      if (isHolder) {
        last = last.then(() => ask(name));
        await last;
      }
      return holdings;
    });
    return await Promise.race([decided.promise, asking.then(() => undefined)]);
  }

  /** Returns the status lines about selected members that lack a secret, or still have a removed one. */
  async findGaps(selection?: Target): Promise<string[]> {
    return (await this.findIncomplete(selection)).flatMap((secret) => describeGaps(secret));
  }

  /**
   * Lists the secrets with those selected members that may need something. Members that were complete are not
   * asked again until something changes. Members that are down are left out, because the status shows them anyway.
   * For each secret, one member of its target that was not asked is listed as a holder, for the advice.
   */
  async findIncomplete(selection: Target = {}): Promise<SecretInfo[]> {
    const entries = this.#entries();
    const complete = this.#complete;
    if (entries.length === 0) return [];
    const targets = entries.map((entry) => readSecretDefinition(entry)?.target ?? {});
    const alive = this.#members().filter(({ state }) => state === "alive");
    const members = alive.filter((member) =>
      !complete.has(member.name) && matchesTarget(selection, member) &&
      targets.some((target) => matchesTarget(target, member))
    );
    const question = { entries, members, answers: new Map<string, Answer>() };
    const asking = this.#ask(question, (member, holdings) => {
      const needsNothing = (holding: Holding, index: number) => {
        const isComplete = COMPLETE.includes(holding.state) && holding.lostOrigin === undefined;
        const isRemoved = entries[index]!.value === undefined && hasNoValue(holding);
        return isComplete || isRemoved;
      };
      if (holdings.every(needsNothing)) complete.add(member.name);
      return holdings;
    });
    await within(asking, STATUS_WAIT_MS, this.#options.timers);
    if (members.every(({ name }) => complete.has(name))) return this.#describe(question);
    const asked = new Set(members);
    const holders = new Set(
      targets.flatMap((target) =>
        alive.find((member) => !asked.has(member) && matchesTarget(target, member)) ?? []
      ),
    );
    for (const { name } of holders) {
      question.answers.set(name, entries.map(() => ({ state: "held" })));
    }
    return this.#describe({ ...question, members: [...members, ...holders] });
  }

  /** Asks one holder after another, until the members themselves say that they have the value. */
  async #passOne(
    { entries, members, answers }: Question,
    { index, names, grant }: { index: number; names: readonly string[]; grant: SignedGrant },
  ): Promise<void> {
    const { calls, methods } = this.#options;
    const entry = entries[index]!;
    const read = (name: string) => {
      const answer = answers.get(name);
      return typeof answer === "object" ? answer[index] : undefined;
    };
    const update = (name: string, holding: Holding) =>
      answers.set(name, (answers.get(name) as Holding[]).with(index, holding));
    const listLacking = () => names.filter((name) => read(name)?.state === "lacking");
    const holders = members.filter(({ name }) =>
      read(name)?.state === "held" ||
      (read(name)?.state === "outside" && read(name)!.version === valueVersion(entry))
    );
    let reason = holders.length === 0
      ? "no member that is up has the value"
      : "the members that have the value must be upgraded to pass it on";
    let left = PASSERS_MAX;
    for (const { name: holder } of holders) {
      if (left === 0 || listLacking().length === 0) break;
      const passed = await calls.call(
        holder,
        methods.passOn,
        { grant, key: entry.key },
        PASS_ON_MS,
      );
      if (!passed.ok && passed.failure === "unsupported") continue;
      left--;
      const problem = passed.ok ? passed.response : "it does not answer";
      reason = `${holder} has not passed it on${problem ? `: ${problem}` : ""}`;
      await askEach(listLacking(), async (name) => {
        const answer = await this.#askOne(name, [entry]);
        if (typeof answer !== "string") update(name, answer[0]!);
      });
    }
    for (const name of listLacking()) {
      update(name, { ...read(name)!, reason: read(name)!.reason ?? cutReason(reason) });
    }
  }

  #waitFor(asking: Promise<void>, waitMs: number | undefined): Promise<unknown> {
    return waitMs === undefined ? asking : within(asking, waitMs, this.#options.timers);
  }

  #entries(): Entry[] {
    return this.#options.map.entries().toSorted((a, b) => compareNames(a.key, b.key));
  }

  #members(): Peer[] {
    const { peers, members } = this.#options;
    const self = { ...peers.self, ...members.asTarget() };
    return [self, ...peers.peers()].filter((member) => member === self || member.runsGossipcheck);
  }

  /**
   * Asks the members. `next` can act on each member's holdings, and returns the final answer for that member.
   */
  async #ask(
    { entries, members, answers }: Question,
    next?: (member: Peer, holdings: readonly Holding[]) => Answer | Promise<Answer>,
  ): Promise<void> {
    const { calls, methods, peers } = this.#options;
    const asked = members.filter((member) => {
      const { name, state } = member;
      const isOld = name !== peers.self.name &&
        !calls.supports(name);
      if (state === "dead" || state === "left") {
        answers.set(name, state === "left" ? "left" : "unreached");
      } else if (isOld) answers.set(name, "too_old");
      return !answers.has(name);
    });
    const early = new Map<string, readonly Holding[]>();
    await askThroughDelegates(asked.map(({ name }) => name), {
      calls,
      method: methods.holdings,
      request: () => entries,
      onResponse: (name, holdings) => early.set(name, holdings),
    });
    await askEach(asked, async (member) => {
      const answer = await this.#askOne(member.name, entries, early.get(member.name));
      const isLast = next === undefined || typeof answer === "string";
      answers.set(member.name, isLast ? answer : await next(member, answer));
    });
  }

  /** Asks one member. If it lacks entries, sends them to it and asks again. */
  async #askOne(name: string, entries: readonly Entry[], early?: Answer): Promise<Answer> {
    const { calls, methods, replication } = this.#options;
    const call = async (): Promise<Answer> => {
      const result = await calls.call(name, methods.holdings, entries);
      if (!result.ok) return result.failure === "unsupported" ? "too_old" : "unreached";
      return result.response.length === entries.length ? result.response : "unreached";
    };
    const answer = early?.length === entries.length ? early : await call();
    if (typeof answer === "string") return answer;
    const missed = entries.filter((_, index) => answer[index]!.state === "behind");
    for (const entry of missed) if (!await replication.confirm(name, entry)) return "unreached";
    return missed.length === 0 ? answer : await call();
  }

  async #give(to: string, entry: Entry, salted: SaltedValue): Promise<Answer> {
    const { calls, methods, trust } = this.#options;
    try {
      const secret = labelSecret(entry.collection, entry.key);
      trust.secretMoving({ event: "secret_given", secret, version: entry.counter, to });
    } catch (error) {
      if (!(error instanceof HostError)) throw error;
      return [{ state: "lacking", reason: "the origin cannot write its audit log" }];
    }
    const given = await calls.call(to, methods.give, { version: entry, salted });
    return given.ok ? [given.response] : "unreached";
  }

  #describe({ entries, members, answers }: Question): SecretInfo[] {
    return entries.map((entry, index) => {
      const { target, fleetFile, staged } = readSecretDefinition(entry) ?? {};
      const described = members.flatMap((member) => {
        const answer = answers.get(member.name) ?? "unreached";
        const holding = typeof answer === "string" ? { state: answer } : answer[index]!;
        return describeMember(member, holding, target) ?? [];
      });
      const holdings = [...answers.values()].flatMap((each) =>
        typeof each === "string" ? [] : each[index]!
      );
      const { signer } = this.#options.trust.judgeEntry(entry);
      return {
        name: entry.key,
        ...entry.collection === RECEIVERS && { isReceiver: true },
        version: valueVersion(entry),
        stagedVersion: staged && entry.counter,
        hasPrevious: holdings.some(({ hasPrevious }) => hasPrevious) || undefined,
        lostOrigin: holdings.find(({ lostOrigin }) => lostOrigin)?.lostOrigin,
        target,
        fleetFile,
        origin: entry.writer,
        isSigned: entry.signature.length > 0 || signer !== undefined,
        signer,
        author: entry.author,
        members: described.sort((a, b) => compareNames(a.node, b.node)),
      };
    });
  }
}

function cutReason(reason: string): string {
  return truncateUtf8(reason, REASON_MAX_BYTES).text;
}

function hasNoValue({ version, isUndeleted }: Omit<Holding, "state">): boolean {
  return version === undefined && !isUndeleted;
}

/**
 * Describes a member's state for one secret; undefined if the secret does not concern it. A removed secret
 * has no target, and concerns all members.
 */
function describeMember(
  member: Peer,
  holding: Omit<Holding, "state"> & { readonly state: Holding["state"] | Extract<Answer, string> },
  target: Target | undefined,
): SecretMember | undefined {
  const { state, version, reason, untilMs, changedAtMs, hasOwnFile } = holding;
  const node = member.name;
  if (target === undefined) {
    // A member that refuses the removal, or is too old, may never have had the value.
    const hasNone = ["none", "too_old"].includes(state) ||
      (state === "refused" && hasNoValue(holding));
    if (hasNone) return { node, state: "removed" };
  }
  const isConcerned = target === undefined || matchesTarget(target, member) ||
    version !== undefined || holding.isUndeleted;
  if (state === "none" || !isConcerned) return undefined;
  if (hasOwnFile) return { node, state: "own_file", version };
  const shown = state === "behind" ? "unreached" : state;
  const { isLongDown } = member;
  return {
    node,
    state: shown,
    version,
    reason,
    untilMs,
    changedAtMs,
    ...isLongDown && { isLongDown },
  };
}
