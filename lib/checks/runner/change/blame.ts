/**
 * Decides what is at fault for a change that was rolled back: the change itself, or its host. The old files
 * serve as the control. If a check also fails with the old files, its failure says little about the new
 * files.
 * @module
 */
import type { ChangeFault } from "../types.ts";
import type { Change } from "./changes.ts";
import { areValid, type ChangeStep, type StepError } from "./commands.ts";
import type { ChangedService } from "./services.ts";
import { hasCrashedSince, isWorking } from "./states.ts";
import type { Verification } from "./verification.ts";

const HOST: ChangeFault = { of: "host" };

/** A change after the first attempt of its rollback. */
export interface RolledBackChange {
  /** Absent if no step has failed, for example if the change was interrupted or could not be recorded. */
  readonly error: StepError | undefined;
  readonly step: ChangeStep;
  readonly change: Change;
  readonly affected: readonly ChangedService[];
  readonly verification: Verification;
}

/** Resolves with the fault, and with the problem that prevents a complete rollback, if any. Never rejects. */
export async function findFault(
  failed: RolledBackChange,
): Promise<{ readonly fault: ChangeFault; readonly problem?: string | undefined }> {
  const { error, step, change: { record, problem }, affected, verification } = failed;
  const isRestored = record.state !== "restoring" && !record.skipsRollback;
  if (error === undefined) return { fault: HOST, problem };
  if (step === "repair") return { fault: error.isRefusal ? { of: "validate" } : HOST, problem };
  if (step === "validate") {
    const services = affected.map(({ task }) => task);
    const isOwn = error.isRefusal && isRestored && await areValid(services, record.id);
    return { fault: isOwn ? { of: "validate" } : HOST, problem };
  }
  const { check, isLockout } = error;
  const judging = check !== undefined && verification.canJudgeOldFiles(check) ? check : undefined;
  // Whatever prevents the restore, such as a missing disk, may also have caused the change to fail.
  if (!isRestored) {
    const fault = { check: judging ?? affected[0]?.task.check.name, isInconclusive: true };
    return { fault: { of: "change", ...fault }, problem };
  }
  // No service has read the new files, for example because systemd refused the restart.
  if (record.restarts.length === 0 && step === "restart") return { fault: HOST, problem };
  // If the change caused the lockout, the rollback ends it at once. Otherwise it is a network partition.
  const isPartition = isLockout && !await verification.isReachable();
  const regression = await verification.afterRollback();
  const found = { problem: problem ?? regression?.reason };
  if (isPartition) return { ...found, fault: HOST };
  if (judging === undefined) return { ...found, fault: { of: "change", newCheck: check } };
  const service = affected.find(({ task }) => task.check.name === check);
  if (service === undefined || await runsAgain(service)) {
    const isInconclusive = !!regression?.failing.includes(judging);
    return { ...found, fault: { of: "change", check: judging, isInconclusive } };
  }
  const wasWell = isWorking(service, service) && verification.hasPassedBefore(check!);
  return { ...found, fault: wasWell ? { of: "change", check, isInconclusive: true } : HOST };
}

async function runsAgain(service: ChangedService): Promise<boolean> {
  const now = await service.task.pipeline.units.readService(service).catch(() => undefined);
  return now !== undefined && isWorking(service, now) && !hasCrashedSince(service, now);
}
