/**
 * The kinds of values that the checks of managed files and directories share.
 * @module
 */
import { UsageError } from "../../base/errors.ts";
import type { Kind } from "./kinds.ts";

/** A kind of string that must match a pattern. */
export function matching(name: string, pattern: RegExp, expected: string): Kind<string> {
  return {
    name,
    schema: { type: "string", pattern: pattern.source },
    read(value) {
      if (typeof value === "string" && pattern.test(value)) return value;
      throw new UsageError(`is ${JSON.stringify(value)}; expected ${expected}`);
    },
  };
}

/** A user or a group, by name or id. */
export const ACCOUNT: Kind<string> = matching(
  "name",
  /^[\w.@][\w.@$-]*$/,
  'a name, or an id in quotes such as "33"',
);

/** The permissions of a file. */
export const FILE_MODE: Kind<string> = matching(
  "mode",
  /^[0-7]{3,4}$/,
  'octal digits in quotes, such as "0644"',
);

/** The permissions of the files in a source directory. With `X`, executable files stay executable. */
export const SOURCE_FILE_MODE: Kind<string> = matching(
  "mode",
  /^0?[0-7]{3}X?$/,
  'octal digits in quotes, such as "0644" or "0644X"',
);

/** The permissions of a directory that its owner can read and enter. */
export const DIRECTORY_MODE: Kind<string> = matching(
  "mode",
  /^[0-7]?[57][0-7]{2}$/,
  'octal digits in quotes that let the owner enter, such as "0755"',
);

/** A path on the machine of `gcheck`. */
export const LOCAL_PATH: Kind<string> = matching("local path", /^[^\0]+$/, "the path of a file");
