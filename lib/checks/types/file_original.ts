/**
 * The internal check type with which `gcheck rollback` restores a file that only a newer version has managed.
 * The member has the original (`lib/checks/runner/originals.ts`). Check files cannot use the type.
 *
 * The check passes if the original is in place, and fails if it can be restored. If the file must stay as it is,
 * the check is skipped, and its reason says why.
 * @module
 */
import { HostError } from "../../base/errors.ts";
import { literalPath } from "../../base/paths.ts";
import { type CheckType, optional, type ProbeContext, required } from "../check_type.ts";
import { BOOLEAN, PATH, TEXT } from "../fields/kinds.ts";
import { defineRepairedType } from "../repairs/define.ts";
import { chooseTakeover, readPathState } from "../repairs/takeover.ts";
import type { Takeover } from "../path_history.ts";
import { NOTHING } from "../writer/entry_states.ts";
import type { Operation } from "../repairs/repair.ts";
import { managedAt } from "../repairs/wanted.ts";
import { compareAccounts } from "../repairs/whole_file.ts";

/** The operations that restore a file, or why it stays. */
type Finding = readonly Operation[] | string;

const WRITTEN_SINCE = "something else has written it since";

/** The definition of `file_original`. */
export const FILE_ORIGINAL: CheckType = defineRepairedType({
  name: "file_original",
  isInternal: true,
  summary: "",
  fields: {
    path: required(PATH, ""),
    schedule: required(TEXT, "The schedule that has replaced the file."),
    version: required(TEXT, "A version number. Only what later ones have replaced is restored."),
    secret: optional(BOOLEAN, "As in `file_equals`."),
    repair: required(BOOLEAN, ""),
  },
  example: {},
  runs: { program: "none" },
  readsFiles: () => true,
  async probe({ path, schedule, version, secret }, context): Promise<Finding> {
    if (context.findPathHistory === undefined) throw new HostError("a restore needs a daemon");
    const { takeovers, listManagers } = context.findPathHistory(schedule);
    const takeover = chooseTakeover(takeovers, Number(version));
    if (takeover === undefined) return "this member has saved no earlier state of it";
    const found = takeover.attributes
      ? await planAttributes(literalPath(path), takeover, context)
      : await planContent({ path: literalPath(path), secret }, takeover, context);
    // The old version needs its file back in place of a link, even if it manages that file.
    const isUnlinked = typeof found !== "string" && found.some((it) => "replacesLink" in it);
    const manager = listManagers().filter((it) => !isUnlinked || it.schedule !== schedule)
      .find((it) => takeover.attributes || it.extent !== "attributes");
    return manager && found.length > 0 ? `schedule ${manager.schedule} manages it` : found;
  },
  judge({ path }, found) {
    if (typeof found === "string") {
      return { status: "skipped", planned: true, reason: `${path} is not restored: ${found}` };
    }
    if (found.length === 0) return { status: "pass" };
    return { status: "fail", reason: `${path} is from a version that was rolled back` };
  },
  plan: (_fields, found) => ({ operations: typeof found === "string" ? [] : found }),
  repair: {
    restoresOriginal: true,
    detach: "unasked",
    undoes: true,
    subject: ({ path }) => String(path),
    // Not the extent "file": the original may contain a secret, so the file must stay confidential.
    manages: (fields) => managedAt(fields, { extent: "attributes" }),
  },
});

async function planContent(
  { path, secret }: { readonly path: string; readonly secret: boolean | undefined },
  { before, written, copy, linkTarget, validate, hasSecretValidate, isEdited }: Takeover,
  context: ProbeContext,
): Promise<Finding> {
  const { host } = context;
  const { state, status } = await readPathState(path, context);
  const saved = copy === undefined ? undefined : await host.fileStatus(copy, context);
  const hasOldOwner = saved?.userId === status?.userId && saved?.groupId === status?.groupId;
  const hasOldAttributes = saved === undefined || (saved.mode === status?.mode && hasOldOwner);
  if (state === before && hasOldAttributes) return [];
  if (before === NOTHING) return "it is new, and a rollback removes no file";
  if (isEdited || !written.includes(state)) return WRITTEN_SINCE;
  const described = { path, words: `restore the original of ${path}`, done: `restored ${path}` };
  if (linkTarget !== undefined) {
    const link = { ...described, kind: "link", target: linkTarget } as const;
    return status?.type === "file" ? [{ kind: "remove", path }, link] : [link];
  }
  if (copy === undefined) return "it was confidential, so no copy was kept";
  if (saved === undefined) return "the copy of its original has expired, or was deleted";
  if (hasSecretValidate) return `its validate command needs a secret; the original is ${copy}`;
  const write = {
    ...described,
    kind: "write",
    content: { copy },
    validate,
    isSecret: secret,
  } as const;
  if (status?.type !== "symlink") return [write];
  // A dry run must know that the link is gone when the old version writes the file.
  return [{ ...write, replacesLink: true, provides: [{ kind: "removal", name: path }] }];
}

async function planAttributes(
  path: string,
  { before, attributes }: Takeover,
  context: ProbeContext,
): Promise<Finding> {
  const status = await context.host.fileStatus(path, { ...context, follow: false });
  if (status?.type !== before) return WRITTEN_SINCE;
  const { old, set } = attributes!;
  const has = async (wanted: typeof set) => {
    const { owner, group } = await compareAccounts(status, wanted, context);
    return !owner && !group && (wanted.mode ?? status.mode) === status.mode;
  };
  if (await has(old)) return [];
  if (!await has(set)) return WRITTEN_SINCE;
  const what = `the mode and owner of ${path}`;
  return [{
    kind: "attributes",
    path,
    set: old,
    words: `restore ${what}`,
    done: `restored ${what}`,
  }];
}
