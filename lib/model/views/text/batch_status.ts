/**
 * Formats the status of a batch for people: its target, expiry, cancellation and roll-out, and the
 * headings over the members that did not report.
 * @module
 */
import { formatAddress } from "../../../base/address.ts";
import { printable } from "../../../base/printable.ts";
import type { BatchInfo, BatchState, NameConflict } from "../read_model.ts";
import type { NodeResults } from "../node_results.ts";
import { memberStateName, type RolloutStanding, type SkipReason } from "../../progress.ts";
import type { Target } from "../../target.ts";
import { foldNames, sortNames } from "../name_list.ts";
import { DOWN } from "../view/labels.ts";
import { plural, unreachedWord } from "./counts.ts";
import { ageText, isoSeconds } from "./times.ts";
import { waitText } from "./waits.ts";

/** Maximum number of lines with reasons for refusals; one more line counts the rest. */
const REFUSAL_LINES_MAX = 20;

/** The heading over the members that skipped a batch, by reason. */
const SKIPPED: Readonly<Record<SkipReason, string>> = {
  rollout_stopped: "skipped, the roll-out stopped before their stage",
  cancelled: "skipped, cancelled before they started",
  expired: "skipped, the batch expired before they answered",
  not_targeted: "skipped, no longer in the target because their tags changed",
  not_alive: "left out, failed or suspect",
};

/**
 * The heading for the members in this state that have no report. Undefined if the member has reported, or has
 * refused the batch. Refusals are listed separately with their reasons.
 */
export function missingHead(progress: NodeResults, noun = "node"): string | undefined {
  switch (progress.state) {
    case "done":
    case "refused":
      return undefined;
    case "pending":
      return "not answered";
    case "running":
      if (progress.waitsFor) {
        return `not answered, ${printable(waitText(progress.waitsFor, progress.blocker))}`;
      }
      return progress.awayMs ? "not answered, running a detached action" : "not answered, running";
    case "unreached":
      return unreachedHead(memberStateName(progress.memberState), noun);
    case "skipped":
      return SKIPPED[progress.reason];
    default:
      return progress satisfies never;
  }
}

function unreachedHead(state: string, noun: string): string {
  if (noun !== "member") return `unreached, ${state}`;
  if (state === "failed") return DOWN;
  return `${DOWN}, ${state === "alive" ? "or does not answer" : state}`;
}

/** The names of the members without a report, a line for each state. */
export function missingLines(nodes: readonly NodeResults[], noun = "node"): string[] {
  const byHead = new Map<string, string[]>();
  for (const progress of nodes) {
    const head = missingHead(progress, noun);
    if (head === undefined) continue;
    const names = byHead.get(head) ?? [];
    byHead.set(head, names);
    names.push(printable(progress.node));
  }
  return sortNames(byHead.keys()).map((head) => {
    const names = byHead.get(head) ?? [];
    return `${head} (${names.length}): ${foldNames(names).join(", ")}`;
  });
}

/** The heading over the members that the target selects and that left. */
export function leftHead(isOwed: boolean): string {
  return `left the cluster, ${isOwed ? "runs the batch if it returns" : "not asked"}`;
}

/**
 * The line that names the members that the target selects and that left; none if there are none. `owed` are the
 * members that are still to run the batch.
 */
export function leftLines(state: BatchState | undefined, owed?: ReadonlySet<string>): string[] {
  const left = state?.left ?? [];
  if (left.length === 0) return [];
  const names = left.map(printable);
  return [
    `${leftHead(left.some((name) => owed?.has(name)))} (${names.length}): ${
      foldNames(names).join(", ")
    }`,
  ];
}

/**
 * The names of the members that refuse the batch, a line for each reason, the most common first.
 * If there are many reasons and not `verbose`, the last line counts the rest.
 */
export function refusalLines(
  nodes: readonly NodeResults[],
  { verbose = false }: { readonly verbose?: boolean },
): string[] {
  const byReason = new Map<string, string[]>();
  for (const progress of nodes) {
    if (progress.state !== "refused") continue;
    const names = byReason.get(progress.reason) ?? [];
    byReason.set(progress.reason, names);
    names.push(printable(progress.node));
  }
  const sorted = [...byReason].toSorted(([, a], [, b]) => b.length - a.length);
  const shown = verbose ? sorted.length : REFUSAL_LINES_MAX;
  const lines = sorted.slice(0, shown).map(([reason, names]) =>
    `refused (${names.length}): ${foldNames(names).join(", ")}: ${printable(reason)}`
  );
  const rest = sorted.slice(shown);
  if (rest.length === 0) return lines;
  const count = rest.reduce((sum, [, names]) => sum + names.length, 0);
  return [...lines, `refused (${count}): ${rest.length} more reasons: -v shows all`];
}

/** The line that names the members whose results may still change; none if there are none. */
export function provisionalLines(nodes: readonly NodeResults[], noun = "node"): string[] {
  const names = nodes.filter((progress) => progress.state === "done" && progress.provisional)
    .map(({ node }) => printable(node));
  if (names.length === 0) return [];
  const listed = foldNames(names).join(", ");
  return [`provisional, the ${noun} could not store its results (${names.length}): ${listed}`];
}

/** The names of the members that ran the batch out of order or under a silence, a line for each note. */
export function orderLines(nodes: readonly NodeResults[]): string[] {
  const noted = nodes.flatMap((progress) =>
    progress.state === "done" ? progress.notes?.map((note) => ({ ...progress, note })) ?? [] : []
  );
  return Array.from(Map.groupBy(noted, ({ note }) => note), ([note, members]) => {
    const names = foldNames(members.map(({ node }) => printable(node))).join(", ");
    return `${printable(note)} (${members.length}): ${names}`;
  });
}

/** Who sent a batch: its signing key, which is verified, or else its token, or the local user. */
export function senderText({ signer, sender }: BatchState): string | undefined {
  if (signer !== undefined) return `key ${signer}`;
  return sender?.token === undefined ? sender?.user : `token ${sender.token}`;
}

/** Formats a target: `role=web,zone!=b`, `nodes a,web-*`, both joined by `and`, or `all`. */
export function targetText({ where, nodes = [] }: Target): string {
  const isList = nodes.length > 0 && /[\s,]/.test(where ?? "");
  const parts = [
    ...(where === undefined ? [] : [isList ? `(${where})` : where]),
    ...(nodes.length === 0 ? [] : [`nodes ${foldNames(nodes).join(",")}`]),
  ];
  return parts.length === 0 ? "all" : parts.join(" and ");
}

/**
 * The line that names the members that are still to run a batch, and until when, without a newline;
 * none if there are none. With the present Unix time, it says for how long.
 */
export function owedLines(
  owed: ReadonlySet<string>,
  state: BatchState | undefined,
  nowMs?: number,
): string[] {
  if (owed.size === 0 || state?.expiresAtMs === undefined) return [];
  const until = state.expiresAtMs === 0
    ? ", which never expires"
    : nowMs !== undefined && nowMs < state.expiresAtMs
    ? `, for ${ageText(state.expiresAtMs - nowMs)} more`
    : `, until ${isoSeconds(state.expiresAtMs)}`;
  const names = foldNames([...owed].map(printable)).join(", ");
  return [`still to run the batch${until} (${owed.size}): ${names}`];
}

/** The line that names the origin if the daemon has only its own results; none otherwise. */
export function partialLines(
  { origin, partial, originUnreached }: BatchState,
  batchId: string,
  noun = "node",
): string[] {
  if (partial !== true) return [];
  if (origin === undefined) {
    return [`partial results: this daemon no longer has the results of the other ${noun}s`];
  }
  const name = printable(origin);
  if (originUnreached) {
    return [`partial results: ${name} has the results of all ${noun}s, and does not answer`];
  }
  const command = `gcheck results ${printable(batchId)}`;
  return [`partial results: only ${name} has the results of all ${noun}s: run "${command}" there`];
}

interface StateOptions {
  readonly nowMs: number;
  readonly isShort?: boolean;
  readonly terminal?: boolean;
}

/**
 * The state column of the batch list, such as `stage 1/4`, `2 still to run it, expires in 14m` or `finished`.
 * It ends with the number of members that wait. With `isShort`, it is a stage or a single word.
 *
 * A roll-out or a sample ends when all reachable members have finished. A member that returns later does not
 * run it, so a terminal calls it `incomplete`.
 */
export function stateText(batch: BatchInfo, options: StateOptions): string {
  const state = describeState(batch, options);
  const waiting = batch.counts?.waiting;
  if (waiting === undefined || batch.cancelled) return state;
  return options.isShort ? "waiting" : `${state}, ${waiting} waiting`;
}

function describeState(
  batch: BatchInfo,
  { nowMs, isShort = false, terminal = false }: StateOptions,
): string {
  const { cancelled, rollout, held = false, expiresAtMs, counts } = batch;
  if (cancelled) return "cancelled";
  if (rollout?.stopped === true) {
    const word = rollout.paused ? "paused" : "stopped";
    return isShort ? word : `${word} at stage ${rollout.stage}/${rollout.stages}`;
  }
  const leftMs = (expiresAtMs ?? 0) - nowMs;
  const expired = expiresAtMs !== 0 && leftMs <= 0;
  if (counts !== undefined && counts.owed === 0) {
    const { answered, targeted, refused, skipped, unreached } = counts;
    const ended = answered + refused + (held ? unreached : 0) + (expired ? 0 : skipped);
    if (ended === targeted) {
      if (unreached === 0) return "finished";
      if (isShort) return "incomplete";
      return terminal ? `incomplete, ${unreached} ${DOWN}` : `finished, ${unreached} unreached`;
    }
  }
  if (expired) return "expired";
  if (rollout !== undefined && isOpen(batch)) return `stage ${rollout.stage}/${rollout.stages}`;
  if (isShort) return counts === undefined ? "unknown" : "open";
  const expiry = expiresAtMs === 0 ? "never expires" : `expires in ${shortAgeText(leftMs)}`;
  const owed = counts?.owed ?? 0;
  return owed === 0 ? expiry : `${owed} still to run it, ${expiry}`;
}

/** Whether members of a batch have neither reported nor skipped it. */
export function isOpen({ counts }: BatchInfo): boolean {
  return counts !== undefined &&
    counts.answered + counts.skipped + counts.refused < counts.targeted;
}

/** The lines under a batch's table, without newlines: that it was cancelled, or its stage. */
export function batchStateLines(
  { cancelled, rollout, conflicts = [], unjoinedPeers }: BatchState,
  hasUnanswered: boolean,
  noun = "node",
): string[] {
  const lines = [
    ...unjoinedLines(unjoinedPeers),
    ...conflicts.map((conflict) => printable(conflictText(conflict))),
    ...(cancelled ? ["cancelled: nothing more was started"] : []),
  ];
  if (rollout === undefined || cancelled) return lines;
  if (rollout.objection !== undefined) {
    return [
      ...lines,
      `roll-out stopped to keep a member serving: ${printable(rollout.objection)}`,
      "repair the members that are not healthy and resume, or use smaller stages",
    ];
  }
  if (rollout.paused) {
    return [...lines, `roll-out paused at stage ${rollout.stage} of ${rollout.stages}`];
  }
  if (rollout.stopped) return [...lines, `roll-out stopped at ${stageText(rollout, noun)}`];
  return hasUnanswered ? [...lines, `roll-out at ${stageText(rollout, noun)}`] : lines;
}

/** Formats an age in its largest whole unit: `3d`, `50m`, `4s`. */
export function shortAgeText(ageMs: number): string {
  return /^\d+[a-z]/.exec(ageText(ageMs))![0];
}

/** The line that says that the daemon is not in its cluster; none if it is. */
export function unjoinedLines(peers: readonly string[] | undefined): string[] {
  if (peers === undefined) return [];
  const names = peers.map(printable).join(", ");
  return [`the daemon has not joined its cluster: no peer of -peers was reached (${names})`];
}

/** The line about a name that two live nodes have. */
export function conflictText({ name, member, other }: NameConflict): string {
  return `name conflict: the nodes at ${formatAddress(member)} and ${
    formatAddress(other)
  } are both ` +
    `named ${JSON.stringify(name)}, and only one of them takes part in this batch`;
}

function stageText(
  { stage, stages, failures, maxFailures }: RolloutStanding,
  noun: string,
): string {
  const nodes = plural(failures, noun);
  return `stage ${stage} of ${stages}: ${nodes} failed or ${unreachedWord(noun)}, ` +
    `-max-failures allows ${maxFailures}`;
}
