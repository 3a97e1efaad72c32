/**
 * Retains what repairs replace beyond the end of their changes, and restores it. A deployment needs that,
 * because it can fail long after a change was verified. The writer saves the files as for any rollback, under
 * one id for each check.
 * @module
 */
import { HostError, ignoreHostError } from "../../../base/errors.ts";
import { runOrder } from "../../repairs/calls.ts";
import { planArchive } from "../../repairs/archive.ts";
import { isProgram, type Operation } from "../../repairs/repair.ts";
import {
  changesUnits,
  forFiles,
  RELOAD_UNITS,
  type ReloadedFiles,
} from "../../repairs/unit_reload.ts";
import { resetProgram } from "../../repairs/units.ts";
import type { WorkloadName } from "../../probes/workloads/workload.ts";
import type { Check } from "../../../model/check.ts";
import type { ChangedPaths } from "../../../base/platform/writer.ts";
import { hashSubject } from "../actions/owed.ts";
import type { RunnerParts, Task } from "../task.ts";
import type { StartingRepair } from "../types.ts";
import { restartServices, runProgram } from "./rollback.ts";
import type { RecordedService } from "./states.ts";

const TIMEOUT_MS = 10 * 60_000;

/**
 * Whether an operation cannot be rolled back: a program, or a recursive change of attributes, for which the
 * writer saves nothing.
 */
export function isLasting(operation: Operation): boolean {
  return isProgram(operation) || (operation.kind === "attributes" && !!operation.isRecursive);
}

/**
 * Saves the original of the file that a repair takes over. Announces the repair to the reviews of its run, and to a
 * run that retains its changes. Sets `task.reviewAs` and `task.retainAs`. Rejects with `HostError`.
 */
export async function announceRepair(
  task: Task,
  operations: readonly Operation[],
  services: readonly RecordedService[] = [],
): Promise<void> {
  const { run, check, revealed, pipeline: { originals, purge, replaced } } = task;
  const hasSaved = await originals?.keep(task, operations);
  const describe = (each: Operation) => revealed.reason(each.words ?? "") || [];
  const lasting = operations.filter(isLasting).flatMap(describe);
  task.reviewAs = await task.reviews?.announce(task, { operations, services, lasting });
  if (run.retain === undefined) return;
  task.retainAs = await run.retain({
    check,
    services,
    writes: operations.filter((each) => !isLasting(each)).flatMap(describe),
    lasting,
    changesUnits: changesUnits(operations),
    originalsFolder: hasSaved ? purge?.archive : undefined,
    recordedAtMs: replaced?.findStartMs(task),
  });
}

/** Announces that the action of an announced repair starts. Rejects with `HostError`. */
export function announceAction(task: Task): Promise<void> {
  return announceAgain(task, { startsAction: true });
}

/** Announces that `validate` has refused the file of an announced repair. Rejects with `HostError`. */
export function announceRefusal(task: Task): Promise<void> {
  return announceAgain(task, { isRefused: true });
}

async function announceAgain(
  { run, check, retainAs }: Task,
  progress: Pick<StartingRepair, "startsAction" | "isRefused">,
): Promise<void> {
  if (retainAs === undefined) return;
  const nothing = { services: [], writes: [], lasting: [], changesUnits: false };
  await run.retain?.({ ...nothing, check, ...progress });
}

/** The retained files of one host. The methods are safe to repeat, and reject with `HostError`. */
export class RetainedFiles {
  readonly #parts: RunnerParts;

  constructor(parts: RunnerParts) {
    this.#parts = parts;
  }

  /** Whether a change of one of these subjects, or its own rollback, may still write files. */
  isChanging(subjects: readonly string[]): boolean {
    return this.#parts.changes.listUnended().some(({ record, problem }) =>
      problem === undefined && record.subjects?.some((each) => subjects.includes(each))
    );
  }

  /** The paths that differ from what is retained under an id. */
  async compare(id: string): Promise<ChangedPaths & { readonly edited: readonly string[] }> {
    const { changed = { replaced: [], added: [] }, edited = [] } = await this.#order(id, "compare");
    return { ...changed, edited };
  }

  /** Copies files to the folder of purged files. Resolves with that folder; undefined if none was copied. */
  async archive(paths: readonly string[]): Promise<string | undefined> {
    const { host, purge } = this.#parts;
    if (purge?.archive === undefined) return undefined;
    let folder: string | undefined;
    for (const path of paths) {
      if (await host.fileStatus(path, { follow: false }) === undefined) continue;
      await runProgram(
        newLimits(),
        this.#parts,
        planArchive(purge.archive, [path]),
        `the copy of ${path}`,
      );
      folder = purge.archive;
    }
    return folder;
  }

  /** Puts the old files back. */
  async restore(id: string): Promise<void> {
    await this.#order(id, "restore");
  }

  /** As in `ReplacedFiles`. */
  markRestored(schedule: string, checks: readonly string[], sinceMs: number): void {
    this.#parts.replaced?.markRestored(schedule, checks, sinceMs);
  }

  /** As in `UnendedChanges`. */
  onEditsRolledBack(listener: (paths: readonly string[]) => void): void {
    this.#parts.changes.onEditsRolledBack(listener);
  }

  /** Deletes the old files. */
  async discard(id: string): Promise<void> {
    await this.#order(id, "discard");
  }

  /** Makes the next repair of a check run its action, although its file is as it should be. */
  oweAction(check: Check): Promise<void> {
    return this.#parts.owed.starting(check, "anyKey");
  }

  /** Makes the next run change the services that subscribe to a check. */
  oweRestart(check: Check): Promise<void> {
    const reason = "the old files are restored, but their service has not loaded them yet";
    return this.#parts.owed.oweRestart("unread", [hashSubject(check)], reason);
  }

  /** Whether that change is still to come. */
  owesRestart(check: Check): boolean {
    return this.#parts.owed.findRestart(check, ["unread"]) !== undefined;
  }

  /** Makes systemd read its units again. */
  reloadUnits(files: ReloadedFiles): Promise<void> {
    const reload = forFiles(RELOAD_UNITS, files);
    return runProgram(newLimits(), this.#parts, reload, "systemctl daemon-reload");
  }

  /** Lets a unit start again after a crash loop. Never rejects, since the unit may be gone. */
  async resetStartLimit(service: WorkloadName): Promise<void> {
    const reset = resetProgram(service);
    await ignoreHostError(runProgram(newLimits(), this.#parts, reset, "systemctl reset-failed"));
  }

  /** Whether a service runs, or keeps crashing. Never rejects: false if that is unknown. */
  async isStarted(service: RecordedService): Promise<boolean> {
    const found = await ignoreHostError(this.#parts.units.readService(service));
    return found !== undefined && found.state !== "stopped";
  }

  /** Reloads or restarts services now, in place of the changes that the checks `owing` wait for. */
  async restart(services: readonly RecordedService[], owing: readonly Check[] = []): Promise<void> {
    const { units, owed } = this.#parts;
    const restarts: RecordedService[] = [];
    for (const service of services) {
      const { state, invocation } = await units.readService(service);
      if (!service.wasDown || state !== "stopped") restarts.push({ ...service, invocation });
    }
    await restartServices({ ...newLimits(), services, restarts }, this.#parts);
    await owed.settleRestarts(owing.map(hashSubject));
  }

  async #order(change: string, kind: "compare" | "restore" | "discard") {
    const end = await runOrder(this.#parts, { change, steps: [{ kind }] }, newLimits());
    if (end.problem !== undefined) throw new HostError(end.problem);
    return end;
  }
}

function newLimits(): { id: string; timeoutMs: number } {
  return { id: crypto.randomUUID(), timeoutMs: TIMEOUT_MS };
}
