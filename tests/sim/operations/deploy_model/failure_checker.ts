/**
 * The other side of the guarantees: a good command succeeds.
 * @module
 */
import type { StageFailureRecord } from "../../../../lib/model/views/records/schedule_records.ts";
import type { Allowance } from "./allowances.ts";
import type { Violation } from "./checker.ts";
import { listFiles } from "./fleet.ts";
import {
  isBad,
  isFix,
  isRenamed,
  isRepeated,
  listApplied,
  listBroken,
  listLatecomers,
  listStrikes,
  listStruck,
  listUpdates,
} from "./queries.ts";
import { MEMBER_FAULTS } from "./story.ts";
import type { Command, Strike, Trace } from "./trace.ts";

/** How long a deployment waits for a changed member, by the manual. */
const ABSENCE_MS = 120_000;
/** The time between the question whether another server is healthy, and the change. */
const NOTICE_MS = 1_000;

/** Judges the exit code of a command. */
export function* checkGoodCommand(trace: Trace, command: Command): Generator<Violation> {
  const { end: { code }, line, source } = command;
  const isWanted = source === trace.wanted;
  if (code === 0 || (code === 1 && isWanted && isBad(trace))) return;
  // Allowance "stuck member": no release works there. `checkStuck` judges the others.
  if (code !== 2 && trace.round.outage?.stuck) return;
  // The end of the round shows whether there was really nothing to roll back.
  if (code === 2 && line.startsWith("rollback") && !isWanted) return;
  const absent = [
    ...listStruck(trace, command, [...MEMBER_FAULTS, "balancer lost"]),
    ...listLatecomers(trace, command),
  ];
  const allowance = code === 3
    ? absent.length > 0 && "left out"
    : findCommandAllowance(trace, command);
  const detail = `${line}: exit code ${code}`;
  yield {
    guarantee: chooseGuarantee(trace, command),
    rule: "a good command fails",
    detail,
    allowance,
  };
}

function chooseGuarantee(trace: Trace, command: Command): Violation["guarantee"] {
  if (isRepeated(trace, command)) return 5;
  if (isFix(trace)) return 4;
  return listBroken(trace).length > 0 ? 5 : 1;
}

/** Each of the failures in its JSON needs a reason. */
function findCommandAllowance(trace: Trace, command: Command): Allowance | undefined {
  const { record, source, end } = command;
  if (listApplied(trace).length > 0) return "overtaken by apply";
  const isOutdated = source !== trace.wanted &&
    end!.services.some(({ node }) => isRenamed(trace, node));
  if (isOutdated) return "renamed column";
  const failures = (record?.schedules ?? [record]).flatMap((it) => it?.failures ?? []);
  if (failures.length === 0) {
    // The JSON has no failure if a member cannot store a secret, or after `schedule rollback`.
    return listStrikes(trace, command, MEMBER_FAULTS).some(canFailChange)
      ? "struck during its change"
      : undefined;
  }
  const allowances = failures.map((failure) => findFailureAllowance(trace, command, failure));
  return allowances.includes(undefined) ? undefined : allowances[0];
}

function findFailureAllowance(
  trace: Trace,
  command: Command,
  { node, check, reason }: StageFailureRecord,
): Allowance | undefined {
  const { old, wanted, story } = trace;
  const strikes = listStrikes(trace, command, MEMBER_FAULTS);
  const isRemote = check === "balanced" || check === "backends";
  const own = strikes.filter((it) => isRemote || it.node === node);
  const isMeanwhile = ({ atMs }: Strike) => atMs >= trace.commands[0]!.startMs;
  if (own.filter(isMeanwhile).some(canFailChange)) return "struck during its change";
  const isFrozen = own.some(({ kind }) => isRemote || kind === "silence" || kind === "full disk");
  if (old.db.key !== wanted.db.key && isFrozen && (isRemote || check === "answers")) {
    return "locked out";
  }
  const hasBrokenBackend = story.balancer === "random" && listBroken(trace).length > 0;
  const isUnrelated = listFiles(old.app) === listFiles(wanted.app);
  if (check === "balanced" && hasBrokenBackend && isUnrelated) return "broken backend";
  const others = strikes.filter((it) => it.node !== node);
  // A member that is lost in the middle of a repair keeps its lease. The failure must name it, and a command that
  // frees the lease: `schedule resume` does so once it has expired.
  const isHeldUp = others.some((it) =>
    it.kind !== "silence" && it.isMidChange &&
    new RegExp(`gcheck forget ${it.node}|${it.node} .*gcheck schedule resume`).test(reason)
  );
  // A server that is the last one already must get no migration, since its release cannot follow.
  const migration = listUpdates(trace, "schema").find((it) => it.node === node);
  const out = others.filter(({ kind, isMidChange }) =>
    ["silence", "full disk"].includes(kind) || !isMidChange
  );
  const isLast = story.drains && new Set(out.map((it) => it.node)).size >= story.size - 1 &&
    !out.every(({ atMs }) => atMs + NOTICE_MS < migration?.atMs);
  return isHeldUp || isLast ? "last server" : undefined;
}

/** Whether a fault cannot be told from the effect of a bad change. */
function canFailChange({ kind, atMs, endMs, isMidChange }: Strike): boolean {
  if (kind === "silence") return false;
  if (kind === "power cut" || kind === "full disk") return true;
  return (kind === "kill" && isMidChange) || endMs - atMs >= ABSENCE_MS;
}
