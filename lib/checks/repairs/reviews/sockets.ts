/**
 * Decides whether a socket that was active before a change listens as its files say afterwards. Only its state
 * counts, and not what an action has run.
 * @module
 */
import type { Check } from "../../../model/check.ts";
import type { ProbeContext } from "../../check_type.ts";
import type { LoadedUnit } from "../../probes/loaded_units.ts";
import { runScript } from "../../probes/programs.ts";
import { RUNNING_STATES, unitName } from "../../probes/service_managers.ts";
import { listDependents } from "../../probes/unit_relations.ts";
import {
  findClosedAddress,
  findListenerKey,
  findSocketHolder,
} from "../../probes/unit_triggers.ts";
import { findServiceTraits } from "../restarts.ts";
import type { ReviewFinding } from "./review.ts";

type SocketProblem = Pick<ReviewFinding, "problem" | "isWarning">;

/** An active socket before a change. */
export interface SocketBefore extends LoadedUnit {
  /** The running units that stop if it is restarted, with its service. */
  readonly dependents: readonly string[];
  /** An address on which it did not listen. */
  readonly closed: string | undefined;
}

/** A socket before and after a change, and the checks of the role. */
export interface ChangedSocket {
  readonly before: SocketBefore;
  readonly now: LoadedUnit;
  readonly checks: readonly Check[];
}

/** Adds what the review needs to the state of an active socket. Rejects with `HostError`. */
export async function readSocketBefore(
  unit: LoadedUnit,
  context: ProbeContext,
): Promise<SocketBefore> {
  const dependents = await listDependents(unit.name, context);
  return { ...unit, dependents, closed: await findClosedAddress(unit.name, context) };
}

/** Resolves with what is wrong with a socket after its change, if anything. Rejects with `HostError`. */
export async function reviewSocket(
  socket: ChangedSocket,
  context: ProbeContext,
): Promise<Omit<ReviewFinding, "concerns"> | undefined> {
  const { before, now: { name, loadState, activeState } } = socket;
  if (loadState !== "loaded") return undefined;
  const found = RUNNING_STATES.includes(activeState)
    ? await reviewActive(socket, context)
    : await reviewStopped(socket, context);
  if (found === undefined || found.isWarning) return found;
  const dependents = [...new Set([...before.dependents, ...await listDependents(name, context)])];
  return { ...found, restart: { unit: name, dependents } };
}

/** An action may have stopped the socket on purpose. That is a failure only if a fact shows that it must listen. */
async function reviewStopped(
  { before, now, checks }: ChangedSocket,
  context: ProbeContext,
): Promise<SocketProblem | undefined> {
  const own = checks.flatMap((check) => (check.skip ? undefined : findServiceTraits(check)) ?? [])
    .filter(({ name }) => now.names.includes(unitName(name)));
  const mustRun = own.some(({ mustRun }) => mustRun);
  const isEnabled = now.unitFileState === "enabled";
  const wasDisabled = before.unitFileState === "enabled" && !isEnabled;
  if (!mustRun && (wasDisabled || own.some(({ mayRun }) => !mayRun))) return undefined;
  const holder = await findSocketHolder(now.name, context);
  const isNeeded = mustRun || isEnabled || now.activeState === "failed" || holder !== undefined;
  const advice = [
    ...holder === undefined ? [] : [
      `it cannot start while ${holder} runs, so name the check in the "restart_after" of ${now.name}`,
    ],
    ...mustRun ? [] : ['if it should be stopped, add a service check of it with "running: false"'],
  ];
  const problem = [`${now.name} was active, and is now ${now.activeState}`, ...advice].join("; ");
  return { problem, isWarning: !isNeeded };
}

async function reviewActive(
  socket: ChangedSocket,
  context: ProbeContext,
): Promise<SocketProblem | undefined> {
  const { before, now } = socket;
  const { name } = now;
  const advice = `name the check in the "restart_after" of ${name}`;
  const closed = await findClosedAddress(name, context);
  if (closed !== undefined) {
    const problem = `${name} does not listen on ${closed}; ${advice}`;
    return { problem, isWarning: closed === before.closed };
  }
  if (now.activeSince !== before.activeSince) return undefined;
  // systemd opens an address, and sets the permissions of a path, only when the socket starts.
  const added = now.addresses.filter((each) => !before.addresses.includes(each));
  const removed = before.addresses.filter((each) => !now.addresses.includes(each));
  const oldKeys = removed.flatMap((each) => findListenerKey(each) ?? []);
  const rebound = added.find((each) => oldKeys.includes(findListenerKey(each) ?? ""));
  if (rebound !== undefined) return { problem: `${name} does not listen on ${rebound}; ${advice}` };
  const access = await findOldAccess(socket, context);
  if (access !== undefined) return { problem: `${access}; ${advice}` };
  if (added.length + removed.length === 0) return undefined;
  const problem = `${name} has not restarted, and may still have its old addresses; ${advice}`;
  return { problem, isWarning: true };
}

/** Describes a changed `SocketMode=`, `SocketUser=` or `SocketGroup=` that a path of the socket does not have. */
async function findOldAccess(
  { before, now }: ChangedSocket,
  context: ProbeContext,
): Promise<string | undefined> {
  const formats = { SocketMode: "%a", SocketUser: "%U %u", SocketGroup: "%G %g" } as const;
  const paths = now.addresses.flatMap((each) => /^(\/.*) \(\w+\)$/.exec(each)?.[1] ?? []);
  for (const key of Object.keys(formats) as (keyof typeof formats)[]) {
    const wanted = now.access[key];
    if (wanted === "" || wanted === before.access[key]) continue;
    for (const path of paths) {
      const output = await runScript('stat -L -c "$1" -- "$2"', [formats[key], path], context);
      const found = output.stdout.trim().split(" ");
      if (output.code !== 0 || found.includes(wanted.replace(/^0+(?=\d)/, ""))) continue;
      return `${path} has ${found[0]}, and not the ${key}=${wanted} of ${now.name}`;
    }
  }
  return undefined;
}
