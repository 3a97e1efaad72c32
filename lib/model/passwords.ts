/**
 * Finds and hides the private values that a check has as plain text: passwords, headers that
 * authorize, variables of a command, input, and the queries of URLs.
 * @module
 */
import type { Check, FieldValue, Probed } from "./check.ts";
import { listForms } from "./member_values.ts";
import { inArguments, inShellArguments } from "./password_arguments.ts";
import { HIDDEN } from "./hidden.ts";

export { HIDDEN };

/** A private value of a check. */
export interface PrivateValue {
  readonly field: string;
  readonly text: string;
  /** Whether its position shows that it is a password or a token. Other private values may be one too. */
  readonly isPassword: boolean;
}

/** Returns the replacement for a private value. */
type Replace = (text: string, isPassword: boolean) => string;

const PASSWORD = "(?:pass(?:word|wd|phrase)|_pass|_pwd|secret|token|(?:api|access|secret)[_-]?key)";
const PASSWORD_NAME = new RegExp(`(?:${PASSWORD}|[_-]key|auth|authorization|^cookie)$`, "i");
const PASSWORD_FLAG = new RegExp(`^--?[\\w-]*${PASSWORD}$`, "i");
/** The flags of curl, wget and `check_http` for a header. */
const HEADER_FLAG = String.raw`(?:-[a-z]{0,9}H|-k|--(?:proxy-)?header)`;
/**
 * The start of a header with a password. `Authorization` has a separate pattern, which keeps the scheme
 * visible.
 */
const HEADER = String.raw`(?:[\w-]{0,40}(?:${PASSWORD}|[_-]key|auth)|cookie): *`;
/** Such a header in quotes. It captures the prefix, the quote, and a value that is not a shell expansion. */
const QUOTED_HEADER = new RegExp(
  String.raw`(\s${HEADER_FLAG}[ =]*(\\?['"])${HEADER})(?!\s|(?:[\w-]+[= ])?[$\x60])((?:(?!\2).)+)`,
  "gi",
);
/** A flag, a blank or `=`, and such a header, where no shell reads them. */
const HEADER_ARGUMENT = new RegExp(`^${HEADER_FLAG}[ =]?${HEADER}(\\S.*)$`, "i");
/** A shell word that is not a flag, a path or an expansion. */
const WORD = String.raw`(?![-/(]|"?[$\x60])` +
  String.raw`((?:'[^']*'|\\')+|"(?:[^"\\]|\\.)*"|(?:\\.|[^\s;&|'"\\])+)`;
/** What comes before a password in a command or a request, and the password. */
const IN_COMMAND = [
  String.raw`\bauthorization: *(?:[a-z]+ +|(?![a-z]+ ))|${PASSWORD}(?:=|" *: *)`,
  String.raw`--[\w-]{0,40}${PASSWORD} +`,
  String.raw`\bcurl [^\n;|]{0,200}?(?:-u|--user) *['"]?\w+:`,
  String.raw`\bcurl [^\n;|]{0,200}?(?:-b|--cookie) +(?=['"]?[\w-]+=[^$\x60])`,
  String.raw`\s${HEADER_FLAG}[ =]*${HEADER}|\bREDISCLI_AUTH=`,
  String
    .raw`\b(?:(?:create|alter) (?:user|role) [^\n;]{0,200}? password|identified by) +(?='[^$"])`,
].map((before) => new RegExp(`(${before})${WORD}`, "gi"))
  .concat(new RegExp(String.raw`(\b(?:mysql|mariadb)\w* (?:[^\n;|]{0,200}? )?-p)${WORD}`, "g"));
/** What comes before the password of a URL, and the password. */
const IN_URL = [
  /(:\/\/[^\s/:@]{0,200}:)([^\s/]{1,2000})(?=@)/g,
  // A password in base64 often has a slash that nobody has escaped. A port with a path looks similar.
  /(:\/\/[\w.%-]{0,200}:)(?!\d{1,5}\/)([\w+=.~%-]{0,200}\/[\w+=.~%/-]{0,200})(?=@)/g,
  // Git hosts take a token as the user name.
  /(\bhttps?:\/\/)(?=[\w-]{0,255}\d)([\w-]{12,255})(?=@)/g,
];
/** The query of a URL in free text. It ends before any punctuation that follows the URL. */
const URL_QUERY = /(:\/\/[^\s?"']{1,2000}\?)([^\s"']+?)(?=[:;,)\\]{0,4}(?:[\s"']|$))/g;
/** A value that each node fills in, one that is hidden already, or a variable such as `${PASSWORD}`. */
const REFERENCE =
  /\{\{(?:secrets|env)\.[^\s}|]+(?: *\| *(?:json|url))?(?:\}\}|$)|^\(hidden\)?$|^\$\{\w+(?::?\?[\w ]*)?\}$/;

/** Limits the search for passwords in the variants of a value to this multiple of the value's length. */
const FORMS_LENGTH_FACTOR = 20;

/** The fields whose strings are read by a shell or a server. */
const COMMANDS = ["command", "script", "action", "validate", "request_body"];
/** The fields that `secret: true` hides. */
const SECRET_FIELDS = ["command", "script", "stdout", "stderr", "content", "values"];

const IN_NAME = "has a password in its name, which is never hidden: every role, notifications " +
  "and metrics show it; rename the check; in a for loop, name it by a part of the item, as in {{item.name}}";

/** The fields of a check that are private as a whole. */
export type FindPrivateFields = (check: Probed) => readonly string[];

/** The private values of a check. */
export function listPrivateValues(check: Check, findPrivate: FindPrivateFields): PrivateValue[] {
  const found: PrivateValue[] = [];
  mapCheck(check, (field) => (text, isPassword) => {
    found.push({ field, text, isPassword });
    return text;
  }, findPrivate);
  return found;
}

/**
 * Warns of passwords that would be sent to all members: in the name of a check, and in its first field with
 * one.
 */
export function passwordWarnings(
  checks: readonly Check[],
): { check: string; field?: string; message: string }[] {
  const message = "has a password, which every member would get and store; send it with " +
    '"gcheck secret set" or put it into a file in the secrets-dir of the nodes, and write {{secrets.NAME}}';
  return checks.flatMap((check) => {
    const passwords = listPrivateValues(check, () => []).filter(({ isPassword }) => isPassword);
    const name = hiddenName(check.name, passwords);
    return [
      ...name === check.name ? [] : [{ check: name, message: IN_NAME }],
      ...passwords.slice(0, 1).map(({ field }) => ({ check: name, field, message })),
    ];
  });
}

/**
 * Hides in a name the passwords of its URLs and of its check. Very short passwords are ignored, because they
 * may match by chance.
 */
function hiddenName(name: string, passwords: readonly PrivateValue[]): string {
  return passwords.filter(({ text }) => text.length >= 4).reduce(
    (hidden, { text }) => hidden.replaceAll(text, HIDDEN),
    inUrls(name, unlessReference((text, isPassword) => isPassword ? HIDDEN : text)),
  );
}

/** Hides the recognizable passwords and URL queries in a shell command. */
export function hiddenCommand(command: string): string {
  return inCommand(command, unlessReference(() => HIDDEN));
}

/** Hides the passwords and the query values of the URLs in a string. */
export function hiddenUrls(text: string): string {
  return inUrls(text, unlessReference(() => HIDDEN));
}

/** The passwords of the URLs in a string. */
export function listUrlPasswords(text: string): string[] {
  if (!text.includes("://")) return [];
  return IN_URL.flatMap((form) => Array.from(text.matchAll(form), (match) => match[2]!));
}

/** Whether a name is that of a password, such as `api_token`. */
export function isPasswordName(name: string): boolean {
  return PASSWORD_NAME.test(name);
}

/** Whether a parameter of a URL has the name of a password. */
export function hasQueryPassword({ searchParams }: URL): boolean {
  return [...searchParams.keys()].some(isPasswordName);
}

/** The check with each private value replaced. */
export function mapCheck(
  check: Check,
  replaceIn: (field: string) => Replace,
  findPrivate: FindPrivateFields,
): Check {
  const { action, onlyIf } = check;
  const mapFields = ({ type, fields }: Probed, prefix = "") =>
    mapValues(fields, (value, field) => {
      const replace = unlessReference(replaceIn(prefix + field));
      const isWhole = field === "stdin" ||
        findPrivate({ type, fields }).includes(field) ||
        (fields.secret === true && SECRET_FIELDS.includes(field));
      const mapped = mapForms(value, replace, (form, replace) => mapField(field, form, replace));
      if (!isWhole) return mapped;
      // The string may contain a password next to a reference to a secret.
      const text = typeof value === "string" ? value : JSON.stringify(value);
      return replaceIn(prefix + field)(text, false);
    });
  return {
    ...check,
    fields: mapFields(check),
    ...(action &&
      {
        action: String(
          mapForms(
            action,
            unlessReference(replaceIn("action")),
            (form, replace) => inCommand(String(form), replace),
          ),
        ),
      }),
    ...(onlyIf?.type === "check" && {
      onlyIf: {
        ...onlyIf,
        check: { ...onlyIf.check, fields: mapFields(onlyIf.check, "only_if.") },
      },
    }),
  };
}

/**
 * Applies `map`. A value that differs by target is private as a whole if any of its variants has a private
 * part.
 */
function mapForms(
  value: FieldValue,
  replace: Replace,
  map: (form: FieldValue, replace: Replace) => FieldValue,
): FieldValue {
  const found: boolean[] = [];
  const collect = unlessReference((text, isPassword) => {
    found.push(isPassword);
    return text;
  });
  let leftLength: number | undefined;
  for (const form of listForms(value)) {
    map(form, collect);
    // Searching many variants of a long string would be slow, so the value then counts as private.
    leftLength ??= FORMS_LENGTH_FACTOR * JSON.stringify(value).length;
    leftLength -= JSON.stringify(form).length;
    if (leftLength < 0) found.push(false);
    if (found.length > 0) break;
  }
  if (found.length === 0) return map(value, replace);
  const text = typeof value === "string" ? value : JSON.stringify(value);
  // Mask references, so that a reference next to the values does not prevent hiding them.
  const masked = text.replaceAll("{{", "{");
  const replaced = replace(masked, found.includes(true));
  return replaced === masked ? value : replaced;
}

/** `key` is the name of the value in its object, or the word before it in its list. */
function mapField(field: string, value: FieldValue, replace: Replace, key = ""): FieldValue {
  if (Array.isArray(value)) {
    const items = value.map((each, at) => mapField(field, each, replace, `${value[at - 1] ?? ""}`));
    if (field !== "command") return items;
    return inArguments(items.map(String), (text) => replace(text, true))
      .map((word, at) => word === String(items[at]) ? items[at]! : word);
  }
  if (value !== null && typeof value === "object") {
    return mapValues(value as Probed["fields"], (each, key) => mapField(field, each, replace, key));
  }
  if (field === "password") return replace(String(value), true);
  if (field === "password_hash" && value !== "*") return replace(String(value), true);
  if (typeof value !== "string") return value;
  const isPassword = (field === "command" ? PASSWORD_FLAG : PASSWORD_NAME).test(key);
  if (field === "environment") return replace(inUrls(value, keeping(replace)), isPassword);
  if (isPassword && (field === "request_headers" || field === "command")) {
    return replace(value, true);
  }
  if (field === "command" && key !== "") {
    const password = (HEADER_ARGUMENT.exec(value) ?? HEADER_ARGUMENT.exec(`${key} ${value}`))?.[1];
    if (password !== undefined && value.endsWith(password)) {
      return value.slice(0, -password.length) + replace(password, true);
    }
  }
  if (field === "url" || field === "proxy") {
    // A whole field may have blanks and quotes.
    return inUserInfo(value, replace).replace(
      /^([^/]*\/\/[^/:]*:)([^/]+)(?=@)/,
      (_, before, password) => before + replace(password, true),
    ).replace(/(?<=\?)[^]+/, (query) => inQuery(query, replace));
  }
  return COMMANDS.includes(field) ? inCommand(value, replace) : inUrls(value, replace);
}

function inCommand(command: string, replace: Replace): string {
  const named = IN_COMMAND.reduce(
    (text, form) => text.replace(form, (_, before, word) => before + replace(word, true)),
    inUrls(command, replace)
      .replace(QUOTED_HEADER, (_, before, _quote, value) => before + replace(value, true)),
  );
  return inShellArguments(named, (password) => replace(password, true));
}

function inUserInfo(text: string, replace: Replace): string {
  return IN_URL.reduce(
    (rest, form) => rest.replace(form, (_, before, password) => before + replace(password, true)),
    text,
  );
}

function inUrls(text: string, replace: Replace): string {
  if (!text.includes("://")) return text;
  return inUserInfo(text, replace).replace(
    URL_QUERY,
    (_, before, query) => before + inQuery(query, replace),
  );
}

/** Replaces the values in a query, and keeps the names of the parameters. */
function inQuery(query: string, replace: Replace): string {
  return query.split("&").map((parameter) => {
    const [, name = "", value = ""] = /^((?:[\w.[\]-]{1,30}=(?!=*$))?)([^]*)$/.exec(parameter)!;
    return name + replace(value, PASSWORD_NAME.test(name.slice(0, -1)));
  }).join("&");
}

function unlessReference(replace: Replace): Replace {
  return (text, isPassword) =>
    text === "" || REFERENCE.test(text) ? text : replace(text, isPassword);
}

/** Wraps `replace` so that it sees each value, but changes none. */
function keeping(replace: Replace): Replace {
  return (text, isPassword) => {
    replace(text, isPassword);
    return text;
  };
}

function mapValues(
  values: Probed["fields"],
  map: (value: FieldValue, key: string) => FieldValue,
): Probed["fields"] {
  return Object.fromEntries(Object.entries(values).map(([key, each]) => [key, map(each, key)]));
}
