/**
 * The settings of notifications, and their parsers. Errors never quote a URL or a command, which may contain
 * secrets.
 * @module
 */
import type { Severity } from "../../model/check.ts";
import { parseDuration } from "../../base/duration.ts";
import { UsageError } from "../../base/errors.ts";
import { withSource } from "../../base/flag_errors.ts";
import { NAME_MAX_BYTES } from "../../base/limits.ts";
import { nearWord } from "../../base/near_word.ts";
import { CUT_PASSWORD, hasCutPassword } from "../../base/url_password.ts";
import { utf8Length } from "../../base/utf8.ts";
import { mustCompile, type Target } from "../../model/target.ts";
import { parseExpression, withPlainSizes } from "../../model/target_expression.ts";
import { RECEIVER_KINDS, type ReceiverKind } from "../../model/views/receiver_model.ts";
import { type Match, PATTERNS_MAX } from "./select/match.ts";

/** Maximum receivers of a node. */
export const RECEIVERS_MAX = 20;
/** The name of a receiver. */
export const RECEIVER_NAME = /^[A-Za-z0-9][\w.-]{0,63}$/;
/** A full domain name. */
export const DOMAIN_NAME = /^(?:[a-z\d](?:[a-z\d-]*[a-z\d])?\.)+[a-z](?:[a-z\d-]*[a-z\d])?$/i;
const REPEAT_DEFAULT_MS = 4 * 3_600_000;
const REPEAT_MIN_MS = 1_000;
const AFTER_MIN_MS = 1_000;
const TIMEOUT_MS = { min: 1_000, max: 120_000 };
const PER_MEMBER_MAX = 100;
/** The size of the shortest text of a notification. */
export const TEXT_MIN_BYTES = 500;
/** The headers that describe the connection and the length of a request. */
const OWN_HEADERS = /^(?:host|connection|content-length|transfer-encoding)$/i;
const MAILBOX = /^[^\s@<>,]+@[^\s@<>,]+$/;
/** `Name <address>`, on one line. */
const NAMED_MAILBOX = /^([^<>\p{Cc}]*)<([^<>]*)>$/u;

/** An HTTP server. */
export interface Endpoint {
  /** May have a user and a password. */
  readonly url: string;
  readonly proxy?: string;
  /** The path of CA certificates that are trusted beside those of the host. */
  readonly caFile?: string;
  /** Sent as `Authorization: Bearer`. */
  readonly token?: string;
  /** How long a request may take. */
  readonly timeoutMs?: number;
}

/** A server that gets a POST for each notification. */
export interface Webhook extends Endpoint {
  readonly kind: "webhook";
  /** The key of the signature. */
  readonly secret?: string;
  /** By their names in lower case. */
  readonly headers?: Readonly<Record<string, string>>;
  /** A template. Default: the JSON of the notification. */
  readonly body?: string;
}

/** Where notifications go. */
export type Destination =
  | Webhook
  | Endpoint & { readonly kind: "alertmanager" }
  | {
    readonly kind: "email";
    readonly to: readonly string[];
    readonly from: string;
    /** The display name of `from`, without quotes. */
    readonly fromName?: string;
    readonly smtp: string;
    /** The name in the greeting. */
    readonly helo?: string;
    readonly caFile?: string;
  }
  | { readonly kind: "command"; readonly command: string; readonly timeoutMs?: number };

/** One item of `notify`. Nodes that give a receiver the same name share it. */
export type Receiver = Destination & {
  readonly name: string;
  /** The least severity that it gets. */
  readonly severity: Severity;
  /** Time between reminders; 0 if there are none. */
  readonly repeatMs: number;
  /** How long an alert must be open and unacknowledged before the receiver gets it. */
  readonly afterMs?: number;
  /** Absent if it gets all alerts. */
  readonly match?: Match;
  /** Whether each alert is a notification of its own. */
  readonly split?: boolean;
  /** The most members of one problem that each get an alert and a notification of their own. */
  readonly perMember?: number;
  /** Whether it gets the outcome of a deployment in place of its repairs. */
  readonly summarizesDeploys?: boolean;
  /** Whether reasons quote the error of a service or of its `validate`, which is otherwise only for `admin`. */
  readonly getsErrorLines?: boolean;
  /** The maximum size of a text. */
  readonly textBytes?: number;
};

const KEYS: Readonly<Record<ReceiverKind, readonly string[]>> = {
  webhook: [
    "repeat",
    "secret",
    "token",
    "proxy",
    "ca_file",
    "headers",
    "body",
    "split",
    "per_member",
    "text_limit",
    "timeout",
  ],
  alertmanager: ["token", "proxy", "ca_file", "timeout"],
  email: ["repeat", "smtp", "from", "helo", "ca_file", "per_member"],
  command: ["repeat", "per_member", "timeout"],
};

const COMMON_KEYS = ["severity", "match", "after", "deploys", "error_line"];

/** The keys that a receiver of any kind may have, beside its name. */
export const RECEIVER_KEYS: readonly string[] = [...COMMON_KEYS, ...Object.entries(KEYS).flat(2)];

type Item = Readonly<Record<string, unknown>>;

/** Parses a list of receivers in JSON. Raises `UsageError`. */
export function parseReceivers(json: string): readonly Receiver[] {
  let items: unknown;
  try {
    items = JSON.parse(json);
  } catch {
    items = undefined;
  }
  if (!Array.isArray(items) || items.some((item) => item?.constructor !== Object)) {
    throw new UsageError('expected a list such as [{"name": "ops", "webhook": "https://…"}]');
  }
  return limitedReceivers(
    items.map((item, index) => withSource(nameItem(item, index), () => parseReceiver(item))),
  );
}

/** Names an item of `notify` in a message: `receiver ops`, or `receiver 2` if it has no valid name. */
export function nameItem(item: Item | null, index: number): string {
  const name = item?.name;
  return `receiver ${typeof name === "string" && RECEIVER_NAME.test(name) ? name : index + 1}`;
}

/** The receivers. Raises `UsageError` if they are too many, or two have one name. */
export function limitedReceivers(receivers: readonly Receiver[]): readonly Receiver[] {
  if (receivers.length > RECEIVERS_MAX) {
    throw new UsageError(`there are ${receivers.length} receivers; maximum ${RECEIVERS_MAX}`);
  }
  const names = receivers.map(({ name }) => name);
  const twice = names.find((name, index) => names.indexOf(name) !== index);
  if (twice === undefined) return receivers;
  throw new UsageError(`two receivers have the name ${twice}: rename one`);
}

/** Checks a URL. Raises `UsageError`. */
export function parseUrl(text: string, schemes: readonly string[] = ["https", "http"]): string {
  // Proxies and mail servers have no paths.
  if (hasCutPassword(text, schemes.includes("https"))) {
    throw new UsageError(`the URL ${CUT_PASSWORD}`);
  }
  const url = URL.parse(text);
  if (url?.hostname && schemes.includes(url.protocol.slice(0, -1))) return url.href;
  throw new UsageError(`expected a URL that begins with ${schemes.join(":// or ")}://`);
}

/** A warning if the URL of a mail server has the usual port of the other scheme. */
export function warnOfPort(receiver: Receiver): string[] {
  if (receiver.kind !== "email") return [];
  const { protocol, port } = new URL(receiver.smtp);
  const has = `the receiver ${receiver.name} has ${protocol}// with port ${port}`;
  if (protocol === "smtp:" && port === "465") {
    return [`${has}, where servers expect TLS from the start: write smtps://`];
  }
  if (protocol === "smtps:" && (port === "25" || port === "587")) {
    return [`${has}, where servers expect STARTTLS: write smtp://`];
  }
  return [];
}

function parseReceiver(item: Item): Receiver {
  const [kind, other] = RECEIVER_KINDS.filter((each) => each in item);
  if (kind === undefined || other !== undefined) {
    throw new UsageError(`expected exactly one of the keys ${RECEIVER_KINDS.join(", ")}`);
  }
  const known = ["name", kind, ...COMMON_KEYS, ...KEYS[kind]];
  const unknown = Object.keys(item).find((key) => !known.includes(key));
  if (unknown !== undefined) {
    const hint = nearWord(unknown, known) ?? known.join(", ");
    throw new UsageError(`${kind} has no key ${JSON.stringify(unknown)}: expected ${hint}`);
  }
  return {
    ...parseDestination(kind, item),
    ...("ca_file" in item && { caFile: field(item, "ca_file", parseCaFile) }),
    ...("match" in item && { match: withSource("match", () => parseMatch(item.match)) }),
    ...("after" in item && { afterMs: parseAfter(item) }),
    ...("deploys" in item && plainField(item, "deploys", isSummary) && { summarizesDeploys: true }),
    ...("error_line" in item && { getsErrorLines: parseSwitch(item, "error_line") }),
    ...("split" in item && { split: parseSwitch(item, "split") }),
    ...("per_member" in item && { perMember: parsePerMember(item), split: true }),
    ...("text_limit" in item && { textBytes: parseTextLimit(item.text_limit) }),
    ...("timeout" in item && { timeoutMs: plainField(item, "timeout", parseTimeout) }),
    name: field(item, "name", parseName),
    severity: "severity" in item ? plainField(item, "severity", parseSeverity) : "warning",
    repeatMs: "repeat" in item ? plainField(item, "repeat", parseRepeat) : REPEAT_DEFAULT_MS,
  };
}

function parseDestination(kind: ReceiverKind, item: Item): Destination {
  if (kind === "command") return { kind, command: field(item, kind, String) };
  if (kind === "email") {
    const email = Array.isArray(item.email) ? item.email.join(",") : item.email;
    return {
      kind,
      to: field({ email }, kind, (text) => text.split(",").map(parseMailbox)),
      ...field(item, "from", parseFrom),
      smtp: field(item, "smtp", (text) => parseUrl(text, ["smtp", "smtps"])),
      ...("helo" in item && { helo: field(item, "helo", parseHelo) }),
    };
  }
  return {
    kind,
    url: field(item, kind, parseUrl),
    ...("proxy" in item && { proxy: field(item, "proxy", (text) => parseUrl(text, ["http"])) }),
    ...("token" in item && { token: field(item, "token", parseToken) }),
    ...("secret" in item && { secret: field(item, "secret", String) }),
    ...("headers" in item && { headers: withSource("headers", () => parseHeaders(item.headers)) }),
    ...("body" in item && { body: field(item, "body", String) }),
  };
}

function parseMatch(value: unknown): Match {
  const known = ["schedule", "check", "target"];
  const match = (value?.constructor === Object ? value : {}) as Item;
  const keys = Object.keys(match);
  const unknown = keys.find((key) => !known.includes(key));
  if (keys.length === 0 || unknown !== undefined) {
    const what = unknown === undefined ? "" : `unknown key ${JSON.stringify(unknown)}: `;
    throw new UsageError(`${what}expected a map with any of ${known.join(", ")}`);
  }
  const patterns = (key: string, parse: (text: string) => string) => {
    const all = [match[key]].flat().map((each) => field({ [key]: each }, key, parse));
    if (all.length > 0 && all.length <= PATTERNS_MAX) return all;
    throw new UsageError(`${key} has ${all.length} patterns; expected 1 to ${PATTERNS_MAX}`);
  };
  return {
    ...("schedule" in match && { schedule: patterns("schedule", parseSchedulePattern) }),
    ...("check" in match && { check: patterns("check", parsePattern) }),
    ...("target" in match && { target: field(match, "target", parseTarget) }),
  };
}

function parsePattern(text: string): string {
  if (utf8Length(text) <= NAME_MAX_BYTES) return text;
  throw new UsageError(`a pattern is ${utf8Length(text)} bytes long; maximum ${NAME_MAX_BYTES}`);
}

function parseSchedulePattern(text: string): string {
  if (/^[\w.*?-]+$/.test(text)) return parsePattern(text);
  throw new UsageError(
    `no schedule can match ${JSON.stringify(text)}: expected a name, which may have * and ?, ` +
      'or a list such as [web, "db-*"]',
  );
}

function parseTarget(text: string): Target {
  const target = { where: withPlainSizes(text).trim() };
  parseExpression(target.where);
  mustCompile(target);
  return target;
}

function parseHeaders(value: unknown): Record<string, string> {
  if (value?.constructor !== Object) {
    throw new UsageError("expected a map of header names to strings");
  }
  return Object.fromEntries(
    Object.entries(value).map(([name, each]) => {
      if (!/^[\w!#$%&'*+.^`|~-]+$/.test(name) || OWN_HEADERS.test(name)) {
        const shown = JSON.stringify(name.replace(/[:\s].*/s, "…"));
        throw new UsageError(`${shown} is not the name of a header that can be set`);
      }
      const text = typeof each === "number" ? String(each) : each;
      if (typeof text !== "string" || !/^[ -~]+$/.test(text)) {
        throw new UsageError(`${name}: expected one line of ASCII characters`);
      }
      if (!/\{\{.*\}\}/.test(text)) return [name.toLowerCase(), text];
      throw new UsageError(`${name}: expected a plain string: only body is a template`);
    }),
  );
}

function parseSwitch(item: Item, key: string): boolean {
  const value = item[key];
  if (typeof value === "boolean") return value;
  throw new UsageError(`${key}: bad value ${JSON.stringify(value)}: expected true or false`);
}

function isSummary(text: string): boolean {
  if (text === "summary" || text === "repairs") return text === "summary";
  throw new UsageError(`bad value ${JSON.stringify(text)}: expected summary or repairs`);
}

function parsePerMember({ per_member: value, split }: Item): number {
  if (split === false) {
    throw new UsageError(
      "per_member sends each alert separately, but split is false: remove split",
    );
  }
  if (Number.isInteger(value) && Number(value) >= 1 && Number(value) <= PER_MEMBER_MAX) {
    return Number(value);
  }
  const expected = `expected a number of members from 1 to ${PER_MEMBER_MAX}`;
  throw new UsageError(`per_member: bad value ${JSON.stringify(value)}: ${expected}`);
}

function parseTextLimit(value: unknown): number {
  if (Number.isSafeInteger(value) && Number(value) >= TEXT_MIN_BYTES) return Number(value);
  const expected = `expected a number of bytes, at least ${TEXT_MIN_BYTES}`;
  throw new UsageError(`text_limit: bad value ${JSON.stringify(value)}: ${expected}`);
}

function field<T>(item: Item, key: string, parse: (text: string) => T): T {
  const value = item[key];
  if (value === undefined) throw new UsageError(`${key} is missing`);
  if (value === "" || value === null) {
    throw new UsageError(`${key}: expected a string, but it is empty`);
  }
  if (typeof value !== "string") {
    throw new UsageError(`${key}: expected a string: put it in quotes`);
  }
  return withSource(key, () => parse(value));
}

/** A field that is not secret. `parse` also gets a value of another type, so that it says what is expected. */
function plainField<T>(item: Item, key: string, parse: (text: string) => T): T {
  const value = item[key];
  return withSource(key, () => parse(typeof value === "string" ? value : JSON.stringify(value)));
}

function parseName(text: string): string {
  if (RECEIVER_NAME.test(text)) return text;
  throw new UsageError('expected up to 64 letters, digits, ".", "_" and "-"');
}

function parseSeverity(text: string): Severity {
  if (text === "warning" || text === "critical") return text;
  throw new UsageError(`bad value ${JSON.stringify(text)}: expected warning or critical`);
}

function parseRepeat(text: string): number {
  if (text === "never") return 0;
  const repeatMs = parseDuration(text) ?? 0;
  if (repeatMs >= REPEAT_MIN_MS) return repeatMs;
  throw new UsageError(`bad value ${JSON.stringify(text)}: expected 1s or more, or never`);
}

function parseAfter({ after, deploys }: Item): number {
  const afterMs = Math.round((typeof after === "string" && parseDuration(after)) || 0);
  if (afterMs < AFTER_MIN_MS) {
    const expected = "expected a duration of 1s or more, such as 15m";
    throw new UsageError(`after: bad value ${JSON.stringify(after)}: ${expected}`);
  }
  if (deploys !== "summary") return afterMs;
  throw new UsageError(
    "a receiver with after gets only alerts that stay open, and no summaries: remove deploys",
  );
}

function parseTimeout(text: string): number {
  const timeoutMs = parseDuration(text) ?? 0;
  if (timeoutMs >= TIMEOUT_MS.min && timeoutMs <= TIMEOUT_MS.max) return timeoutMs;
  throw new UsageError(`bad value ${JSON.stringify(text)}: expected a duration from 1s to 2m`);
}

function parseMailbox(text: string): string {
  if (MAILBOX.test(text.trim())) return withoutQuotes(text.trim());
  throw new UsageError(
    `bad address ${JSON.stringify(text)}: expected an address such as ops@example.com`,
  );
}

/** The mail library takes `"ops@example.com"` for a name without an address, and leaves it out. */
function withoutQuotes(address: string): string {
  return address.replace(/^"([^"]*)"$/, "$1");
}

function parseFrom(text: string): { readonly from: string; readonly fromName?: string } {
  const [, phrase = "", address = text] = NAMED_MAILBOX.exec(text.trim()) ?? [];
  const from = withoutQuotes(address.trim());
  if (!MAILBOX.test(from)) {
    const expected = 'expected an address such as ops@example.com or "Ops <ops@example.com>"';
    throw new UsageError(`bad address ${JSON.stringify(text)}: ${expected}`);
  }
  const quoted = /^"((?:[^"\\]|\\.)*)"$/.exec(phrase.trim())?.[1];
  const fromName = quoted?.replaceAll(/\\(.)/g, "$1") ?? phrase.trim();
  return { from, ...(fromName && { fromName }) };
}

function parseHelo(text: string): string {
  if (DOMAIN_NAME.test(text)) return text;
  throw new UsageError(
    `bad name ${JSON.stringify(text)}: expected a name such as web-1.example.com`,
  );
}

/** Checks the path of CA certificates. Raises `UsageError`. */
export function parseCaFile(text: string): string {
  if (text.startsWith("/")) return text;
  throw new UsageError(`bad path ${JSON.stringify(text)}: expected an absolute path`);
}

function parseToken(text: string): string {
  if (/^[!-~]+$/.test(text)) return text;
  throw new UsageError("expected ASCII characters without spaces");
}
