/**
 * Fetches the details that do not fit in summaries. It has both ends of the call for a member's checks, and
 * chooses the members to ask for a status.
 * @module
 */
import { CHECKS_MAX } from "../../base/limits.ts";
import type { PeerCalls } from "../../gossip/transport/peer_calls.ts";
import { isSuccess } from "../../model/check.ts";
import type { Timers } from "../../base/platform/runtime.ts";
import { fingerprintOf } from "../../model/views/fleet/fingerprint.ts";
import {
  CHECK_STATE,
  type FleetStatus,
  type MemberStatus,
  type RunState,
} from "../../model/views/fleet_model.ts";
import { findingsOf, isFinding } from "../../model/views/outcomes.ts";
import type { ScheduleInfo } from "../../model/views/schedule_model.ts";
import { fitting } from "./codec.ts";
import { CHECKS, type ChecksPage, type ChecksRequest, PAGE_MAX_BYTES } from "./methods.ts";
import { withoutValues } from "./summary.ts";
import { NO_SUMMARY } from "./standing.ts";

/** A member with more pages than this counts as not answering. */
const PAGES_MAX = 1_000;
/** Maximum number of members that are asked for the details of one status. */
const MEMBERS_MAX = 25;
/** A status waits this long for details. Details that arrive later appear in the next status. */
const WAIT_MS = 1_000;
/** Details are used for this long, unless the summary of their runs changes. */
const KEPT_MS = 30_000;
/** If either node is slow, they are used for this long, unless an outcome changes. */
const KEPT_IF_SLOW_MS = 300_000;

/** Returns one page of runs. `runs` must be sorted by schedule. */
export function checksPage(runs: readonly RunState[], request: ChecksRequest): ChecksPage {
  const [run, following] = runs.filter(({ schedule }) => schedule >= (request.schedule ?? ""));
  if (run === undefined) return {};
  const all = request.findings ? run.checks.filter(isFinding).map(withoutValues) : run.checks;
  const skip = run.schedule === request.schedule ? request.skip : 0;
  const checks = fitting(all.slice(skip), CHECK_STATE, PAGE_MAX_BYTES);
  const next = skip + checks.length < all.length
    ? { schedule: run.schedule, skip: skip + checks.length }
    : following && { schedule: following.schedule, skip: 0 };
  return { run: { ...run, checks }, ...(next && { next }) };
}

/** Asks a member for its runs with all checks, or only its findings; undefined if it does not answer. */
export async function fetchChecks(
  calls: PeerCalls,
  name: string,
  { findings = false }: { findings?: boolean } = {},
): Promise<RunState[] | undefined> {
  const runs: RunState[] = [];
  let request: ChecksRequest = { skip: 0 };
  for (let page = 0; page < PAGES_MAX; page++) {
    const result = await calls.call(name, CHECKS, { ...request, findings });
    if (!result.ok) return undefined;
    const { run, next }: ChecksPage = result.response;
    if (run !== undefined) {
      const earlier = runs.at(-1)?.schedule === run.schedule ? runs.pop()!.checks : [];
      runs.push({ ...run, checks: [...earlier, ...run.checks].slice(0, CHECKS_MAX) });
    }
    if (next === undefined) return runs;
    request = next;
  }
  return undefined;
}

/** A call for the findings of a member, and its result. */
interface Fetched {
  /** The fingerprints of the runs that lack details: with the details that they have, and without. */
  readonly summary: string;
  readonly outcomes: string;
  /** The member with these details, by the member without. Later steps cache by object identity. */
  readonly members: WeakMap<MemberStatus, MemberStatus>;
  /** Set after `KEPT_MS`. */
  isOld?: true;
  hasFailed?: boolean;
  /** Resolves when the member has answered or failed to, and after `WAIT_MS` at the latest. */
  readonly ready: Promise<void>;
  runs?: readonly RunState[] | undefined;
}

/** Adds details to a status. */
export class Details {
  readonly #calls: PeerCalls;
  readonly #timers: Timers;
  /** By member. */
  readonly #fetched = new Map<string, Fetched>();

  constructor(calls: PeerCalls, timers: Timers) {
    this.#calls = calls;
    this.#timers = timers;
  }

  /** The status with the details of up to `MEMBERS_MAX` members. Their outcomes stay as they are. */
  async addTo(status: FleetStatus): Promise<FleetStatus> {
    const infos = new Map(status.schedules.map((info) => [info.name, info]));
    const asked = new Map(chosen(status.members, infos).map((each) => [each, this.#fetch(each)]));
    if (asked.size === 0) return status;
    await Promise.all(Array.from(asked.values(), ({ ready }) => ready));
    const members = status.members.map((member) => {
      const fetched = asked.get(member);
      if (fetched?.runs === undefined) return member;
      const whole = fetched.members.get(member) ?? {
        ...member,
        runs: member.runs.map((run) => detailed(run, fetched.runs!, infos.get(run.schedule))),
      };
      fetched.members.set(member, whole);
      return whole;
    });
    return { ...status, members };
  }

  #fetch(member: MemberStatus): Fetched {
    const { name, stamp } = member;
    const cut = member.runs.filter(({ omitted }) => omitted);
    const identify = (runs: readonly RunState[]) =>
      fingerprintOf({ ...NO_SUMMARY, runs }, () => 1) + stamp?.session;
    const summary = identify(cut);
    const outcomes = identify(cut.map((run) => ({ ...run, checks: [] })));
    const known = this.#fetched.get(name);
    const isCurrent = known?.summary === summary && !known.isOld;
    const mayDo = known?.outcomes === outcomes && !known.hasFailed && this.#calls.isSlow(name);
    if (isCurrent || mayDo) return known!;
    const { promise: ready, resolve } = Promise.withResolvers<void>();
    const fetched: Fetched = { summary, outcomes, ready, members: new WeakMap() };
    this.#fetched.set(name, fetched);
    this.#timers.after(WAIT_MS, resolve);
    const drop = () => void (this.#fetched.get(name) === fetched && this.#fetched.delete(name));
    this.#timers.after(KEPT_MS, () => {
      fetched.isOld = true;
      if (this.#calls.isSlow(name)) this.#timers.after(KEPT_IF_SLOW_MS - KEPT_MS, drop);
      else drop();
    });
    void fetchChecks(this.#calls, name, { findings: true }).then((runs) => {
      fetched.runs = runs;
      fetched.hasFailed = runs === undefined;
      resolve();
    });
    return fetched;
  }
}

/**
 * Chooses the members to ask. It prefers members that can explain a failing check that no other member
 * explains.
 */
function chosen(
  members: readonly MemberStatus[],
  infos: ReadonlyMap<string, ScheduleInfo>,
): MemberStatus[] {
  const cut = members.filter(({ stale, runs }) => !stale && runs.some(({ omitted }) => omitted));
  if (cut.length <= MEMBERS_MAX) return cut;
  const patterns = new Set<string>();
  const explained = new Set<string>();
  const newChecks = ({ runs }: MemberStatus) =>
    runs.flatMap((run) => {
      const pattern = `${run.schedule}/${run.outcomes?.toBase64()}`;
      if (patterns.has(pattern) || !run.omitted) return [];
      patterns.add(pattern);
      return findingsOf(run, infos.get(run.schedule)).findings
        .filter(({ outcome, state }) => state === undefined && !isSuccess(outcome))
        .map(({ check }) => `${run.schedule}/${check}`).filter((key) => !explained.has(key));
    });
  const first: MemberStatus[] = [];
  for (const member of cut) {
    const keys = first.length < MEMBERS_MAX ? newChecks(member) : [];
    for (const key of keys) explained.add(key);
    if (keys.length > 0) first.push(member);
  }
  return [...new Set([...first, ...cut])].slice(0, MEMBERS_MAX);
}

/** A run of a summary, with the fetched details of those checks that still have the same outcome. */
function detailed(
  run: RunState,
  fetched: readonly RunState[],
  info: ScheduleInfo | undefined,
): RunState {
  const { omitted = 0, outcomes: _outcomes, criticals: _criticals, ...whole } = run;
  const source = fetched.find(({ schedule, version }) =>
    schedule === run.schedule && version.hash === run.version.hash
  );
  if (omitted === 0 || source === undefined) return run;
  const { findings, isComplete } = findingsOf(run, info);
  // For another version, only the answer has the outcomes.
  if (!isComplete) return { ...source, checks: source.checks.filter(isFinding) };
  const byName = new Map(findings.map((finding) => [finding.check, finding]));
  const checks = findingsOf(source, info).findings.flatMap(({ check, outcome, ...later }) => {
    const known = byName.get(check);
    const isSame = known?.outcome.status === outcome.status &&
      known.isLasting === later.isLasting &&
      known.isCriticalLasting === later.isCriticalLasting;
    return known?.state ?? (isSame ? later.state! : []);
  });
  const listed = new Set(checks);
  checks.push(...run.checks.filter((state) => !listed.has(state)));
  const rest = findings.length - checks.length;
  return rest === 0 ? { ...whole, checks } : { ...run, checks, omitted: rest };
}
