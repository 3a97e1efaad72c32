/**
 * Warns of managed files that cron or sudo will ignore. Both skip such a file without failing, so its check
 * passes while its job never runs, or its rule never applies.
 * @module
 */
import { join } from "@std/path";
import type { Problem } from "../../../base/errors.ts";
import { quote } from "../../../base/quote.ts";
import { decodeLatin1 } from "../../../base/latin1.ts";
import type { Check, FieldValue } from "../../../model/check.ts";
import { INPUT } from "../../probes/command_input.ts";
import { findManagedPath } from "../../repairs/traits.ts";
import { isPackedTemplate, unpackTemplate } from "../../templates/packed.ts";

/** A program that reads the files of some paths, and what it demands of them. */
interface FileReader {
  readonly program: string;
  /** Its group is the name of the file, if that matters. */
  readonly path: RegExp;
  readonly name?: { readonly wrong: RegExp; readonly advice: string; readonly program?: string };
  /** Describes a wrong mode, with a right one. */
  readonly judgeMode?: (mode: number, group: string) => string | undefined;
  readonly needsRoot?: boolean;
  readonly needsLastNewline?: boolean;
}

const CRON_NAME = {
  program: "cron of Debian and Ubuntu",
  wrong: /[^\w-]/,
  advice: 'use only letters, digits, "_" and "-"',
};

const READERS: readonly FileReader[] = [{
  program: "cron",
  path: /^\/etc\/(?:crontab|cron\.d\/([^/]+))$/,
  name: CRON_NAME,
  judgeMode: (mode) => mode & 0o022 ? 'others can write to it; use "0644"' : undefined,
  needsRoot: true,
  needsLastNewline: true,
}, {
  program: "cron",
  path: /^\/etc\/cron\.(?:hourly|daily|weekly|monthly|yearly)\/([^/]+)$/,
  name: CRON_NAME,
  judgeMode: (mode) => mode & 0o111 ? undefined : 'it is not executable; use "0755"',
}, {
  program: "cron",
  path: /^\/var\/spool\/cron\/crontabs\/[^/]+$/,
  judgeMode: (mode) => mode === 0o600 ? undefined : 'a crontab must have "0600"',
  needsLastNewline: true,
}, {
  program: "sudo",
  path: /^\/etc\/(?:sudoers|sudoers\.d\/([^/]+))$/,
  name: { wrong: /\.|~$/, advice: 'use no ".", and no "~" at its end' },
  judgeMode: (mode, group) =>
    mode & (isRoot(group) ? 0o002 : 0o022) ? 'others can write to it; use "0440"' : undefined,
  needsRoot: true,
}];

/** Matches a reference that each member fills in. Its value is unknown here. */
const REFERENCE = /\{\{.*?\}\}/g;

/** Returns a warning for each reason why cron or sudo will ignore the file of a check. */
export function warnOfIgnoredFiles(checks: readonly Check[]): Problem[] {
  return checks.flatMap((check) => {
    const managed = check.skip || check.action === undefined ? undefined : findManagedPath(check);
    if (managed === undefined || ["absence", "folder"].includes(managed.extent)) return [];
    const path = managed.path.replace(REFERENCE, "x");
    const reader = READERS.find((each) => each.path.test(path));
    if (reader === undefined) return [];
    const name = reader.path.exec(path)![1] ?? "";
    // A hidden file, such as .placeholder, is meant to be ignored.
    if (name.startsWith(".")) return [];
    return listFaults(check, reader, name).map((fault) => ({ check: check.name, ...fault }));
  });
}

/** Says why cron or sudo will ignore a file that is copied to a path, or into a directory under its own `name`. */
export function warnOfIgnoredCopy(destination: string, name: string): string | undefined {
  for (const path of [join(destination), join(destination, name)]) {
    const filled = path.replace(REFERENCE, "x");
    const reader = READERS.find((each) => each.path.test(filled));
    if (reader?.name === undefined) continue;
    const written = reader.path.exec(filled)![1] ?? "";
    if (written.startsWith(".") || !reader.name.wrong.test(written)) return undefined;
    const { advice, program = reader.program } = reader.name;
    return `${program} ignores the file ${quote(path)}; in its name, ${advice}`;
  }
  return undefined;
}

function listFaults({ fields }: Check, reader: FileReader, name: string): Problem[] {
  const faults: Problem[] = [];
  const add = (field: string, what: string, rest: string, program = reader.program) =>
    faults.push({ field, message: `${what}, so ${program} ignores the file${rest}` });
  const { path, mode, owner = "root", group = "root", content } = fields;
  if (reader.name?.wrong.test(name)) {
    const { advice, program } = reader.name;
    add("path", `is ${quote(String(path))}`, `; in its name, ${advice}`, program);
  }
  const isOctal = typeof mode === "string" && /^[0-7]+$/.test(mode);
  const fault = isOctal && reader.judgeMode?.(parseInt(mode, 8), String(group));
  if (fault) add("mode", `is ${quote(mode)}`, `: ${fault}`);
  if (reader.needsRoot && !isRoot(String(owner))) {
    add("owner", `is ${quote(String(owner))}`, "; use root");
  }
  if (reader.needsLastNewline && lacksLastNewline(content)) {
    add("content", "has no newline after its last line", "; add one");
  }
  return faults;
}

/** A reference may stand for root. */
function isRoot(account: string): boolean {
  return account === "root" || account === "0" || account.includes("{{");
}

/** Whether a content ends inside a line that is no comment. A reference at the end may have the newline. */
function lacksLastNewline(content: FieldValue | undefined): boolean {
  const text = readText(content);
  const last = text.slice(text.lastIndexOf("\n") + 1).trim();
  return last !== "" && !last.startsWith("#") && !last.endsWith("}}");
}

/** Empty if the text is not at hand. */
function readText(content: FieldValue | undefined): string {
  if (content === undefined || typeof content === "string") return content ?? "";
  if (isPackedTemplate(content)) return unpackTemplate(content).text;
  const bytes = INPUT.read(content);
  return bytes instanceof Uint8Array ? decodeLatin1(bytes) : "";
}
