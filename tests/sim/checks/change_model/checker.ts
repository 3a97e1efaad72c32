/**
 * Judges the facts of a story. It imports nothing of the product.
 *
 * 1. If a member passes, its service runs with the files that are on its disk.
 * 2. A bad change ends in the old state as soon as the host can be written. Until then the member fails
 *    and alerts.
 * 3. No member starts a change after it is known to have failed on another. `-retry` allows one more try.
 * 4. A good change reaches every member without a command once the faults stop, and pages nobody.
 * 5. A member whose service works is not unhealthy because a change is waiting or was rolled back.
 *
 * Also, no marked value or line leaks.
 * @module
 */
import { PromiseTally } from "../../promise_tally.ts";
import type { Allowance } from "./allowances.ts";
import { DAEMON_ENDS, HOST_FAULTS, NEW_MEMBER, OTHER_FAULTS } from "./story.ts";
import {
  EVERY_MS,
  type Fact,
  type FactOf,
  hasEffect,
  type HostState,
  isBad,
  listVersions,
} from "./trace.ts";

/** The longest time for which a host that can be written may have a bad file. */
const ROLLBACK_MS = 45_000;
/** A bad file that has stayed for this long has caused an alert. */
const ALERT_MS = 70_000;
/** A member notices within this time that its service works or has crashed. */
const NOTICE_MS = EVERY_MS + 5_000;
/** A fault begins no alert later than this after its end. */
const AFTERMATH_MS = 60_000;
const JUST_MS = 2_000;

const FAULTS = [...HOST_FAULTS, ...OTHER_FAULTS, NEW_MEMBER];
const EDITS = ["edit by hand", "edit and restart"];
const BY_HAND = [...EDITS, "restart by hand"];

const PROMISES = [
  "1 a member that passes after a change runs its files",
  "2 a bad file is rolled back in time",
  "2 a bad file is rolled back after a fault of the host",
  "2 a bad change ends in the old state, with an alert",
  "3 no other member tries a change that has failed",
  "4 a good change reaches every member",
  "4 a good change reaches every member after a fault",
  "4 a good change pages nobody",
  "5 a member is healthy after a bad change",
  "no secret or confidential line leaks from a failing service",
] as const;

/** The seeds that have tested each assertion. */
export const TALLY = new PromiseTally(PROMISES);

/** A broken assertion. */
export interface Violation {
  readonly assertion: 1 | 2 | 3 | 4 | 5 | "leak";
  readonly atMs: number;
  readonly node?: string;
  /** What is wrong, in words that are the same for all stories. */
  readonly rule: string;
  readonly detail?: string;
}

/** What the checker has found. */
export interface Findings {
  /** In the order of their times. */
  readonly violations: readonly Violation[];
  /** How often each allowance has exempted what would otherwise be a violation. */
  readonly allowances: ReadonlyMap<Allowance, number>;
}

/** Judges a whole story. */
export function checkFacts(facts: readonly Fact[]): Findings {
  const checker = new Checker(facts);
  for (const node of checker.nodes) {
    checker.checkRuns(node);
    checker.checkRollbacks(node);
    checker.checkAttempts(node);
    checker.checkHealth(node);
  }
  for (const { atMs } of checker.select("calm")) {
    checker.checkCalm(atMs);
    checker.checkPages(atMs);
  }
  checker.checkLeaks();
  for (const promise of checker.tested) TALLY.note(promise);
  return { ...checker, violations: checker.violations.sort((a, b) => a.atMs - b.atMs) };
}

/** Whether a round that ended now would end well. */
export function isCalm(facts: readonly Fact[], nowMs: number): boolean {
  const checker = new Checker(facts);
  checker.checkCalm(nowMs);
  return checker.violations.length === 0;
}

interface Span {
  readonly fromMs: number;
  readonly untilMs: number;
}

class Checker {
  readonly violations: Violation[] = [];
  readonly allowances = new Map<Allowance, number>();
  readonly tested = new Set<typeof PROMISES[number]>();
  readonly nodes: readonly string[];
  readonly #facts: Map<string, Fact[]>;
  readonly #endMs: number;

  constructor(facts: readonly Fact[]) {
    this.#facts = Map.groupBy(facts, ({ type }) => type);
    this.#endMs = facts.at(-1)!.atMs;
    this.nodes = [...new Set(this.select("host").map(({ node }) => node))];
  }

  select<Type extends Fact["type"]>(type: Type, node?: string): FactOf<Type>[] {
    const all = this.#facts.get(type) ?? [];
    return node === undefined ? all : all.filter((each) => each.node === node);
  }

  /** Assertion 1, and from assertion 2 that a member with a bad file fails. */
  checkRuns(node: string): void {
    const isRight = ({ files, loaded }: HostState) =>
      listVersions(files) === listVersions(loaded) && !needsRollback(files);
    for (const { atMs, startMs, failures } of this.select("run", node)) {
      const state = this.#findLast("host", atMs, node)!;
      if (failures.length > 0) continue;
      if (isRight(state)) {
        const first = this.select("host", node)[0]!;
        if (listVersions(state.files) !== listVersions(first.files)) {
          this.tested.add("1 a member that passes after a change runs its files");
        }
        continue;
      }
      const before = this.#findLast("host", atMs - JUST_MS, node)!;
      const isTouched = this.#isDisturbed([...BY_HAND, "batch"], startMs, atMs, node);
      if (this.#allow("just changed", isRight(before))) continue;
      if (this.#allow("changed meanwhile", isTouched)) continue;
      const detail = describeState(state);
      if (listVersions(state.files) === listVersions(state.loaded)) {
        this.violations.push({ assertion: 2, atMs, node, rule: "passes with a bad file", detail });
      } else {
        const rule = "passes, but its service does not run with its files";
        this.violations.push({ assertion: 1, atMs, node, rule, detail });
      }
    }
  }

  /** From assertion 2: how long a bad file stays, and that it alerts meanwhile. */
  checkRollbacks(node: string): void {
    for (
      const { fromMs, untilMs } of this.#findSpans("host", node, (it) => needsRollback(it.files))
    ) {
      const faults = this.#listDisturbances(HOST_FAULTS, fromMs, untilMs, node);
      if (!this.#isDisturbed(EDITS, fromMs, untilMs, node)) {
        this.tested.add(
          faults.length > 0
            ? "2 a bad file is rolled back after a fault of the host"
            : "2 a bad file is rolled back in time",
        );
      }
      if (untilMs - fromMs <= ROLLBACK_MS) continue;
      const dueMs = Math.max(fromMs, ...faults.map(({ endMs }) => endMs)) + ROLLBACK_MS;
      // The daemon of a renamed member is down too.
      const renamed = this.#listDisturbances(["rename", NEW_MEMBER], fromMs, untilMs, node).at(-1);
      const isInTime = untilMs <= Math.max(dueMs, (renamed?.endMs ?? 0) + ROLLBACK_MS);
      if (
        !this.#allow("host fault", isInTime) &&
        !this.#allow("edited", this.#isDisturbed(EDITS, fromMs, dueMs, node))
      ) this.violations.push({ assertion: 2, atMs: dueMs, node, rule: "keeps a bad file" });
      const atMs = fromMs + ALERT_MS;
      if (untilMs <= atMs || this.#isAlerting(atMs)) continue;
      this.violations.push({ assertion: 2, atMs, node, rule: "has a bad file without an alert" });
    }
  }

  /** Assertion 3. */
  checkAttempts(node: string): void {
    const others = this.nodes.filter((each) => each !== node);
    const earlier = others.flatMap((other) => this.#listAttempts(other));
    const attempts = this.#listAttempts(node);
    const isSpared = ({ version, knownMs }: typeof earlier[number]) =>
      knownMs + NOTICE_MS < this.#endMs && !attempts.some((it) => it.version === version);
    if (earlier.some(isSpared)) this.tested.add("3 no other member tries a change that has failed");
    for (const { version, fromMs: atMs } of attempts) {
      const retryMs = this.#findLast("retry", atMs)?.atMs ?? 0;
      const failed = earlier.filter((it) =>
        it.version === version && retryMs < it.knownMs && it.knownMs < atMs
      );
      if (failed.length === 0) continue;
      const hasPassed = this.select("run", node).some((it) =>
        it.atMs < atMs && !it.failures.length
      );
      if (this.#allow("fresh host", !hasPassed)) continue;
      const isDuring = (kinds: readonly string[]) => (it: typeof failed[number]) =>
        this.#isDisturbed(kinds, it.fromMs, it.knownMs + JUST_MS, it.node);
      const isBatch = this.#isDisturbed(["batch"], atMs, atMs, node) ||
        failed.every(isDuring(["batch"]));
      // A part of a change may fail only because a silence has kept the rest back.
      const isDisturbed = failed.every((it) =>
        isDuring([...FAULTS, ...BY_HAND, "batch"])(it) ||
        (it.isPartial && isDuring(["silence"])(it))
      );
      if (this.#allow("batch", isBatch) || this.#allow("disturbed attempt", isDisturbed)) continue;
      const rule = "starts a change that has failed on another member";
      this.violations.push({ assertion: 3, atMs, node, rule, detail: version });
    }
  }

  /** Assertion 5. */
  checkHealth(node: string): void {
    const working = this.#findSpans("host", node, works);
    const down = this.#findSpans("health", node, ({ state }) => state === "down");
    for (const span of this.#findSpans("health", node, ({ state }) => state === "drained")) {
      for (const { fromMs, untilMs } of working) {
        const atMs = Math.max(fromMs, span.fromMs) + ROLLBACK_MS;
        if (Math.min(untilMs, span.untilMs) <= atMs) continue;
        const isHeld = this.#isDisturbed(
          [...FAULTS, "maintenance"],
          span.fromMs,
          atMs,
          node,
        );
        if (this.#allow("drained", isHeld)) continue;
        this.violations.push({
          assertion: 5,
          atMs,
          node,
          rule: "stays drained although its service works",
        });
      }
    }
    for (const span of this.#findSpans("health", node, ({ state }) => state === "unhealthy")) {
      const startedMs = down.findLast(({ untilMs }) => untilMs <= span.fromMs)?.untilMs ??
        -Infinity;
      for (const { fromMs, untilMs } of working) {
        const endMs = Math.min(untilMs, span.untilMs);
        if (Math.max(fromMs, span.fromMs) >= endMs) continue;
        const atMs = Math.max(span.fromMs, Math.max(fromMs, startedMs) + NOTICE_MS);
        if (this.#allow("last run", endMs <= atMs)) continue;
        const detail = this.#findLast("run", atMs, node)?.failures.join("; ");
        const rule = "is unhealthy although its service works";
        this.violations.push({ assertion: 5, atMs, node, rule, detail });
      }
    }
  }

  /** The end of a round, for assertions 2, 4 and 5. */
  checkCalm(atMs: number): void {
    const startMs = this.#findLast("round", atMs)!.atMs;
    const wanted = this.#findLast("wanted", atMs)!.files;
    if (isBad(wanted) && !this.#isAlerting(atMs)) {
      this.violations.push({ assertion: 2, atMs, rule: "a bad change ends without an alert" });
    }
    for (const node of this.nodes) {
      const state = this.#findLast("host", atMs, node)!;
      const run = this.#findLast("run", atMs, node)!;
      if (
        this.#allow("late failure", hasEffect(wanted, "late") && hasEffect(state.files, "late"))
      ) continue;
      if (!isBad(wanted)) {
        this.tested.add(
          this.#isDisturbed(FAULTS, startMs, atMs, node)
            ? "4 a good change reaches every member after a fault"
            : "4 a good change reaches every member",
        );
      } else if (!this.#isDisturbed([...EDITS, "silence"], 0, atMs, node)) {
        this.tested.add("2 a bad change ends in the old state, with an alert");
        if (works(state)) this.tested.add("5 a member is healthy after a bad change");
      }
      const problem = isBad(wanted)
        ? this.#compareWithOld(state, startMs, atMs)
        : listVersions(state.files) !== listVersions(wanted) || !isRunningWithFiles(state)
        ? "does not get a good change"
        : run.failures.length > 0 && "fails after a good change";
      const rule = problem ||
        (!state.hasCompanions && works(state) && "leaves a dependent unit down");
      const detail = `${describeState(state)}; ${run.failures.join("; ")}`;
      if (rule) {
        this.violations.push({ assertion: isBad(wanted) ? 2 : 4, atMs, node, rule, detail });
      } else if (works(state) && this.#findLast("health", atMs, node)!.state !== "healthy") {
        this.violations.push({ assertion: 5, atMs, node, rule: "stays out of service", detail });
      }
    }
  }

  /** From assertion 4: a round with only good changes pages nobody. */
  checkPages(endMs: number): void {
    const startMs = this.#findLast("round", endMs)!.atMs;
    const isInRound = ({ atMs }: Fact) => startMs <= atMs && atMs < endMs;
    if (this.select("wanted").some((it) => isInRound(it) && isBad(it.files))) return;
    const wasBad = isBad(this.#findLast("wanted", startMs - 1)!.files);
    if (wasBad && this.select("retry").some(isInRound)) return;
    if (!this.#isDisturbed([...FAULTS, ...EDITS], startMs - AFTERMATH_MS, endMs)) {
      this.tested.add("4 a good change pages nobody");
    }
    for (const alert of this.select("alert").filter(isInRound)) {
      const { atMs, state, isCritical, text } = alert;
      if (state !== "firing" || !isCritical || this.#isAboutFault(alert)) continue;
      if (this.#isCausedByBadChange(alert) || this.#isOwedOfBadChange(alert)) continue;
      this.violations.push({ assertion: 4, atMs, rule: "a good change pages", detail: text });
    }
  }

  checkLeaks(): void {
    if (this.select("printed secrets").length > 0) {
      this.tested.add("no secret or confidential line leaks from a failing service");
    }
    for (const { atMs, place, source, text } of this.select("text")) {
      const marks = new Set(text.match(/marked-[a-z]+/g));
      // A token with the role `admin` may read the files, but no secret.
      if (place === "admin reply") {
        for (const each of ["marked-line", "marked-own"]) marks.delete(each);
      }
      if (place === "outsider") this.#allow("definition", marks.delete("marked-line"));
      for (const mark of marks) {
        const at = text.indexOf(mark);
        const detail = `${source}: ${text.slice(Math.max(0, at - 200), at + 40)}`;
        const what = mark === "marked-password" ? "a secret" : "a confidential line";
        this.violations.push({ assertion: "leak", atMs, rule: `${what} in: ${place}`, detail });
      }
    }
  }

  /** Whether an alert reports services that have crashed with the files of an earlier change, and are still down. */
  #isCausedByBadChange({ atMs, subject, nodes }: FactOf<"alert">): boolean {
    return subject === "check shop runs" && nodes.length > 0 && nodes.every((node) => {
      const state = this.#findLast("host", atMs, node)!;
      return hasEffect(state.files, "late") && !state.loaded &&
        state.atMs === this.#findLast("crash", atMs, node)?.atMs;
    });
  }

  /**
   * Whether an alert reports, in the past tense, a failure that began under a bad change and that no earlier
   * message has named. See "Problems that have already ended" in docs/reference/alerts.md.
   */
  #isOwedOfBadChange({ atMs, subject, nodes, pastSinceMs }: FactOf<"alert">): boolean {
    if (pastSinceMs === undefined || !isBad(this.#findLast("wanted", pastSinceMs)!.files)) {
      return false;
    }
    const named = this.select("alert")
      .filter((it) => it.subject === subject && it.atMs >= pastSinceMs && it.atMs < atMs)
      .flatMap((it) => it.nodes);
    return nodes.some((node) => !named.includes(node));
  }

  /** Whether a fault of the last minute explains the kind of an alert, and each member that it names. */
  #isAboutFault({ atMs, subject, nodes }: FactOf<"alert">): boolean {
    const had = (kinds: readonly string[], node?: string) =>
      this.#isDisturbed(kinds, atMs - AFTERMATH_MS, atMs, node);
    const allHad = (kinds: readonly string[]) =>
      nodes.length > 0 && nodes.every((node) => had(kinds, node));
    // Each side of a partition misses the other.
    if (/^(?:member_failed|no_majority)/.test(subject)) {
      return this.#allow("alert of an absent member", allHad(DAEMON_ENDS) || had(["partition"]));
    }
    const faults = [...HOST_FAULTS, ...DAEMON_ENDS, "partition"];
    if (this.#allow("alert of a faulty host", allHad([...faults, ...EDITS]))) return true;
    // A member whose change a fault has cut short, or that is out of service, keeps the others waiting.
    const waits = (node: string) =>
      subject.includes(" base ") ||
      this.select("run", node).some((run) =>
        atMs - NOTICE_MS <= run.atMs && run.atMs <= atMs &&
        run.failures.some((failure) => failure.includes("[held: "))
      );
    const isBlocked = subject.startsWith("brake") || (nodes.length > 0 && nodes.every(waits));
    return this.#allow("alert of a blocked repair", isBlocked && had(faults));
  }

  #compareWithOld(state: FactOf<"host">, startMs: number, atMs: number): string | undefined {
    const { node, files } = state;
    const old = this.#findLast("host", startMs, node)!;
    const isOld = listVersions(files) === listVersions(old.files);
    const isInstalling = !old.loaded && startMs === this.select("round")[0]!.atMs;
    if (isOld && (isRunningWithFiles(state) || (isInstalling && !state.loaded))) return undefined;
    // An edit of an earlier round may still be unread.
    const isEdited = this.#isDisturbed(EDITS, isRunningWithFiles(old) ? startMs : 0, atMs, node);
    if (this.#allow("edited", isEdited && works(state))) return undefined;
    if (this.#allow("late failure", hasEffect(old.files, "late") && (isOld || works(state)))) {
      return undefined;
    }
    const isSilenced = this.#isDisturbed(["silence"], startMs, atMs, node);
    if (this.#allow("partial change", isSilenced && !isBad(files) && isRunningWithFiles(state))) {
      return undefined;
    }
    return "does not return to the old state";
  }

  /** Each time that a member has written a bad file, and from when its failure was known. */
  #listAttempts(node: string) {
    const states = this.select("host", node);
    const versions = new Set(states.flatMap(({ files }) => Object.values(files)));
    return [...versions].filter((version) => isBad({ version })).flatMap((version) =>
      this.#findSpans("host", node, ({ files }) => Object.values(files).includes(version))
        // A file with a late failure stays, so only the rollback of a newer change writes it again.
        .slice(0, hasEffect({ version }, "late") ? 1 : undefined)
        .map(({ fromMs, untilMs }) => {
          const crashes = this.select("crash", node).filter(({ atMs }) => atMs > fromMs);
          const knownMs = hasEffect({ version }, "late")
            ? (crashes[1]?.atMs ?? Infinity) + NOTICE_MS
            : untilMs;
          const wanted = listVersions(this.#findLast("wanted", fromMs)!.files);
          const isPartial = !states.some(({ atMs, files }) =>
            fromMs <= atMs && atMs < untilMs && listVersions(files) === wanted
          );
          return { node, version, fromMs, knownMs, isPartial };
        })
    );
  }

  /** Whether a receiver has a critical alert that is not resolved. That of a repair is only an event. */
  #isAlerting(atMs: number): boolean {
    const alerts = this.select("alert")
      .filter((each) => each.atMs <= atMs && !each.subject.startsWith("repair"));
    return new Map(alerts.map((each) => [each.subject, each])).values()
      .some(({ state, isCritical }) => isCritical && state !== "resolved");
  }

  #listDisturbances(kinds: readonly string[], fromMs: number, untilMs: number, node?: string) {
    // A partition between two members cuts off both alike.
    const strikesAll = (kind: string) => kind === "partition" && this.nodes.length === 2;
    return this.select("disturbance")
      .filter((each) => node === undefined || each.node === node || strikesAll(each.kind))
      .filter(({ kind, atMs, endMs }) =>
        kinds.includes(kind) && atMs <= untilMs && fromMs <= endMs
      );
  }

  #isDisturbed(kinds: readonly string[], fromMs: number, untilMs: number, node?: string): boolean {
    return this.#listDisturbances(kinds, fromMs, untilMs, node).length > 0;
  }

  #findLast<Type extends Fact["type"]>(type: Type, atMs: number, node?: string) {
    return this.select(type).findLast((it) => it.atMs <= atMs && (!node || it.node === node));
  }

  /** The times during which the last fact of a type meets a condition. */
  #findSpans<Type extends Fact["type"]>(
    type: Type,
    node: string,
    holds: (fact: FactOf<Type>) => boolean,
  ): Span[] {
    const edges = this.select(type, node)
      .filter((each, at, all) => holds(each) !== (at > 0 && holds(all[at - 1]!)));
    return edges.flatMap(({ atMs }, at) =>
      at % 2 === 0 ? { fromMs: atMs, untilMs: edges[at + 1]?.atMs ?? this.#endMs } : []
    );
  }

  #allow(name: Allowance, applies: boolean): boolean {
    if (applies) this.allowances.set(name, (this.allowances.get(name) ?? 0) + 1);
    return applies;
  }
}

function needsRollback(files: HostState["files"]): boolean {
  return isBad(files) && !hasEffect(files, "late");
}

function works({ loaded }: HostState): boolean {
  return loaded !== undefined && !hasEffect(loaded, "sick", "dies", "crashes", "late");
}

function isRunningWithFiles({ files, loaded }: HostState): boolean {
  return listVersions(files) === listVersions(loaded);
}

/** A state for people. */
export function describeState({ files, loaded, hasCompanions }: HostState): string {
  const running = isRunningWithFiles({ files, loaded }) ? "them" : listVersions(loaded);
  return `has ${listVersions(files)}, runs ${running}${
    hasCompanions ? "" : ", a companion is down"
  }`;
}
