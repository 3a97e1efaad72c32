/**
 * What the filter selects from the status. The overview, the grid and the members take all their counts and
 * colours from this selection.
 * @module
 */
import type {
  CheckStateRecord,
  MemberStatusRecord,
  StatusRecord,
} from "../../../../model/views/records/fleet_records.ts";
import type { ScheduleRecord } from "../../../../model/views/records/schedule_records.ts";
import { coversMember, type SilenceRecord } from "../../../../model/views/silence_model.ts";
import type { PageQuery } from "../data/route.ts";
import { checksOf } from "./cells.ts";
import { finds } from "./search.ts";
import { isInMaintenance, KINDS, silenceOf } from "./silences.ts";
import { isRepairing, memberLabel, outcomeTone, succeeded, TONES } from "./tones.ts";

/** A status with only the selected members and checks. A member's `standing` is that of these checks. */
export interface SelectedStatus extends StatusRecord {
  /** The members that a search has found by their own name or state. They have all their checks. */
  readonly named: readonly MemberStatusRecord[];
  /** The schedules of which only some checks are selected. */
  readonly partial: ReadonlySet<string>;
}

/** By schedule: the names of some of its checks. */
type CheckNames = Map<string, Set<string>>;

/**
 * Applies `text` and `schedule` of a query. The daemon has already applied `target` and `nodes` to the members.
 *
 * A search selects each member, check and result that has the text in its name, title, state or reason. A member
 * brings its checks, a check its members, and a result its member and its check.
 */
export function selectStatus(status: StatusRecord, query: PageQuery): SelectedStatus {
  const { target, nodes, text, schedule } = query;
  if (!target && !nodes && !text && !schedule) return { ...status, named: [], partial: new Set() };
  const offered = status.schedules.filter(({ name }) => !schedule || name === schedule);
  const members = status.nodes.filter(({ schedules }) => !schedule || schedules.includes(schedule));
  const silences = status.silences ?? [];
  const named = members.filter((member) => findsMember(text, member, silences));
  const checks: CheckNames = new Map(offered.map(({ name }) => [name, new Set()]));
  const found = new Set(named);
  const applied = new Set(named.flatMap(({ schedules }) => schedules));
  for (const each of offered) {
    const matching = checksOf(each).filter(({ name: check, title }) =>
      text && finds(text, { schedule: each.name, check, title })
    );
    for (const { name } of applied.has(each.name) ? checksOf(each) : matching) {
      checks.get(each.name)!.add(name);
    }
    for (const member of matching.length > 0 ? members : []) {
      if (member.schedules.includes(each.name)) found.add(member);
    }
  }
  for (const member of text ? members : []) {
    for (const result of member.results.filter(({ schedule }) => checks.has(schedule))) {
      if (!findsResult(text!, { member, result, silences })) continue;
      found.add(member);
      checks.get(result.schedule)!.add(result.check!);
    }
  }
  const shown = offered.filter(({ name }) => checks.get(name)!.size > 0);
  const isPartial = (each: ScheduleRecord) =>
    checksOf(each).some(({ name }) => !checks.get(each.name)!.has(name));
  const partial = new Set(shown.filter(isPartial).map(({ name }) => name));
  const whole = new Set(schedule ? [] : named);
  const selected = members.filter((member) => found.has(member))
    .map((member) => whole.has(member) ? member : narrowMember(member, checks, partial));
  const namedNodes = new Set(text || nodes ? named.map(({ node }) => node) : []);
  return {
    ...status,
    nodes: selected,
    schedules: shown.map((each) => narrowSchedule(each, checks.get(each.name)!)),
    silences: silences.filter((silence) =>
      selected.some(({ node }) => coversMember(silence, node))
    ),
    named: selected.filter(({ node }) => namedNodes.has(node)),
    partial,
  };
}

/** The silences of a selection that its filter names, or whose member it names. */
export function listFoundSilences(
  { silences = [], nodes, named }: SelectedStatus,
  text: string | undefined,
): SilenceRecord[] {
  return silences.filter((silence) =>
    finds(text, { ...silence, title: KINDS[silence.kind].state, reason: silence.comment }) ||
    named.some(({ node }) => coversMember(silence, node)) ||
    nodes.some(({ node, results }) =>
      results.some((result) => silenceOf([silence], { node, ...result }))
    )
  );
}

/** The state of a member that fails is that of its results, so that `failing` selects only those. */
function findsMember(
  text: string | undefined,
  member: MemberStatusRecord,
  silences: readonly SilenceRecord[],
): boolean {
  const { node, standing, results, drain } = member;
  const states = [
    (standing !== "failing" || results.every(succeeded)) && memberLabel(member),
    isInMaintenance(silences, node) && KINDS.maintenance.state,
    drain && "drained",
  ];
  return finds(text, { node, reason: member.reason }) ||
    states.some((title) => title && finds(text, { title }));
}

function findsResult(
  text: string,
  { member, result, silences }: {
    readonly member: MemberStatusRecord;
    readonly result: CheckStateRecord;
    readonly silences: readonly SilenceRecord[];
  },
): boolean {
  if (finds(text, result)) return true;
  if (member.stale) return false;
  const silence = silenceOf(silences, { node: member.node, ...result });
  const states = [
    TONES[outcomeTone(result)],
    isRepairing(member, result) && TONES.busy,
    result.flapping && "flapping",
    silence && KINDS[silence.kind].state,
  ];
  return states.some((title) => title && finds(text, { title }));
}

function narrowSchedule(schedule: ScheduleRecord, names: ReadonlySet<string>): ScheduleRecord {
  const isSelected = ({ name }: { readonly name: string }) => names.has(name);
  const staged = schedule.staged_checks?.filter(isSelected);
  return { ...schedule, checks: schedule.checks.filter(isSelected), staged_checks: staged };
}

function narrowMember(
  member: MemberStatusRecord,
  checks: CheckNames,
  partial: ReadonlySet<string>,
): MemberStatusRecord {
  const hasSchedule = (name: string) => Boolean(checks.get(name)?.size);
  const isSelected = ({ schedule, check }: Pick<CheckStateRecord, "schedule" | "check">) =>
    checks.get(schedule)?.has(check!) ?? false;
  // A truncated summary ends with one result that represents the remaining checks.
  const mayHideSelected = ({ schedule, check }: CheckStateRecord) =>
    check === "(more)" && hasSchedule(schedule) &&
    (!partial.has(schedule) || checks.get(schedule)!.size >
        member.results.filter((each) => each.schedule === schedule && isSelected(each)).length);
  const results = member.results.filter((each) => isSelected(each) || mayHideSelected(each));
  const repairing = member.repairing.filter(isSelected);
  const lacking = [...member.overdue ?? [], ...member.waiting ?? []].some(hasSchedule);
  const passes = results.every(succeeded) && repairing.length === 0;
  const isFailing = member.standing === "failing";
  return {
    ...member,
    standing: isFailing && passes ? lacking ? "overdue" : "ok" : member.standing,
    schedules: member.schedules.filter(hasSchedule),
    results,
    repairing,
    repairs: member.repairs.filter(isSelected),
  };
}
