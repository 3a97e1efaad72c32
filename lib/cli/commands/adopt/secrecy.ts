/**
 * Decides whether an adopted file becomes a secret, and gives the reason. A reason never quotes the file.
 * @module
 */
import { NAMED_MAX } from "../../../base/limits.ts";
import { listSome } from "../../../base/lists.ts";
import { SECRET_MAX_BYTES } from "../../../base/secret_text.ts";
import {
  hasRandomWord,
  isCommentLine,
  isPrivateMode,
  listPasswordLines,
} from "../../../model/confidential_files.ts";
import { hasPrivateKey } from "../../../model/private_keys.ts";

/** Files whose purpose is to store passwords or keys, in a form that has nothing to recognize. */
const SECRET_FILE =
  /[/._-](?:secrets?|password|token|keytab|p12|pfx|jks|keystore|cookie|htdigest|sasl_passwd)$/;
/** Files that are private because they have access rules. */
const RULES_FILE =
  /\/(?:pg_(?:hba|ident)\.conf|sshd_config|sudoers|sudoers\.d\/[^/]+|authorized_keys)$/;

/** A decision about a file. */
export interface Secrecy {
  readonly isSecret: boolean;
  /** Continues the word "because". */
  readonly reason: string;
  /** The numbers of the lines that seem confidential, if the rest of the file does not. */
  readonly lines?: readonly number[];
}

/** Judges a file by its text, its name and its mode, in this order. */
export function judgeSecrecy(
  text: string,
  { path, mode }: { path: string; mode: string },
): Secrecy {
  if (text.trim() === "") return { isSecret: false, reason: "it is empty" };
  if (text.startsWith("\x7fELF")) return { isSecret: false, reason: "it is a program" };
  const isBinary = text.includes("\0");
  const isLarge = text.length > SECRET_MAX_BYTES;
  const searched = isBinary && isLarge ? "" : text;
  if (hasPrivateKey(searched)) return { isSecret: true, reason: "it has a private key" };
  const lines = listPasswordLines(searched);
  if (lines.length > 0) {
    const reason = `it seems to have a password or a key in line ${listSome(lines, NAMED_MAX)}`;
    const suspected = isPrivateMode(mode) ? listRandomLines(searched) : [];
    return { isSecret: true, reason, lines: [...new Set([...lines, ...suspected])] };
  }
  const settings = searched.split("\n").filter((line) =>
    line.trim() !== "" && !isCommentLine(line)
  );
  const isOneKey = settings.length === 1 && path.endsWith("key") && /^\S+$/.test(settings[0]!);
  if (isOneKey || (SECRET_FILE.test(path) && !path.includes("/pam.d/"))) {
    return { isSecret: true, reason: "its name suggests a password or a key" };
  }
  const found = isBinary ? "it is binary" : "no password was recognized";
  if (!isPrivateMode(mode)) return { isSecret: false, reason: found };
  // The mode is the only sign of a password in an unknown syntax, so it counts whenever a secret is possible.
  const isOrdinary = !isBinary && isLarge && listRandomLines(searched).length === 0;
  return isOrdinary || RULES_FILE.test(path)
    ? { isSecret: false, reason: `${found}, although its mode is ${mode}` }
    : { isSecret: true, reason: `its mode ${mode} hides it from other users` };
}

/** The numbers of the lines that set a value which looks generated. */
function listRandomLines(text: string): number[] {
  return text.split("\n").flatMap((line, at) =>
    !isCommentLine(line) && hasRandomWord(line) ? at + 1 : []
  );
}
