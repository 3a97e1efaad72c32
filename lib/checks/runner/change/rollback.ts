/**
 * The two steps of a rollback: restore the files, and restart the services. Each step needs only the record
 * of the change, is safe to repeat, and cannot be cancelled. It rejects with `HostError` if it has not done
 * all its work, and `changes.ts` then retries it.
 * @module
 */
import { HostError } from "../../../base/errors.ts";
import { ACTION_OUTPUT_MAX_BYTES } from "../../../base/limits.ts";
import {
  type CallHost,
  type OrderEnd,
  runCall,
  runOrder,
  type WriterAccess,
} from "../../repairs/calls.ts";
import { programShell } from "../../repairs/plan_text.ts";
import type { ProgramOperation } from "../../repairs/repair.ts";
import { forFiles, RELOAD_UNITS } from "../../repairs/unit_reload.ts";
import { unitProgram } from "../../repairs/units.ts";
import { endText } from "../../../model/check.ts";
import type { Host } from "../../../base/platform/host.ts";
import { pause } from "../../../base/platform/on_abort.ts";
import type { Timers } from "../../../base/platform/runtime.ts";
import { hasSucceeded } from "../actions/ended_action.ts";
import type { Owed } from "../actions/owed.ts";
import type { BootView } from "../actions/reboots.ts";
import type { ReplacedFiles } from "../replaced_files.ts";
import type { ProjectRunner } from "./projects.ts";
import {
  type ChangeEvent,
  type ChangeRecord,
  findFilesId,
  hasStartedSince,
  isWorking,
  listRollbackRestarts,
  listUnits,
  type RecordedService,
} from "./states.ts";
import { type RunUnitCommand, SETTLE_MS, sortForRestart, type Units } from "./units.ts";

/** What a rollback needs of its node. The optional parts are absent without a daemon. */
export interface RollbackParts {
  readonly host: Host;
  readonly timers: Timers;
  /** Aborts when the session ends. */
  readonly closing: AbortSignal;
  readonly units: Units;
  readonly owed: Pick<Owed, "oweRestart">;
  readonly writer?: WriterAccess;
  readonly docker?: CallHost["docker"];
  readonly boot?: BootView;
  readonly replaced?: Pick<ReplacedFiles, "markRolledBack">;
}

/**
 * The saved copy of an old file is missing. Its disk may be mounted later, or the copy is lost, as in /run
 * after a reboot.
 */
export class LostFileError extends HostError {}

/** Handles files that somebody has edited since a change wrote them. It needs the checks of a run. */
export interface EditReview {
  /** Whether the service's checks pass, and its `validate` accepts the present files. */
  servicePasses(): Promise<boolean>;
  /** Saves the files in the history, and calls `restore`. */
  save(paths: readonly string[], restore: () => Promise<void>): Promise<void>;
}

/**
 * Restores the old files. If a file was edited since the change, `review` decides what happens:
 * - An `EditReview`: the files stay if the service passes. Otherwise the edit is saved, and then overwritten.
 * - `undefined`: a run may still provide a review, so the step fails and is retried later.
 * - `"none"`: no review is coming. The files stay, because the edit cannot be saved.
 */
export async function restoreFiles(
  record: ChangeRecord,
  parts: RollbackParts,
  review: EditReview | "none" | undefined,
  onEditsRolledBack: (paths: readonly string[]) => void,
): Promise<ChangeEvent> {
  const { id, subjects = [] } = record;
  const order = (kind: "compare" | "restore") =>
    runOrder(parts, { change: findFilesId(record)!, steps: [{ kind }] }, record);
  const restore = async () => {
    throwIfFailed(await order("restore"));
    parts.replaced?.markRolledBack(id);
  };
  const { edited = [], changed } = throwIfFailed(await order("compare"));
  if (edited.length === 0) await restore();
  else if (review === undefined || parts.closing.aborted) {
    throw new HostError(`${edited[0]} was edited meanwhile, and the service is not checked yet`);
  } else if (review === "none" || await review.servicePasses()) {
    const reason = "its change was not verified, and stays since a file was edited meanwhile";
    if (!record.isAlone) await parts.owed.oweRestart("unread", subjects, reason);
    return { type: "kept" };
  } else {
    await review.save(edited, restore);
    onEditsRolledBack(edited);
  }
  if (record.changesUnits) {
    const restored = [...changed?.replaced ?? [], ...changed?.added ?? []];
    const reload = forFiles(RELOAD_UNITS, { restored, subscribers: record.restarts });
    await runProgram(record, parts, reload, "systemctl daemon-reload");
  }
  const read = (unit: string) =>
    parts.units.readService(record.services.find((it) => it.unit === unit) ?? { unit });
  const states = new Map(
    await Promise.all(
      listUnits(record).map(async (it) => [it, await read(it)] as const),
    ),
  );
  return { type: "restored", restarts: listRollbackRestarts(record, states, parts.boot?.id) };
}

/**
 * Reloads or restarts the services, so that they read the old files. A service that was down before the
 * change gets one attempt, and may fail.
 */
export async function restartServices(
  record: Pick<ChangeRecord, "id" | "timeoutMs" | "services" | "restarts" | "stopsServices">,
  parts: RollbackParts,
): Promise<ChangeEvent> {
  const { units, timers, closing } = parts;
  const run: RunUnitCommand = (command, unit) =>
    runProgram(record, parts, unitProgram(command, unit), `the ${command} of ${unit}`);
  const runSteps = ({ unit }: RecordedService): ProjectRunner => ({
    run: (step) => runProgram(record, parts, step, `the update of ${unit}`),
    timeoutMs: record.timeoutMs,
  });
  if (record.stopsServices) {
    for (const service of record.restarts.filter(({ wasDown }) => wasDown)) {
      const { unit, project } = service;
      if (project) await units.projects.stop(project, runSteps(service));
      else if ((await units.read(unit)).state !== "stopped") await run("stop", unit);
    }
    return { type: "restarted" };
  }
  const errors: unknown[] = [];
  await units.recoverSockets(record.services, run).catch((error) => errors.push(error));
  const restarts: RecordedService[] = [];
  const notes: string[] = [];
  for (const service of sortForRestart(record.restarts)) {
    if (service.project && await units.projects.isTakenDown(service.project)) continue;
    restarts.push(service);
    if (hasStartedSince(service, await units.readService(service))) continue;
    const recovered = service.project
      ? units.projects.bringUp(service.project, runSteps(service), "rollback")
        .then((note) => note && notes.push(note))
      : units.recover(service, run);
    await recovered.catch((error) => service.wasDown || errors.push(error));
  }
  if (errors.length > 0) throw errors[0];
  await units.startDependents(record.restarts, run);
  if (record.restarts.length > 0 && !closing.aborted) await pause(SETTLE_MS, timers, closing);
  for (const service of restarts) {
    const now = await units.readService(service);
    const isComing = now.state === "starting" || now.isAwaitingRestart;
    if (service.project?.mayRun === false) continue;
    if (service.wasDown || isWorking(service, now) || isComing) continue;
    throw new HostError(`${service.unit} does not run with the old files`);
  }
  return { type: "restarted", notes };
}

function throwIfFailed(end: OrderEnd): OrderEnd {
  if (end.problem === undefined) return end;
  throw end.lost?.length ? new LostFileError(end.problem) : new HostError(end.problem);
}

/** Runs a program. Its output is left out of the error, because it may quote a confidential file. */
export async function runProgram(
  { id, timeoutMs }: Pick<ChangeRecord, "id" | "timeoutMs">,
  parts: RollbackParts,
  program: ProgramOperation,
  name: string,
): Promise<void> {
  const options = { id, timeoutMs, environment: {}, outputLimitBytes: ACTION_OUTPUT_MAX_BYTES };
  const { end } = await runCall(parts, { shell: programShell(program) }, options);
  if (!hasSucceeded({ end })) throw new HostError(`${name} ended with ${endText(end)}`);
}
