/**
 * The writer performs all operations on the files of a host, for `copy` and for every repair. It is a
 * separate process, so a hanging disk blocks nothing else, and a detached repair outlives its daemon.
 *
 * Invariants:
 * - A file is replaced atomically. It is staged with its final owner, mode, ACL and label, and then renamed.
 * - Paths are resolved through file descriptors. A link that another user controls is followed only as
 *   `links.ts` allows.
 * - If an order may be rolled back, the old state of a path is saved before the path changes. Restoring is
 *   safe to repeat.
 * - Temporary files are recorded before they are created, so that a sweep can clean up after a killed writer.
 *   If the record cannot be written, the writer continues without it.
 * - The first step that fails ends the order.
 * - The writer must understand the orders of older daemons, since an upgrade replaces it first.
 * @module
 */
import { HostError } from "../../base/errors.ts";
import { printable } from "../../base/printable.ts";
import type { WriterSystem } from "../../base/platform/folders.ts";
import type { WriterAnswer } from "../../base/platform/writer.ts";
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

/** Maximum number of files with lost capabilities that a report lists. */
const LOSSES_MAX = 5;

type Of<Kind> = Extract<FileOperation, { readonly kind: Kind }>;

/** Runs an order. A failure is reported in the answer, and not as a rejection. */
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

/** Resolves with the exit code. Rejects with `HostError`. */
async function takeSteps(
  order: WriterOrder,
  system: WriterSystem,
  findings: WriteContext["findings"],
): Promise<number> {
  const host = new OrderContext(system, order);
  const mayRollBack = order.change !== undefined ||
    order.steps.some((step) => step.kind === "shell" && step.undoes);
  const leftovers = new Leftovers(host);
  const kept = mayRollBack ? new KeptEntries(host, leftovers) : undefined;
  const retained = [order.retainAs, order.reviewAs]
    .flatMap((id) => id ? new KeptEntries(host, leftovers, id) : []);
  const save: KeptEntries["keep"] = async (changes, options) => {
    for (const each of [...retained, kept]) await each?.keep(changes, options);
  };
  const context = { host, leftovers, findings, kept, save: (kept ?? retained[0]) && save };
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

/** Runs one step. For a shell command, resolves with its exit code. */
async function takeStep(step: OrderStep, context: WriteContext): Promise<number | void> {
  const { host, kept, save } = context;
  if (save && "path" in step) await keepDestination(step, host, save);
  const report = (line: string | undefined, losses: readonly (string | undefined)[]) => {
    const lost = losses.filter((each) => each !== undefined).map(printable);
    const more = lost.length > LOSSES_MAX &&
      `${lost.length - LOSSES_MAX} more files have lost their capabilities`;
    const whole = [line, ...lost.slice(0, LOSSES_MAX), more].filter(Boolean).join("; ");
    if (whole !== "") host.system.print(whole);
  };
  switch (step.kind) {
    case "write":
      return report(step.report, [await writeFile(step, context)]);
    case "folder":
      return report(step.report, await writeFolder(step, context));
    case "fingerprint":
      return await saveFingerprints(step, host);
    case "directory":
      return await makeDirectory(step, host);
    case "link":
      return await makeLink(step, context);
    case "attributes":
      return report(undefined, await setAttributes(step, host));
    case "remove":
      return await remove(step, host);
    case "print":
      return host.system.print(step.line);
    case "shell":
      return await runShell(step, context);
    case "restore":
      return await kept!.restore();
    case "compare":
      context.findings.edited = await kept!.findEdited();
      context.findings.changed = await kept!.findChanged();
      return;
    case "discard":
      return await kept!.discard();
    case "sweep":
      return await sweep(host);
    default:
      throw new HostError(`the installed program is older than the daemon: restart the daemon`);
  }
}

/**
 * Saves the old state of an operation's destination and of its missing parents. For `write` and `folder`, the
 * destination itself is saved later, when it is certain to be written.
 */
async function keepDestination(
  operation: FileOperation,
  host: OrderContext,
  save: KeptEntries["keep"],
): Promise<void> {
  const paths = await host.listNewPaths(operation);
  const path = paths.pop()!;
  const directory = describeWanted({ type: "directory" });
  const changes: PathChange[] = paths.map((parent) => ({ path: parent, wanted: directory }));
  if (operation.kind === "directory") changes.push({ path, wanted: directory });
  if (operation.kind === "remove") changes.push({ path, wanted: NOTHING });
  if (operation.kind === "attributes") changes.push({ path });
  if (operation.kind === "link") {
    changes.push({ path, wanted: describeWanted({ type: "symlink", target: operation.target }) });
  }
  await save(changes);
}

async function runShell(
  { command, undoes, afterUndo }: Extract<OrderStep, { readonly kind: "shell" }>,
  { host: { system }, kept, findings }: WriteContext,
): Promise<number> {
  const { status, isStopped } = await system.run(command);
  // Do not roll back if the action was interrupted: it has not rejected the file, and must still run later.
  if (status === 0 || !undoes || isStopped) return status;
  await kept!.restore().catch(async (error) => {
    const id = await kept!.handOver();
    if (id !== undefined) findings.unrestored = { id, changesUnits: afterUndo !== undefined };
    throw error;
  });
  findings.isRestored = true;
  if (afterUndo !== undefined) await system.run(afterUndo);
  system.print("the action has failed, so the write was rolled back");
  return status;
}

async function makeDirectory(operation: Of<"directory">, host: OrderContext): Promise<void> {
  const { directory, name, path, entry } = await host.reach(operation);
  const { ifNew = {} } = operation;
  if (entry?.status.type === "directory") return;
  if (entry !== undefined) {
    throw new HostError(`${path} is a ${entry.status.type}, not a directory`);
  }
  const owner = await host.findIds(ifNew);
  const label = await host.findLabel(directory, "directory", path);
  changing(path, () => {
    directory.entry.createDirectory(name, ifNew.mode ?? 0o755);
    using made = host.openMadeDirectory(directory.entry, name);
    if (made !== undefined) adopt(made, { owner, label });
    directory.entry.sync();
  });
}

async function makeLink(operation: Of<"link">, { host, leftovers }: WriteContext): Promise<void> {
  const { directory, name, path, entry } = await host.reach(operation);
  const type = entry?.status.type ?? "symlink";
  if (type !== "symlink" && !(type === "file" && operation.replacesFile)) {
    throw new HostError(`${path} is not a link`);
  }
  const label = await host.findLabel(directory, "symlink", path);
  await leftovers.add([stagePath(directory.path, host)]);
  changing(path, () => {
    using stage = openStage(directory, host);
    stageLink(stage, { name, owner: {}, label }, operation.target);
    stage.rename(name, directory.entry, name);
    directory.entry.sync();
  });
}

/**
 * Sets a mode and an owner. Resolves with messages about lost capabilities, which a change of owner clears.
 */
async function setAttributes(
  operation: Of<"attributes">,
  host: OrderContext,
): Promise<(string | undefined)[]> {
  const owner = await host.findIds(operation.set);
  const { mode } = operation.set;
  const slot = await host.reach(operation);
  const { entry, path } = slot;
  if (entry === undefined) throw new HostError(`${path} does not exist`);
  const { type, userId, groupId } = entry.status;
  if (type === "symlink" && mode !== undefined) {
    throw new HostError(`${path} is a link, which has no mode`);
  }
  await host.requireOwnName(slot);
  const isOwned = (owner.userId ?? userId) === userId && (owner.groupId ?? groupId) === groupId;
  const below = operation.isRecursive && type === "directory"
    ? await setOwnersBelow({ path, entry }, owner, host)
    : [];
  return changing(path, () => {
    const loss = isOwned ? undefined : describeLoss(path, entry.readExtended());
    if (!isOwned) entry.setOwner(owner);
    if (mode !== undefined) entry.setMode(mode);
    return [loss, ...below];
  });
}

async function remove(operation: Of<"remove">, host: OrderContext): Promise<void> {
  const { directory, name, path, entry } = await host.reach(operation);
  changing(path, () => {
    if (operation.withFiles) removeWithFiles(directory.entry, name, host);
    else directory.entry.remove(name, entry?.status.type === "directory");
    directory.entry.sync();
  });
}
