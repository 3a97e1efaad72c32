/**
 * Warns of managed files that cron, sudo, apt or Compose will ignore. They skip such a file without failing, so its check
 * passes while its job never runs, or its rule never applies.
 * @module
 */
import { join } from "@std/path";
import type { Warning } from "../../../base/errors.ts";
import { quote } from "../../../base/quote.ts";
import { isObject } from "../../../base/data_formats/json_values.ts";
import { decodeLatin1 } from "../../../base/latin1.ts";
import type { Check, FieldValue } from "../../../model/check.ts";
import { INPUT } from "../../probes/command_input.ts";
import { findManagedPath, findRepair } from "../../repairs/traits.ts";
import { isPackedTemplate, unpackTemplate } from "../../templates/packed.ts";
import { hasJob, judgeCrontab, judgeSystemCrontab } from "./crontab.ts";

/** A program that reads the files of some paths, and what it demands of them. */
interface FileReader {
  readonly program: string;
  /** Its group is the name of the file, if that matters. */
  readonly path: RegExp;
  readonly name?: { readonly wrong: RegExp; readonly advice: string; readonly isOfDebian?: true };
  /** Describes a wrong mode, with a right one. */
  readonly judgeMode?: (mode: number, group: string) => string | undefined;
  readonly needsRoot?: boolean;
  readonly needsLastNewline?: boolean;
  /** Whether a file is one for this program, and not a helper or a note that lies in its folder. Default: yes. */
  readonly isInput?: (file: { text: string; isExecutable: boolean }) => boolean;
  /** Describes a wrong content, to follow the name of its field. It quotes nothing, since the file may be secret. */
  readonly judgeText?: (text: string, name: string) => Warning | undefined;
}

const CRON_NAME = {
  isOfDebian: true,
  wrong: /[^\w-]/,
  advice: 'use only letters, digits, "_" and "-"',
} as const;

const DEBIAN_CRON = "cron of Debian and Ubuntu";

/** The name of a file that is meant to be ignored. */
const SET_ASIDE = /(?:\.(?:disabled?|off|bak|old|orig|save|dist|example|sample|md|txt)|~)$/;

/** The names in a directory of apt: letters, digits and some punctuation, with one of the `endings`. */
function aptName(
  endings: readonly string[],
  { mayHaveNone = false } = {},
): Required<FileReader>["name"] {
  const bare = mayHaveNone ? "|[\\w:-]+" : "";
  // By default, apt ignores these two endings on purpose.
  const right = `[\\w.:-]+\\.(?:${[...endings, "disabled", "bak"].join("|")})${bare}`;
  const listed = endings.map((ending) => `".${ending}"`).join(" or ");
  return {
    wrong: new RegExp(`^(?!(?:${right})$)`),
    advice: `use only letters, digits, "_", "-" and ".", and the ending ${listed}`,
  };
}

const READERS: readonly FileReader[] = [{
  program: "cron",
  path: /^\/etc\/(?:crontab|cron\.d\/([^/]+))$/,
  name: CRON_NAME,
  judgeMode: (mode) => mode & 0o022 ? 'others can write to it; use "0644"' : undefined,
  needsRoot: true,
  needsLastNewline: true,
  judgeText: judgeSystemCrontab,
  isInput: ({ text }) => hasJob(text),
}, {
  program: "cron",
  path: /^\/etc\/cron\.(?:hourly|daily|weekly|monthly|yearly)\/([^/]+)$/,
  name: CRON_NAME,
  judgeMode: (mode) => mode & 0o111 ? undefined : 'it is not executable; use "0755"',
  isInput: ({ text, isExecutable }) => isExecutable || /^.{0,3}#!/.test(text),
}, {
  program: "cron",
  path: /^\/var\/spool\/cron\/crontabs\/[^/]+$/,
  judgeMode: (mode) => mode === 0o600 ? undefined : 'a crontab must have "0600"',
  needsLastNewline: true,
  judgeText: judgeCrontab,
}, {
  program: "sudo",
  path: /^\/etc\/(?:sudoers|sudoers\.d\/([^/]+))$/,
  name: { wrong: /\.|~$/, advice: 'use no ".", and no "~" at its end' },
  judgeMode: (mode, group) =>
    mode & (isRoot(group) ? 0o002 : 0o022) ? 'others can write to it; use "0440"' : undefined,
  needsRoot: true,
}, {
  program: "apt",
  path: /^\/etc\/apt\/preferences\.d\/([^/]+)$/,
  name: aptName(["pref"], { mayHaveNone: true }),
}, {
  program: "apt",
  path: /^\/etc\/apt\/apt\.conf\.d\/([^/]+)$/,
  name: aptName(["conf"], { mayHaveNone: true }),
}, {
  program: "apt",
  path: /^\/etc\/apt\/sources\.list\.d\/([^/]+)$/,
  name: aptName(["list", "sources"]),
}, {
  program: "apt",
  path: /^\/etc\/apt\/trusted\.gpg\.d\/([^/]+)$/,
  name: aptName(["gpg", "asc"]),
  judgeText: judgeKey,
}, {
  program: "apt",
  path: /^\/(?:etc\/apt|usr\/(?:local\/)?share)\/keyrings\/([^/]+)$/,
  judgeText: judgeKey,
}];

/** Matches a reference that each member fills in. Its value is unknown here. */
const REFERENCE = /\{\{.*?\}\}/g;

/** Why a reader ignores a file. */
export interface IgnoredFile extends Warning {
  /** Set if other distributions read the file, so that it is a known mistake only on a member with Debian. */
  readonly isOfDebian?: boolean | undefined;
}

/** Returns a warning for each reason why its reader will ignore the file of a check. `all` is its whole role. */
export function warnOfIgnoredFiles(
  checks: readonly Check[],
  all: readonly Check[] = checks,
): IgnoredFile[] {
  const omitting = new Map(checks.flatMap((check) => {
    const paths = check.skip ? [] : findRepair(check)?.listOmittedFiles?.(check.fields) ?? [];
    return paths.map((path) => [path, check.name]);
  }));
  return checks.flatMap((check): IgnoredFile[] => {
    const managed = check.skip || check.action === undefined ? undefined : findManagedPath(check);
    if (managed === undefined || ["absence", "folder"].includes(managed.extent)) return [];
    const project = omitting.get(managed.path);
    if (project !== undefined) {
      const message = `is an override file that the check ${
        quote(project)
      } does not read; add it to its "path"`;
      return [{ check: check.name, field: "path", message }];
    }
    const path = fillReferences(managed.path);
    const reader = READERS.find((each) => each.path.test(path));
    if (reader === undefined) return [];
    const name = reader.path.exec(path)![1] ?? "";
    // A hidden file, such as .placeholder, is meant to be ignored.
    if (name.startsWith(".")) return [];
    const faults = listFaults(check, reader, name);
    // A job that names a file beside it runs or reads that file itself.
    const isHelper = faults.length > 0 && reader.name?.wrong.test(name) &&
      reader.program === "cron" &&
      all.some((other) => other !== check && readText(other.fields.content).includes(path));
    return isHelper ? [] : faults.map((fault) => ({ check: check.name, ...fault }));
  });
}

/** Says why its reader will ignore a file that is copied to a path, or into a directory under its own `name`. */
export function warnOfIgnoredCopy(destination: string, name: string): IgnoredFile | undefined {
  for (const path of [join(destination), join(destination, name)]) {
    const filled = fillReferences(path);
    const reader = READERS.find((each) => each.path.test(filled));
    if (reader?.name === undefined) continue;
    const written = reader.path.exec(filled)![1] ?? "";
    if (written.startsWith(".") || !reader.name.wrong.test(written)) return undefined;
    const { advice, isOfDebian } = reader.name;
    const program = isOfDebian ? DEBIAN_CRON : reader.program;
    const message = `${program} ignores the file ${quote(path)}; in its name, ${advice}`;
    return { message, isOfDebian, isCertain: isMeantToBeRead(filled) };
  }
  return undefined;
}

/** A source of apt can name a key of any name in `signed-by`. */
function isMeantToBeRead(path: string): boolean {
  return !SET_ASIDE.test(path) && !path.startsWith("/etc/apt/trusted.gpg.d/");
}

/** Replaces each reference by a harmless value. In apt's directories, one at the end may supply the ending. */
function fillReferences(path: string): string {
  const isOpen = path.startsWith("/etc/apt/") && path.endsWith("}}");
  return path.replace(REFERENCE, "x") + (isOpen ? ".disabled" : "");
}

function listFaults({ fields }: Check, reader: FileReader, name: string): IgnoredFile[] {
  const faults: IgnoredFile[] = [];
  const { path, mode, owner = "root", group = "root", content } = fields;
  const text = content === undefined ? readLines(fields.lines) : readText(content);
  const isOctal = typeof mode === "string" && /^[0-7]+$/.test(mode);
  const isExecutable = isOctal && (parseInt(mode, 8) & 0o111) !== 0;
  // A check that writes no job or rule may be meant to switch off the file of a package.
  const isMeant = isMeantToBeRead(String(path)) &&
    (content ?? fields.lines ?? fields.linked_to ?? "") !== "";
  const isCertain = isMeant && (text === "" || (reader.isInput?.({ text, isExecutable }) ?? true));
  const add = (field: string, what: string, rest: string, isOfDebian?: boolean) => {
    const program = isOfDebian ? DEBIAN_CRON : reader.program;
    const message = `${what}, so ${program} ignores the file${rest}`;
    faults.push({ field, message, isCertain, isOfDebian });
  };
  if (reader.name?.wrong.test(name)) {
    const { advice, isOfDebian } = reader.name;
    add("path", `is ${quote(String(path))}`, `; in its name, ${advice}`, isOfDebian);
  }
  const fault = isOctal && reader.judgeMode?.(parseInt(mode, 8), String(group));
  if (fault) add("mode", `is ${quote(mode)}`, `: ${fault}`);
  if (reader.needsRoot && !isRoot(String(owner))) {
    add("owner", `is ${quote(String(owner))}`, "; use root");
  }
  if (reader.needsLastNewline && lacksLastNewline(content)) {
    add("content", "has no newline after its last line", "; add one");
  }
  const field = content === undefined ? "lines" : "content";
  const isRead = isCertain || !reader.name?.wrong.test(name) || reader.isInput === undefined;
  const found = isRead ? reader.judgeText?.(text, name) : undefined;
  return found ? [...faults, { ...found, field, isCertain: isMeant && found.isCertain }] : faults;
}

/** apt tells the format of a key from the ending of its file. */
function judgeKey(text: string, name: string): Warning | undefined {
  if (name.endsWith(".gpg") && /^\s*-----BEGIN PGP PUBLIC KEY BLOCK-----/.test(text)) {
    return {
      message:
        'is an ASCII-armored key, so apt before 3.0 ignores the file; end its name with ".asc"',
    };
  }
  // The first byte of a public key packet (RFC 9580, section 4.2).
  if (name.endsWith(".asc") && /^[\x98-\x9a\xc6]/.test(text)) {
    return {
      message: 'is a binary key, so apt before 3.0 ignores the file; end its name with ".gpg"',
    };
  }
  return undefined;
}

/** The lines that a `file_lines` check adds. */
function readLines(lines: FieldValue | undefined): string {
  return [lines ?? []].flat().map((item) => isObject(item) ? item.line ?? item.block : item)
    .filter((line) => typeof line === "string").join("\n");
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

/** The text of a field `content`; empty for an artifact. */
export function readText(content: FieldValue | undefined): string {
  if (content === undefined || typeof content === "string") return content ?? "";
  if (isPackedTemplate(content)) return unpackTemplate(content).text;
  // A member may have to fill in the base64.
  if (isObject(content) && String(content.base64).includes("{{")) return "";
  const bytes = INPUT.read(content);
  return bytes instanceof Uint8Array ? decodeLatin1(bytes) : "";
}
