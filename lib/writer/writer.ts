/**
 * The writer: does all operations on the files of a host, for `copy` and for every repair.
 *
 * It is a process of its own, so a disk that hangs holds up nothing else, and a detached repair outlives
 * its daemon. It works through descriptors, by the rule of `links.ts`.
 * @module
 */
import { HostError } from "../base/errors.ts";
import { printable } from "../base/printable.ts";
import type { WriterSystem } from "../runtime/folders.ts";
import type { WriterAnswer } from "../runtime/writer.ts";
import { describeWanted, NOTHING } from "./entry_states.ts";
import { describeLoss } from "./extended_attributes.ts";
import { KeptEntries, LostFilesError, type PathChange } from "./kept_entries.ts";
import { Leftovers, removeWithFiles, sweep } from "./leftovers.ts";
import type { FileOperation, OrderStep, WriterOrder } from "./operations.ts";
import { setOwnersBelow } from "./owners_below.ts";
import { adopt, changing, openStage, stageLink, stagePath } from "./staging.ts";
import { OrderContext } from "./order_context.ts";
import { RefusedFileError, type WriteContext, writeFile } from "./write_file.ts";
import { writeFolder } from "./write_folder.ts";
import { saveFingerprints } from "./written_fingerprints.ts";

/** A report names this many files that have lost a capability. */
const LOSSES_MAX = 5;

type Of<Kind> = Extract<FileOperation, { readonly kind: Kind }>;

/** Carries out an order. A failure is in the answer. */
export async function carryOut(order: WriterOrder, system: WriterSystem): Promise<WriterAnswer> {
  const findings: WriteContext["findings"] = { written: [] };
  try {
    return { status: await takeSteps(order, system, findings), ...findings };
  } catch (error) {
    if (!(error instanceof HostError)) throw error;
    return {
      status: 1,
      error: error.message,
      ...findings,
      ...error instanceof RefusedFileError &&
        { refusal: { reason: error.message, output: error.output } },
      ...error instanceof LostFilesError && { lost: error.paths },
    };
  }
}

/** Resolves with the exit status. Rejects with `HostError`. */
async function takeSteps(
  order: WriterOrder,
  system: WriterSystem,
  findings: WriteContext["findings"],
): Promise<number> {
  const place = new OrderContext(system, order);
  const mayUndo = order.change !== undefined ||
    order.steps.some((step) => step.kind === "shell" && step.undoes);
  const leftovers = new Leftovers(place);
  const context = {
    place,
    leftovers,
    findings,
    kept: mayUndo ? new KeptEntries(place, leftovers) : undefined,
  };
  try {
    for (const step of order.steps) {
      const status = await takeStep(step, context);
      if (status) return status;
    }
    return 0;
  } finally {
    await leftovers.clear();
  }
}

/** Resolves with the exit status of a shell command. */
async function takeStep(step: OrderStep, context: WriteContext): Promise<number | void> {
  const { place, kept } = context;
  if (kept && "path" in step) await keepDestination(step, place, kept);
  const report = (line: string | undefined, losses: readonly (string | undefined)[]) => {
    const lost = losses.filter((each) => each !== undefined).map(printable);
    const more = lost.length > LOSSES_MAX &&
      `${lost.length - LOSSES_MAX} more files have lost their capabilities`;
    const whole = [line, ...lost.slice(0, LOSSES_MAX), more].filter(Boolean).join("; ");
    if (whole !== "") place.system.print(whole);
  };
  switch (step.kind) {
    case "write":
      return report(step.report, [await writeFile(step, context)]);
    case "folder":
      return report(step.report, await writeFolder(step, context));
    case "fingerprint":
      return await saveFingerprints(step, place);
    case "directory":
      return await makeDirectory(step, place);
    case "link":
      return await makeLink(step, context);
    case "attributes":
      return report(undefined, await setAttributes(step, place));
    case "remove":
      return await remove(step, place);
    case "print":
      return place.system.print(step.line);
    case "shell":
      return await runShell(step, context);
    case "restore":
      return await kept!.restore();
    case "compare":
      context.findings.edited = await kept!.findEdited();
      return;
    case "discard":
      return await kept!.discard();
    case "sweep":
      return await sweep(place);
    default:
      throw new HostError(`the installed program is older than the daemon: restart the daemon`);
  }
}

/** A file and a folder are kept later, when it is known that they will be written. */
async function keepDestination(
  operation: FileOperation,
  place: OrderContext,
  kept: KeptEntries,
): Promise<void> {
  const paths = await place.listNewPaths(operation);
  const path = paths.pop()!;
  const directory = describeWanted({ type: "directory" });
  const changes: PathChange[] = paths.map((parent) => ({ path: parent, wanted: directory }));
  if (operation.kind === "directory") changes.push({ path, wanted: directory });
  if (operation.kind === "remove") changes.push({ path, wanted: NOTHING });
  if (operation.kind === "attributes") changes.push({ path });
  if (operation.kind === "link") {
    changes.push({ path, wanted: describeWanted({ type: "symlink", target: operation.target }) });
  }
  await kept.keep(changes);
}

async function runShell(
  { command, undoes, afterUndo }: Extract<OrderStep, { readonly kind: "shell" }>,
  { place: { system }, kept, findings }: WriteContext,
): Promise<number> {
  const { status, isStopped } = await system.run(command);
  // An action that was cut short has not refused the file. It stays owed.
  if (status === 0 || !undoes || isStopped) return status;
  await kept!.restore().catch(async (error) => {
    const id = await kept!.handOver();
    if (id !== undefined) findings.unrestored = { id, changesUnits: afterUndo !== undefined };
    throw error;
  });
  if (afterUndo !== undefined) await system.run(afterUndo);
  system.print("the action has failed, so the write was rolled back");
  return status;
}

async function makeDirectory(operation: Of<"directory">, place: OrderContext): Promise<void> {
  const { directory, name, path, entry } = await place.reach(operation);
  const { ifNew = {} } = operation;
  if (entry?.status.type === "directory") return;
  if (entry !== undefined) {
    throw new HostError(`${path} is a ${entry.status.type}, not a directory`);
  }
  const owner = await place.findIds(ifNew);
  const label = await place.findLabel(directory, "directory", path);
  changing(path, () => {
    directory.entry.createDirectory(name, ifNew.mode ?? 0o755);
    using made = place.openMadeDirectory(directory.entry, name);
    if (made !== undefined) adopt(made, { owner, label });
    directory.entry.sync();
  });
}

async function makeLink(operation: Of<"link">, { place, leftovers }: WriteContext): Promise<void> {
  const { directory, name, path, entry } = await place.reach(operation);
  if (entry && entry.status.type !== "symlink") throw new HostError(`${path} is not a link`);
  const label = await place.findLabel(directory, "symlink", path);
  await leftovers.add([stagePath(directory.path, place)]);
  changing(path, () => {
    using stage = openStage(directory, place);
    stageLink(stage, { name, owner: {}, label }, operation.target);
    stage.rename(name, directory.entry, name);
    directory.entry.sync();
  });
}

/** Resolves with what the files have lost: a new owner clears their capabilities. */
async function setAttributes(
  operation: Of<"attributes">,
  place: OrderContext,
): Promise<(string | undefined)[]> {
  const [owner, { mode }] = [await place.findIds(operation.set), operation.set];
  const slot = await place.reach(operation);
  const { entry, path } = slot;
  if (entry === undefined) throw new HostError(`${path} does not exist`);
  const { type, userId, groupId } = entry.status;
  if (type === "symlink" && mode !== undefined) {
    throw new HostError(`${path} is a link, which has no mode`);
  }
  await place.requireOwnName(slot);
  const isOwned = (owner.userId ?? userId) === userId && (owner.groupId ?? groupId) === groupId;
  const below = operation.isRecursive && type === "directory"
    ? await setOwnersBelow({ path, entry }, owner, place)
    : [];
  return changing(path, () => {
    const loss = isOwned ? undefined : describeLoss(path, entry.readExtended());
    if (!isOwned) entry.setOwner(owner);
    if (mode !== undefined) entry.setMode(mode);
    return [loss, ...below];
  });
}

async function remove(operation: Of<"remove">, place: OrderContext): Promise<void> {
  const { directory, name, path, entry } = await place.reach(operation);
  changing(path, () => {
    if (operation.withFiles) removeWithFiles(directory.entry, name, place);
    else directory.entry.remove(name, entry?.status.type === "directory");
    directory.entry.sync();
  });
}
