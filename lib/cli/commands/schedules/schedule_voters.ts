/**
 * Chooses the voters that `schedule add` writes into a definition.
 * @module
 */
import { UsageError } from "../../../base/errors.ts";
import { isTooOld } from "../../../base/features.ts";
import { VOTERS_MAX } from "../../../model/schedule_codec.ts";
import {
  type Definition,
  hasNamedVoters,
  type VoterChoice,
} from "../../../operations/schedules/definition.ts";
import { chooseVoters, quorumSize } from "../../../operations/schedules/rosters.ts";
import type { MemberInfo } from "../../../model/views/read_model.ts";
import { lacksMajority, type ScheduleInfo } from "../../../model/views/schedule_model.ts";
import { warn } from "../../safety_checks.ts";
import type { ContextWith } from "../context.ts";

/** The value of `-arbiters` that leaves the choice to the cluster, unless a member has this name. */
export const AUTO = "auto";

/** What `add` knows of a schedule and the cluster. */
export interface VoterFacts {
  readonly name: string;
  /** The counter of the new version. */
  readonly version: number;
  readonly members: readonly MemberInfo[];
  /** The present version and its state; absent if the schedule is new. */
  readonly before: Definition | undefined;
  readonly info: ScheduleInfo | undefined;
}

/** The initial voters of a definition, and whether they were named or chosen automatically. */
export interface FirstVoters {
  readonly arbiters: readonly string[];
  readonly choice: VoterChoice;
}

/**
 * Chooses the voters. Without `-arbiters`, an existing schedule keeps its voters and their successors.
 * Choosing again from the members that seem alive would give each side of a partition its own voters.
 * Raises `UsageError`.
 */
export function chooseFirstVoters(
  context: ContextWith<"arbiters">,
  facts: VoterFacts,
): FirstVoters {
  const { name, version, before, info } = facts;
  const able = facts.members.filter((each) => each.runsGossipcheck && !isTooOld(each));
  const alive = able.filter(({ state }) => state === "alive");
  const isAlive = (voter: string) => alive.some((member) => member.name === voter);
  const given = [...new Set(context.settings.arbiters)].sort();
  const isAuto = given.join() === AUTO && !able.some((member) => member.name === AUTO);
  const named = isAuto ? [] : requireMembers(given, able);
  const first = before?.brakes.arbiters ?? [];
  const present = info?.brakes.arbiters ?? first;
  const isBlocked = info !== undefined && lacksMajority(info);

  // Named voters that are merely down are kept, so that the concurrency limit stays in force.
  const isKept = named.length > 0
    ? [first, present].every((names) => names.join() === named.join()) &&
      !(isBlocked && named.filter(isAlive).length >= quorumSize(named))
    : first.length > 0 && !(isAuto && isBlocked);
  const isNamed = given.length > 0 ? !isAuto : isKept && hasNamedVoters(before!);
  const survivors = alive.filter((member) => present.includes(member.name));
  const next = isKept ? present : isNamed ? named : chooseVoters(name, alive, survivors);

  const down = next.filter((voter) => !isAlive(voter));
  const isLost = next.length - down.length < quorumSize(next);
  if (down.length > 0) {
    const remedy = isLost || isNamed
      ? "name others with -arbiters only if they are lost for good, and never during a partition"
      : "they will be replaced automatically";
    const effect = isLost ? ", so no member repairs" : "";
    const subject = `schedule ${name} has voters that are not alive`;
    warn(context, `${subject}: ${down.join(", ")}${effect}; ${remedy}`);
  } else if (isNamed && next.length < 3 && alive.length >= 3) {
    warn(context, "no member repairs while a voter is down: name three or five with -arbiters");
  }
  if (isBlocked && !isKept) {
    warn(context, "the new voters may not know of running and failed repairs");
  }
  const since = isKept || before === undefined ? before?.choice?.since ?? 0 : version;
  return { arbiters: isKept ? first : next, choice: { named: isNamed, since } };
}

function requireMembers(names: string[], able: readonly MemberInfo[]): string[] {
  const unknown = names.find((name) => !able.some((member) => member.name === name));
  if (unknown !== undefined) {
    const shown = JSON.stringify(unknown);
    throw new UsageError(`flag -arbiters: no member that runs schedules is named ${shown}`);
  }
  if (names.length <= VOTERS_MAX) return names;
  throw new UsageError(`flag -arbiters has ${names.length} names; maximum ${VOTERS_MAX}`);
}
