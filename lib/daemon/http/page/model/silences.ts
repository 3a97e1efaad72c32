/**
 * The kinds of silences in words, and the silence that applies to a problem.
 * @module
 */
import type { MemberStatusRecord } from "../../../../model/views/records/fleet_records.ts";
import type { ScheduleRecord } from "../../../../model/views/records/schedule_records.ts";
import {
  covers,
  coversMember,
  type Silenced,
  type SilenceRecord,
} from "../../../../model/views/silence_model.ts";
import { isPattern } from "../../../../model/node_patterns.ts";
import { checksOf } from "./cells.ts";
import { counted, listText, scopeText } from "./words.ts";

/** For each kind: its name, the state of what it covers, and the button that ends it. */
export const KINDS = {
  maintenance: { noun: "maintenance", state: "in maintenance", end: "End maintenance" },
  ack: { noun: "acknowledgement", state: "acknowledged", end: "Withdraw" },
  silence: { noun: "silence", state: "silenced", end: "End silence" },
  accept: { noun: "acceptance", state: "accepted", end: "Withdraw" },
} as const;

/** The label, confirmation question and success message of a button. */
export interface ActionWords {
  readonly label: string;
  readonly submit?: string;
  readonly question: string;
  readonly done: string;
}

type DrainedMember = Pick<MemberStatusRecord, "node" | "drain">;

/** The button that removes a whole silence, as `gcheck silence remove` does. */
export function describeRemoval(
  silence: SilenceRecord,
  members: readonly DrainedMember[] = [],
  silences: readonly SilenceRecord[] = [],
): ActionWords {
  const { kind, active, cron, nodes, target } = silence;
  const { noun, state, end } = KINDS[kind];
  const scope = scopeText(silence);
  const drained = members.filter(({ node, drain }) =>
    kind === "maintenance" && drain === "failed" && coversMember(silence, node)
  ).map(({ node }) => node);
  const others = silences.filter(({ id }) => kind === "maintenance" && id !== silence.id);
  const staying = members.map(({ node }) => node)
    .filter((node) => coversMember(silence, node) && isInMaintenance(others, node));
  const effects =
    (staying.length > 0 ? `Still in another maintenance: ${listText(staying)}. ` : "") +
    "Alerts and repairs may start where nothing else blocks them." +
    (drained.length > 0
      ? ` The drain of a failed roll-out may end too: ${listText(drained)}.`
      : "");
  if (cron !== undefined) {
    return {
      label: "Remove all windows",
      question: `This deletes the recurring rule "${cron}" for ${scope}, with ` +
        (active ? `its current window and all future ones. ${effects}` : "all its future windows."),
      done: "The rule is removed.",
    };
  }
  if (!active) {
    return {
      label: "Cancel",
      submit: "Remove the plan",
      question: `Will not be ${state} as planned: ${scope}.`,
      done: "It is cancelled.",
    };
  }
  const isOfOne = target === undefined && nodes?.length === 1 && !isPattern(nodes[0]!);
  return {
    label: kind === "maintenance" && !isOfOne ? "End for all its members" : end,
    question: `This ${noun} ends: ${scope}. ${effects}`,
    done: "It has ended.",
  };
}

/**
 * The button that does what `gcheck maintenance end -nodes NAME` does, and why that would be refused. Undefined
 * if there is nothing to end.
 */
export function describeMaintenanceEnd(
  silences: readonly SilenceRecord[],
  { node, drain }: DrainedMember,
): (ActionWords & { readonly refusal?: string }) | undefined {
  const ending = listMaintenances(silences, node);
  const isDrained = drain === "failed";
  if (ending.length === 0 && !isDrained) return undefined;
  const sentences = [
    ending.length === 1 && `The maintenance of ${node} ends, and that of no other member.`,
    ending.length > 1 &&
    `All ${counted(ending.length, "maintenance")} of ${node} end, and those of no other member.`,
    ending.length > 0 && "Alerts and repairs may start.",
    isDrained && "The drain of its failed roll-out ends.",
    `Load balancers use ${node} again if its checks pass.`,
  ];
  return {
    label: isDrained ? "End drain" : KINDS.maintenance.end,
    question: sentences.filter(Boolean).join(" "),
    done: `The ${isDrained ? "drain" : "maintenance"} has ended.`,
    ...ending.some(({ cron }) => cron !== undefined) && {
      refusal:
        "This maintenance recurs: wait for the end of its window, or remove all its windows.",
    },
  };
}

/**
 * The silence that shows that somebody knows about a problem. A silence that only blocks repairs does not
 * count.
 */
export function silenceOf(
  silences: readonly SilenceRecord[],
  problem: Silenced,
): SilenceRecord | undefined {
  return silences.find((silence) =>
    silence.active && silence.effects.some((effect) => effect !== "repairs") &&
    covers(silence, problem)
  );
}

/** Whether a member is in maintenance now. */
export function isInMaintenance(silences: readonly SilenceRecord[], node: string): boolean {
  return listMaintenances(silences, node).length > 0;
}

function listMaintenances(silences: readonly SilenceRecord[], node: string): SilenceRecord[] {
  return silences.filter((each) =>
    each.kind === "maintenance" && each.active && coversMember(each, node)
  );
}

/** An error of the API about a silence, with the labels of the form in place of the names of fields. */
export function nameFormFields(message: string): string {
  const labels = new Map([["for", "Duration"], ["nodes", "Members"], ["comment", "Comment"]]);
  return message.replace(/; if you mean it, give "force": true/, "")
    .replace(/^field (\w+)(?=:)/, (_, name) => labels.get(name) ?? name)
    .replace(/(?<=needs |shorten )"(\w+)"/, (all, name) => labels.get(name) ?? all);
}

/** The silences that cover a schedule or one of its checks, or else `check`, on one of these members. */
export function silencesOf(
  silences: readonly SilenceRecord[],
  schedule: ScheduleRecord,
  members: readonly MemberStatusRecord[],
  check?: string,
): SilenceRecord[] {
  const checks = check === undefined
    ? [undefined, ...checksOf(schedule).map(({ name }) => name)]
    : [check];
  return silences.filter((silence) => {
    const nodes = members.map(({ node }) => node).filter((node) => coversMember(silence, node));
    // Only the problems of an acknowledgement differ between its members.
    return (silence.problems ? nodes : nodes.slice(0, 1)).some((node) =>
      checks.some((check) => covers(silence, { node, schedule: schedule.name, check }))
    );
  });
}
