/**
 * Recognizes a confidential file that nobody has declared as one.
 * @module
 */
import { hiddenCommand } from "./passwords.ts";
import { hasPrivateKey } from "./private_keys.ts";

/** A setting such as `db_password = x` or `"apiKey": "x"`, outside a comment. */
const PASSWORD_SETTING =
  /^[^#;\n]{0,200}?(?:pass(?:word|wd|phrase)|secret|token|(?:api|secret|access)[_-]?key)["']?[ \t]*[=:,][ \t]*["']?[^\s"']/im;

/** Whether other users may not read a file, or its text has a private key or a recognizable password. */
export function looksConfidential(text: string, octalMode: string | undefined): boolean {
  return /[0-3]$/.test(octalMode ?? "") || hasPrivateKey(text) || PASSWORD_SETTING.test(text) ||
    text.split("\n").some((line) => !/^\s*[#;]/.test(line) && hiddenCommand(line) !== line);
}
