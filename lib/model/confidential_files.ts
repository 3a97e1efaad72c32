/**
 * Recognizes passwords and keys in a configuration file of any format. Recognition is never complete.
 * @module
 */
import { hiddenCommand } from "./passwords.ts";
import { hasPrivateKey } from "./private_keys.ts";

const COMMENT = /^\s*(?:[#;]+|\/\/(?![\w.-]+\/)|\/\*|\* (?![\d*])|<!--|-- |%+ )/;
/** The name of a setting, in snake case, whose value is a password. */
const PASSWORD_NAME = new RegExp(
  "(?:pass_?(?:word|wd|phrase)|secret|token|credentials?|community6?|psk|masterauth|key_base|" +
    "(?:^|_|require|db|auth|key|store|admin|root|smtp|ssh)pass|(?:_|root|bind|db|auth)pw|pwd|authtok|" +
    "(?:api|access|secret|private|shared|auth|app|master|encryption|signing|licen[cs]e)_?key)" +
    "(?:_?\\d+|_hash|_sha\\d*)?$",
);
/** The name of a setting whose value is a password if it looks random. */
const POSSIBLE_NAME = /pass|secret|token|key|salt|auth|cookie|encrypt|dsn|webhook/;
/** Names that only resemble those of passwords. */
const OTHER_NAME =
  /pub(?:lic)?_?key|fingerprint|algorithm|^(?:proxy|\w*[cs]gi|grpc|memcached)_pass$/;
/** What separates a name from its value in assignments, JSON, PHP and XML. */
const SEPARATOR =
  /^(?:<\/(?:name|key)>\s*<(?:value|string)>|["']\s*(?:,|value=)|["']?\]?[ \t]*(?:=>|:=|=(?!=)|:(?!:)|>(?!["'])))[ \t]*/;
/** Matches `<password>`, `<name>password</name>`, `password: |`, `password = """` and `password = \`. */
const NAME_ABOVE =
  /^\s*(?:<([\w.-]+)>|<(?:name|key)>([\w.-]+)<\/\w+>|([\w.-]+)(?:: +[|>]-?| *= *(?:"""|'''|\\)))\s*$/;
const VALUE = /^(?:"([^"]*)"?|'([^']*)'?|<!\[CDATA\[(.*)|([^\s<;,]*))/;
/** Switches, the sources of nsswitch.conf, paths, and references to a value that is elsewhere. */
const NO_PASSWORD =
  /^(?:(?:yes|no|on|off|true|false|none|null|nil|(?:en|dis)abled?|files|compat|sss|systemd|\d|[*!x{[(]|\$[a-z_]+|<[^>]*>|%\w)?$|[.~]?\/[\w.$-]+\/|\$[{(]|%[({]|\{\{|[\w.]*env\w*[.([])/i;
const URL_PASSWORD = /:\/\/[^\s/:@]{0,200}:(?![$%][{(])[^\s/]{1,2000}@/;
/** Passwords that have no such name, or that other words follow. */
const FORMS = [
  // HAProxy, netrc, fetchmail, Redis and Net-SNMP
  /^\s*stats\s+auth\s+[^\s:]+:\S/,
  /^\s*(?:user|machine|default|login|poll)\s.{0,200}?\bpassword\s+\S/,
  /^\s*(?:user\s.{0,200}?\s[>#][^\s#]|sentinel auth-pass\s|createUser\s|r[ow]community6?\s|com2sec6?\s)/,
  // PgBouncer's users, pgpass, IPsec, the keys of NTP, and Postfix's relay logins
  /^"[^"]+"[ \t]+"[^"]+"/,
  /^[\w.*/-]+:(?:\d{4,5}|\*):[a-z_*][^\s:]*:[^\s:]+:\S/i,
  /:[ \t]{0,9}(?:PSK|EAP|XAUTH)[ \t]+\S/,
  /^\d+[ \t]+(?:M|MD5|SHA\d+|AES\w+)[ \t]+\S/,
  /^\[?[\w-]+\.[\w.-]+\]?:(?:25|465|587|submission)[ \t]+[^\s:]+:\S/,
  // A login as in Monit, coturn and Exim, and the UPS of NUT
  /^\s*(?:allow|user|login|auth)[ \t="]+([a-z][\w.@-]*):(?!\1\b)[^\s:]+(?:\s|$)/i,
  /^(?:\*|[\w*-]+\.[\w.-]+):[a-z][\w.@-]*:[^\s:]+$/i,
  /^MONITOR(?:\s+\S+){5}/,
  // Password hashes, SQL and HTTP
  /\$(?:[1567y]|2[abxy]|apr1|argon2\w+)\$[\w./$=,+]{12}|\{(?:S?SHA\d*|S?MD5|PLAIN|CRYPT)\}\S|SCRAM-SHA-256\$/,
  /\bidentified by ['"]|\bauthorization\W{1,9}(?:basic|bearer) +[\w+/]/i,
  URL_PASSWORD,
  // Tokens with a well-known prefix
  /\b(?:AKIA[A-Z\d]{16}|gh[opsu]_\w{36}|glpat-[\w-]{20}|xox[abp]-\d|sk_live_\w)|hooks\.slack\.com\/services\/T/,
];
const COMMAND = /\b(?:curl|mysql\w*|mariadb[\w-]*|redis-cli|sshpass|mongo\w*|ldap[a-z]+) +-/;
/** How much of a line after a name is searched for its value. */
const VALUE_MAX_LENGTH = 200;

/** Whether other users may not read a file with this mode. */
export function isPrivateMode(octalMode: string | undefined): boolean {
  return /[0-3]$/.test(octalMode ?? "");
}

/** Whether the diff of a file must be hidden. In doubt it is, since hiding a diff costs little. */
export function looksConfidential(text: string, octalMode: string | undefined): boolean {
  return isPrivateMode(octalMode) || hasPrivateKey(text) || listPasswordLines(text).length > 0 ||
    text.split("\n").some((line) => !/^\s*[#;]/.test(line) && hiddenCommand(line) !== line);
}

/**
 * Lists the numbers, from 1, of the lines with a password or a key. In a comment only a random value counts,
 * since packaged files are full of examples.
 */
export function listPasswordLines(text: string): number[] {
  const lines = text.split("\n");
  return lines.flatMap((line, at) => {
    const body = line.replace(COMMENT, "");
    const isFound = body === line
      ? hasPassword(line) || isValueBelowName(line, lines[at - 1] ?? "")
      : hasRandomWord(body) && (hasPasswordSetting(body) || URL_PASSWORD.test(body));
    return isFound ? at + 1 : [];
  });
}

/** Whether a line is a comment in one of the usual syntaxes. */
export function isCommentLine(line: string): boolean {
  return COMMENT.test(line);
}

/** Whether a text has a word that looks generated: long, with digits or capitals in many places. */
export function hasRandomWord(text: string): boolean {
  return (text.match(/[a-z\d+]{10,}/gi) ?? []).some((word) =>
    (word.match(/[a-z](?=\d)|\d(?=[a-z])/gi) ?? []).length >= 4 ||
    (word.match(/[a-z][A-Z]/g) ?? []).length >= Math.max(5, word.length / 5)
  );
}

function hasPassword(line: string): boolean {
  if (FORMS.some((form) => form.test(line))) return true;
  // `<token>` in a command is a placeholder, like a variable.
  const command = COMMAND.test(line) && line.replace(/<(\w+)>/g, "{{env.$1}}");
  return Boolean(command && hiddenCommand(command) !== command) || hasPasswordSetting(line);
}

function hasPasswordSetting(line: string): boolean {
  return line.matchAll(/[\w.-]+/g).some(({ 0: name, index }, position) => {
    // A closing tag, the end of a path, and a tag of sudoers set nothing.
    if (line[index - 1] === "/" || name === "NOPASSWD") return false;
    const end = index + name.length;
    return isPasswordSetting(name, line.slice(end, end + VALUE_MAX_LENGTH), position === 0);
  });
}

function isPasswordSetting(written: string, rest: string, isFirstWord: boolean): boolean {
  const name = toSnakeCase(written);
  const isNamed = PASSWORD_NAME.test(name);
  if ((!isNamed && !POSSIBLE_NAME.test(name)) || OTHER_NAME.test(name)) return false;
  const separator = SEPARATOR.exec(rest)?.[0];
  if (separator === undefined && !/^\s/.test(rest)) return false;
  const after = rest.slice(separator?.length).trimStart();
  const [whole, ...forms] = VALUE.exec(after)!;
  const value = forms.join("");
  if (hasRandomWord(value) && !/^\/[a-z]+\//.test(value)) return true;
  if (!isNamed || NO_PASSWORD.test(value)) return false;
  if (separator !== undefined || written.startsWith("--") || /^["']/.test(whole)) return true;
  // `auth_pass x` is a setting, but `password required pam_unix.so` and a sentence are not.
  return isFirstWord && (/\w_/.test(name) || /^[\s;]*(?:[#!]|$)/.test(after.slice(whole.length)));
}

/** Whether a line is the value of a password whose name is in the line above it. */
function isValueBelowName(line: string, above: string): boolean {
  const name = NAME_ABOVE.exec(above)?.slice(1).join("") ?? "";
  return PASSWORD_NAME.test(toSnakeCase(name)) && /^\s*(?:<(?:value|string)>)?[^\s<]/.test(line);
}

function toSnakeCase(name: string): string {
  return name.replace(/(?<=[a-z])(?=[A-Z])|[.-]/g, "_").toLowerCase();
}
