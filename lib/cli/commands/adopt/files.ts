/**
 * `add -repair file`: makes one check and one line of output for each file, folder and link.
 * @module
 */
import { dirname } from "@std/path";
import { UsageError } from "../../../base/errors.ts";
import { isWithin } from "../../../base/paths.ts";
import { quote } from "../../../base/quote.ts";
import type { WrittenCheck } from "../../../checks/language/files/extend.ts";
import type { SettingsFor } from "../../client_flags.ts";
import type { Adoption, SavedCopy } from "./adoption.ts";
import { adoptContent, type AdoptedContent } from "./content.ts";
import type { AskedMember } from "./member.ts";
import { NewSecrets } from "./new_secrets.ts";
import { type AdoptedPath, findEntries, normalizePath } from "./paths.ts";
import type { Secrecy } from "./secrecy.ts";

const REVIEW_ADVICE = [
  "to change a decision, delete the check and its copy, and add it with -secret PATH or -plain PATH",
  "not every password can be recognized: read the saved files before you commit them",
];

/** Adopts the named paths. `present` has the checks of the role. Raises as `adopt` does. */
export async function adoptFiles(
  member: AskedMember,
  named: readonly string[],
  present: readonly WrittenCheck[],
): Promise<Adoption> {
  const { settings } = member.context;
  const { entries, leftOut } = await findEntries(member, named);
  const inRole = indexByPath(present);
  const managed = indexByPath([...entries, ...present]);
  const isKept = ({ path }: AdoptedPath) => settings.addsRecursively && inRole.has(path);
  const choose = readChoices(settings, entries.filter((each) => !isKept(each)));
  const secrets = new NewSecrets(member, present);
  const adoptEntry = async (entry: AdoptedPath): Promise<AdoptedContent> => {
    const { path, fields: { filetype, ...attributes } } = entry;
    if (filetype === "symlink") return adoptLink(entry, managed);
    if (filetype === "directory") {
      return { fields: entry.fields, note: describeFolder(entry, settings, managed) };
    }
    const stored = await adoptContent(member, {
      path,
      mode: String(attributes.mode),
      chosen: choose(path),
    }, secrets);
    return { ...stored, fields: { ...attributes, type: "file_equals", ...stored.fields } };
  };
  const checks: WrittenCheck[] = [];
  const copies: SavedCopy[] = [];
  const notes: string[] = [];
  for (const entry of entries) {
    const { name, path, details: { target, isDangling, obstacle } } = entry;
    if (isKept(entry)) {
      const rest = obstacle === undefined ? "" : `; left out its files, because ${obstacle}`;
      notes.push(`${name}: the role has it already${rest}`);
      continue;
    }
    const { fields, copy, note } = await adoptEntry(entry);
    // Checks run in parallel, and a new member has neither the folder nor the target yet.
    const needed = new Set([dirname(path), ...target && !isDangling ? [target] : []]);
    const after = [...needed].flatMap((each) => each === path ? [] : managed.get(each) ?? []);
    checks.push({ name, fields: { ...fields, ...after.length > 0 && { after }, repair: true } });
    if (copy !== undefined) copies.push(copy);
    notes.push(`${name}: ${note}`);
  }
  for (const [path, reason] of leftOut) notes.push(`file ${path}: left out, because ${reason}`);
  const closing = await secrets.finish();
  return {
    checks,
    copies: [...copies, ...closing.copies],
    notes: [...notes, ...closing.notes, ...REVIEW_ADVICE],
  };
}

/** Maps each path that one of the checks manages to the name of that check. */
function indexByPath(checks: readonly WrittenCheck[]): Map<string, string> {
  const managing = checks.filter(({ name, fields }) =>
    typeof fields.path === "string" && (fields.repair === true || name === `file ${fields.path}`)
  );
  return new Map(managing.map(({ name, fields }) => [normalizePath(String(fields.path)), name]));
}

/**
 * Reads `-secret` and `-plain`, of which the longest matching path counts. Raises `UsageError` for a path that
 * matches no file, since a typo would put a password among the files for git.
 */
function readChoices(
  { secretPaths = [], plainPaths = [] }: SettingsFor<"add">,
  entries: readonly AdoptedPath[],
): (path: string) => Secrecy | undefined {
  const choices = [
    ...secretPaths.map((path) => ({ flag: "-secret", isSecret: true, top: normalizePath(path) })),
    ...plainPaths.map((path) => ({ flag: "-plain", isSecret: false, top: normalizePath(path) })),
  ].sort((a, b) => b.top.length - a.top.length);
  for (const { flag, top } of choices) {
    if (choices.some((other) => other.top === top && other.flag !== flag)) {
      throw new UsageError(`flags -secret and -plain both name ${quote(top)}: remove one`);
    }
    if (entries.some(({ path, fields }) => fields.filetype === "file" && isWithin(path, top))) {
      continue;
    }
    const target = entries.find(({ path }) => path === top)?.details.target;
    if (target !== undefined) {
      throw new UsageError(
        `flag ${flag}: ${quote(top)} is a link: name its target, ${quote(target)}`,
      );
    }
    throw new UsageError(
      `flag ${flag}: ${
        quote(top)
      } matches no new file: expected the absolute path of a regular file that is added, or of its folder`,
    );
  }
  return (path) => {
    const choice = choices.find(({ top }) => isWithin(path, top));
    return choice && { isSecret: choice.isSecret, reason: `${choice.flag} names it` };
  };
}

function adoptLink(
  { fields, details }: AdoptedPath,
  managed: ReadonlyMap<string, string>,
): AdoptedContent {
  const { mode: _mode, owner: _owner, group: _group, ...link } = fields;
  const { target = String(link.linked_to), isDangling } = details;
  const taken = `took the link to ${target}`;
  if (isDangling) {
    return { fields: { ...link, follow: false }, note: `${taken}, which does not exist` };
  }
  if (managed.has(target)) return { fields: link, note: `${taken}, which is in the role` };
  return {
    fields: link,
    note: `${taken}; left out its content: add that path too, unless other members have it`,
  };
}

function describeFolder(
  { path, details: { names, obstacle } }: AdoptedPath,
  { addsRecursively }: SettingsFor<"add">,
  managed: ReadonlyMap<string, string>,
): string {
  const taken = "took the mode and owner of the folder";
  if (names === undefined) {
    return `${taken}; left out its files, because ${
      obstacle ?? "the member has not listed them"
    }: name each one`;
  }
  const missing = names.filter((name) => !managed.has(`${path}/${name}`)).length;
  if (addsRecursively || missing === 0) return taken;
  return `${taken}; left out its files (${missing} of ${names.length} entries): repeat the command with -recursive to take them`;
}
