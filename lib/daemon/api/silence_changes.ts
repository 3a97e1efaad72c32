/**
 * What `gcheck` and the HTTP API do to add a silence of any kind, and to end maintenance.
 * @module
 */
import { UsageError } from "../../base/errors.ts";
import { ACCEPT_MAX_MS, SILENCE_MAX_MS } from "../../base/limits.ts";
import { isPattern } from "../../model/node_patterns.ts";
import {
  decodeSilence,
  newSilenceId,
  periodAt,
  SILENCE_COLLECTIONS,
} from "../../monitoring/silences/entry.ts";
import { isTargeted } from "../../model/views/member_selection.ts";
import type { MemberInfo } from "../../model/views/read_model.ts";
import {
  coversMember,
  type Hold,
  type ListedScope,
  type SilenceChange,
  type SilenceInfo,
  type SilenceKind,
  type SilenceScope,
} from "../../model/views/silence_model.ts";
import {
  listPassingChecks,
  listWhollyAccepted,
  scopeOfAccept,
} from "../../monitoring/silences/accepted_parts.ts";
import { scopeOfAck } from "../../monitoring/silences/acks.ts";
import { findUnmatchedScope, problemsIn, resolveScope } from "../../monitoring/silences/scope.ts";
import { type From, fromTimeMs } from "../../model/views/since.ts";
import { describeSilencedMembers } from "../../model/views/text/silence_scopes.ts";
import { isoTime } from "../../model/views/text/times.ts";
import type { ApiClient } from "./api_client.ts";
import { MaintenanceEnds, type SilenceClient } from "./maintenance_ends.ts";

export { listWhollyAccepted, newSilenceId };

const DAY_MS = 86_400_000;
/** The duration of a silence that is given none. */
const DEFAULT_MS: Readonly<Partial<Record<SilenceKind, number>>> = {
  maintenance: 3_600_000,
  ack: SILENCE_MAX_MS,
};
/** A silence with windows lasts until it is removed. */
const RECURRING_MS = 100 * 365 * DAY_MS;

/** A silence as an operator asks for it. The names are those of the flags, and of the API's fields. */
export interface SilenceOrder extends SilenceScope {
  readonly kind: SilenceKind;
  readonly hold?: Hold;
  /** In milliseconds. */
  readonly for?: number;
  readonly from?: From;
  readonly cron?: string;
  readonly time_zone?: string;
  readonly comment?: string;
  /** Whether to add it even if that is a known mistake. */
  readonly force?: boolean;
}

/** The fields that each kind does not accept. */
const UNUSED: Readonly<Record<SilenceKind, readonly (keyof SilenceOrder)[]>> = {
  silence: [],
  maintenance: ["schedule", "check", "hold"],
  ack: ["hold", "from", "cron"],
  accept: ["hold", "from", "cron"],
};

export interface SilenceChangesOptions extends SilenceClient {
  /** Called with each name that matches nothing, before anything is written. */
  readonly warn: (problem: string) => void;
  /** How the user writes the field `force`, such as `-force`. */
  readonly forceName: string;
}

/**
 * Raises `UsageError` if the fields are inconsistent. `named` formats a field name as the user wrote it, such
 * as `-for`.
 */
export function checkOrder(order: SilenceOrder, named: (field: string) => string): void {
  const { kind, nodes, target, schedule, check, cron, comment } = order;
  const refuse = (problem: string) => {
    throw new UsageError(`${kind} ${problem.replace(/<(\w+)>/g, (_, field) => named(field))}`);
  };
  const unused = UNUSED[kind].find((field) => order[field] !== undefined);
  if (unused) refuse(`takes no <${unused}>: leave it out`);
  if (kind === "accept" && !check) refuse("needs a check, such as cis/rule_12");
  if (kind !== "maintenance" && !(nodes ?? target ?? schedule ?? check)) {
    refuse("needs <nodes>, <target>, <schedule> or <check>: the name * matches all");
  }
  const durationMs = order.for ?? DEFAULT_MS[kind];
  const maxMs = kind === "accept" ? ACCEPT_MAX_MS : SILENCE_MAX_MS;
  if (durationMs === undefined) refuse(`needs <for>, such as ${kind === "accept" ? "90d" : "2h"}`);
  else if (durationMs > maxMs) refuse(`lasts at most ${maxMs / DAY_MS}d: shorten <for>`);
  if (kind === "accept" && !comment?.trim()) refuse("needs <comment> with the reason");
  if (order.time_zone && cron === undefined) refuse("takes <time_zone> only with <cron>");
}

/** The silence with this id that the daemon stores, but does not list for lack of a trusted signature. */
export async function findUnaccepted(api: ApiClient, id: string): Promise<SilenceInfo | undefined> {
  if (!/^[0-9a-f]{8}$/.test(id)) return undefined;
  const replies = await Promise.all(SILENCE_COLLECTIONS.map((name) => api.entry(name, id)));
  const value = replies.find(({ entry }) => entry?.value)?.entry?.value;
  if (value === undefined) return undefined;
  const { removed, ...silence } = decodeSilence(value);
  return removed ? undefined : { id, ...silence };
}

/** Changes silences through a daemon. Its methods reject with `UsageError`, and as `ApiClient` does. */
export class SilenceChanges {
  readonly #options: SilenceChangesOptions;

  constructor(options: SilenceChangesOptions) {
    this.#options = options;
  }

  /** Adds the silence of an order that `checkOrder` has passed. */
  async add(order: SilenceOrder): Promise<SilenceChange> {
    return await (await this.plan(order))();
  }

  /** Compares an order with the cluster. Returns the function that adds its silence. */
  async plan(order: SilenceOrder, id?: string): Promise<() => Promise<SilenceChange>> {
    const { api, clock, warn, forceName } = this.#options;
    const refuse = (problem: string) => {
      if (order.force) return;
      throw new UsageError(`${problem}; if you mean it, give ${forceName}; nothing was sent`);
    };
    const { kind, hold, comment = "" } = order;
    const times = timesOf(order, Math.floor(clock.wallMs()));
    const members = await api.members();
    const schedules = order.schedule || order.check ? await api.schedules() : [];
    const { nodes, target, schedule, check } = resolveScope(order, schedules);
    const named = kind === "maintenance" ? orSelf(order, members) : { nodes, target };
    let scope: ListedScope = { ...withMembers(named, members), schedule, check };
    const unmatched = findUnmatchedScope(scope, members, schedules);
    // A script may silence a member or a schedule that it is about to add. But after a mistyped maintenance,
    // the work begins on a member that still gets requests.
    if (kind === "maintenance" && unmatched.length > 0) {
      const names = scope.nodes?.filter((name) => !isPattern(name));
      const [unknown] = findUnmatchedScope({ nodes: names }, members, []);
      const coversAny = members.some(({ name }) => coversMember(scope, name));
      if (unknown !== undefined || !coversAny) refuse(unknown ?? unmatched[0]!);
    }
    for (const problem of unmatched) warn(problem);
    if (kind === "ack") scope = await this.#withProblem(scope);
    if (kind === "accept") {
      const status = await api.status();
      const [passing] = listPassingChecks(scope, status);
      if (passing !== undefined) {
        refuse(
          `no disk or unit of ${passing} fails now, so all would be accepted: accept it while ` +
            'it fails, or list it in the field "except" of the check',
        );
      }
      scope = scopeOfAccept(scope, status);
    }
    const fields = { ...scope, ...times, kind: kind === "silence" ? undefined : kind, hold };
    return () => this.#write({ ...fields, comment }, id);
  }

  /** Ends a silence that `ApiClient.silences` has listed. */
  async remove(silence: SilenceInfo): Promise<SilenceChange> {
    const { receipts } = await this.#options.writer.removeSilence(silence);
    return { silence, change: "removed", receipts };
  }

  /** Ends the maintenance and the failed drain of some members, by default of the daemon's own member. */
  async endMaintenance(given: Pick<SilenceScope, "nodes" | "target">): Promise<SilenceChange[]> {
    const { api, warn } = this.#options;
    const members = await api.members();
    const scope = withMembers(orSelf(given, members), members);
    const changes = await new MaintenanceEnds(this.#options, members).end(scope);
    if (changes.length === 0) warn(`there is no maintenance of ${describeSilencedMembers(scope)}`);
    return changes;
  }

  /**
   * Narrows the scope to the problems and members that fail now, so that later problems are not acknowledged.
   */
  async #withProblem(scope: ListedScope): Promise<ListedScope> {
    const { schedule, check } = scope;
    const { problems } = problemsIn(scope, await this.#options.api.status());
    if (problems.length === 0) {
      const what = schedule ?? check ? ` with ${schedule ?? "*"}/${check ?? "*"}` : "";
      const where = scope.nodes ?? scope.target ? describeSilencedMembers(scope) : "any member";
      throw new UsageError(
        `nothing to acknowledge: there is no problem${what} on ${where} now; ` +
          `"gcheck status" shows what fails`,
      );
    }
    return scopeOfAck(scope, problems);
  }

  async #write(
    fields: Omit<SilenceInfo, "id" | "author">,
    id = newSilenceId(this.#options.random),
  ): Promise<SilenceChange> {
    const { writer, author } = this.#options;
    const silence = { id, author, ...fields };
    const { receipts } = await writer.addSilence(silence);
    return { silence, change: "added", receipts };
  }
}

function orSelf({ nodes, target }: SilenceScope, members: readonly MemberInfo[]): SilenceScope {
  if (nodes ?? target) return { nodes, target };
  return { nodes: members.filter(({ self }) => self).map(({ name }) => name) };
}

function withMembers(scope: SilenceScope, all: readonly MemberInfo[]): ListedScope {
  if (scope.target === undefined) return scope;
  const target = { where: scope.target, nodes: scope.nodes };
  const matched = all.filter((each) => isTargeted(each, target)).map(({ name }) => name);
  return { ...scope, matched };
}

function timesOf(order: SilenceOrder, createdAtMs: number) {
  const { kind, from, cron, time_zone: zone = "UTC" } = order;
  const durationMs = order.for ?? DEFAULT_MS[kind]!;
  const startMs = from ? fromTimeMs(from, createdAtMs) : createdAtMs;
  if (startMs > createdAtMs + ACCEPT_MAX_MS) {
    throw new UsageError(
      `the start is more than ${ACCEPT_MAX_MS / DAY_MS}d ahead: give an earlier one`,
    );
  }
  const windows = cron === undefined ? undefined : { cron, zone, durationMs };
  const endsAtMs = startMs + (windows ? RECURRING_MS : durationMs);
  if (endsAtMs <= createdAtMs) {
    throw new UsageError(
      `the silence would have ended at ${isoTime(endsAtMs)}: give a later start`,
    );
  }
  const times = {
    createdAtMs,
    endsAtMs,
    windows,
    ...(startMs > createdAtMs && { startsAtMs: startMs }),
  };
  const period = periodAt({ ...times, author: "", comment: "" }, createdAtMs);
  if (period !== undefined) return { ...times, ...period };
  throw new UsageError(`the cron expression ${JSON.stringify(cron)} names no time in the future`);
}
