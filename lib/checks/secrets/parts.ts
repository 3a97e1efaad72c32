/**
 * Finds the parts of a secret that a program may print separately, such as the password in an
 * `EnvironmentFile`. Every value is treated as a password, except if its name or its form shows that it is
 * not one.
 * @module
 */
import { listUrlPasswords } from "../../model/passwords.ts";

/** A printable part of binary data, and a part that is cut off, need this many characters. */
export const PART_LEAST_LENGTH = 8;
/**
 * The minimum length of a value whose name does not suggest a password. Shorter ones occur in too many words.
 */
const NEUTRAL_LEAST_LENGTH = 6;

/** `NAME=VALUE`, `name: value`, `"name": "value",` or `name value;`. */
const SETTING = /^(?:export +|- +)?["']?([\w.-]{1,200})["']?(?:[ \t]*[=:](?!\/\/)|[ \t])(.*)$/;
const QUOTED = /^(["'])(.*?)(?<!\\)\1/;
const PASSWORD_NAME =
  /(?:pass(?:word|wd|phrase)?|pwd?|secret|token|key|psk|(?<![a-z])(?:pin|salt))\d*$/i;
/**
 * Name endings such as `host` and `port`, whose values are not passwords if they are ordinary words or
 * numbers.
 */
const OPEN_NAME = new RegExp(
  "(?:host|server|addr(?:ess)?|port|domain|user|name|owner|group|e?mail|(?<![a-z])db|database|schema|" +
    "bucket|region|zone|dir(?:ectory)?|file|path|env(?:ironment)?|level|mode|format|type|driver|" +
    "version|lang|locale|tz|size|limit|timeout|interval)s?\\d*$",
  "i",
);
const IP_ADDRESS = /^\d{1,3}(?:\.\d{1,3}){3}(?:[:/]\d{1,5})?$/;
/** Switches, and the paths and addresses that settings such as `ssl_key` and `proxy_pass` have. */
const NO_PASSWORD = /^(?:(?:true|false|none|null|(?:en|dis)abled?)$|\/|\w+:\/\/)/i;
const ORDINARY_WORD = /^(?:[A-Za-z\d]{0,3}|(?:[A-Z]?[a-z]{1,15}|[A-Z]{1,15})\d{0,2}|\d{1,10})$/;
/** The characters at which a shell or the parser of a URL splits a password that is not escaped. */
const SYNTAX = /[\s;&|<>()$'"`#/@?:]+/;

/** The parts of a text that may be passwords. */
export interface PasswordParts {
  /** Those that are named as passwords, or look like one. */
  readonly parts: readonly string[];
  /** Ordinary words and numbers whose setting names do not say whether they are passwords. */
  readonly words: readonly string[];
}

/**
 * The values of the settings in a text that may be passwords.
 *
 * @example
 * ```ts
 * import { assertEquals } from "@std/assert";
 *
 * const text = 'DB_HOST=localhost\nDB_PASSWORD="hunter2"\nLOGIN=blue horse';
 * assertEquals(findSettingValues(text), { parts: ["hunter2"], words: ["blue horse"] });
 * ```
 */
export function findSettingValues(text: string): PasswordParts {
  const parts = [] as string[];
  const words = [] as string[];
  for (const line of text.split("\n")) {
    parts.push(...listUrlPasswords(line));
    const [, name = "", rest] = SETTING.exec(line.trim()) ?? [];
    for (const value of rest === undefined ? [] : listForms(rest.trim())) {
      if (isUnusual(value)) parts.push(value);
      else if (NO_PASSWORD.test(value)) continue;
      else if (PASSWORD_NAME.test(name)) parts.push(value);
      else if (OPEN_NAME.test(name) || IP_ADDRESS.test(value)) continue;
      else if (value.length >= NEUTRAL_LEAST_LENGTH) words.push(value);
    }
  }
  const isOnePassword = !text.trim().includes("\n");
  const fragments = [...parts, ...isOnePassword ? [text] : []].flatMap(listFragments);
  return { parts: [...parts, ...fragments], words };
}

/**
 * The random fragments of a password that a program may split off, and quote in an error such as `a7Xk: not found`.
 * The host and the path of a URL are no such fragments.
 */
export function listFragments(password: string): string[] {
  const fragments = password.split(SYNTAX);
  if (fragments.length === 1 || password.includes("://")) return [];
  const isMixed = (fragment: string) =>
    [/[a-z]/, /[A-Z]/, /\d/].every((kind) => kind.test(fragment));
  return fragments.filter((fragment) => isUnusual(fragment) || isMixed(fragment));
}

/** A value as it is written, and without its quotes and escapes, or without a comment after it. */
function listForms(written: string): Set<string> {
  const quoted = QUOTED.exec(written)?.[2];
  return new Set(
    quoted === undefined
      ? [written, written.replace(/(?:[,;]|[,;]?\s#.*)$/, "").trim()]
      : [quoted, quoted.replace(/\\(["'\\$`])/g, "$1")],
  );
}

/** The runs of printable characters in binary data that may be passwords. */
export function listPrintableParts(bytes: Uint8Array): string[] {
  const runs = new TextDecoder().decode(bytes).split(/[\p{Cc}\ufffd]+/u).map((run) => run.trim());
  const ascii = runs.flatMap((run) => run.split(/[^ -~]+/));
  return [...new Set([...runs, ...ascii])]
    .flatMap((run) => [...isUnusual(run) ? [run] : [], ...findSettingValues(run).parts]);
}

/**
 * Whether a string looks like a password: it is long, and not just words and numbers joined by punctuation.
 */
function isUnusual(text: string): boolean {
  return text.length >= PART_LEAST_LENGTH &&
    !text.split(/[-_./:@,; ]/).every((word) => ORDINARY_WORD.test(word));
}
