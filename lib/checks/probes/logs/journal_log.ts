/**
 * Reads the new messages of a unit from the systemd journal. The position is one cursor per journal
 * namespace.
 * @module
 */
import { HostError } from "../../../base/errors.ts";
import { encodeUtf8 } from "../../../base/utf8.ts";
import type { ProbeContext } from "../../check_type.ts";
import { programError, runScript } from "../programs.ts";
import { findLogUnits, isUnitPattern, type LogUnits } from "./log_units.ts";
import { type LineFilter, MatchCounter } from "./matching_lines.ts";
import { joinReadings, type LogReading, type Loss, startBudget } from "./reading.ts";

/** Where a journal is kept over reboots. */
const JOURNAL_DIRECTORY = "/var/log/journal";
/** Bytes of JSON that are read at a time. */
const PAGE_BYTES = 1024 * 1024;

/** Prints entries up to $1 bytes; the other arguments select them. */
const ENTRIES_SCRIPT = `
  bytes=$1
  shift
  journalctl --quiet --no-pager --all --output=json "$@" | head -c "$bytes"
`;
/** The id of the message in which journald says what its rate limit has dropped (sd-messages.h). */
const DROPPED = "a596d6fe7bfa4994828e72309e95d61e";
const MESSAGE_FIELDS = "--output-fields=MESSAGE,SYSLOG_IDENTIFIER,_COMM,_PID";

/** The read position in the journal. */
export interface JournalPlace {
  /** The entry after which the next run continues; it may be of any unit. */
  readonly cursor: string;
  /** The same for other namespaces, by their names. */
  readonly namespaces?: Readonly<Record<string, string>>;
}

/** What to read of the journal. */
export interface JournalLogOptions {
  readonly unit: string;
  /** The least important priority that counts. */
  readonly priority?: string | undefined;
  readonly filter: LineFilter;
  /**
   * Where to start. `end` reads nothing, and returns the position at the end. `lastMs` reads that far back.
   */
  readonly from: JournalPlace | "end" | { readonly lastMs: number };
}

interface Entry {
  readonly cursor: string;
  /** As `journalctl` shows it, but without spaces: `sshd[71]`. */
  readonly sender: string;
  readonly message: string;
}

/** What to read of one namespace. */
interface NamespaceOptions extends Pick<JournalLogOptions, "priority" | "filter"> {
  /** Arguments of `journalctl` that select the namespace, and the units. */
  readonly journal: readonly string[];
  readonly units: readonly string[];
  /** `since` is a time of `journalctl`. */
  readonly from: { readonly cursor: string } | { readonly since: string } | "end";
  readonly isPersistent: boolean;
  isSpent(): boolean;
}

/** Reads the journal. Rejects with `HostError`; the position is then unchanged. */
export async function readJournalLog(
  options: JournalLogOptions,
  context: ProbeContext,
): Promise<LogReading<JournalPlace>> {
  const { unit, from } = options;
  // The host refuses this to a confined check whose token lacks the path.
  const isPersistent = await context.host.fileStatus(JOURNAL_DIRECTORY, context) !== undefined;
  const found = await findLogUnits(unit, context);
  const isOwn = isUnitPattern(unit) || found.names.some((name) => name.startsWith("gossipcheck"));
  if (context.isConfined && isOwn) {
    throw new HostError(`unit ${unit} may be the daemon's own: its log needs the role admin`);
  }
  const units = found.names.map((name) => `--unit=${name}`);
  const common = { ...options, units, isPersistent, isSpent: startBudget(context) };
  const read = (name?: string) => {
    const journal = name === undefined ? [] : [`--namespace=${name}`];
    return readNamespace({ ...common, journal, from: findStart(from, name) }, context);
  };
  // Test for access first: without it, journalctl silently shows the user's own journal.
  const main = await firstCursor(["--system", "--lines=1"], context) && await read();
  if (!main) {
    throw new HostError(
      "the journal is empty or cannot be read; run the daemon as root, or in the group systemd-journal",
    );
  }
  const readings = [main];
  const namespaces: Record<string, string> = {};
  for (const name of found.namespaces) {
    const reading = await read(name);
    if (reading === undefined) continue;
    readings.push(reading);
    namespaces[name] = reading.place;
  }
  const all = joinReadings(readings);
  const isMissing = all.matches.count === 0 && found.isNotFound &&
    await firstCursor([...units, "--lines=1"], context) === undefined;
  const unseen = await findDiverted(found, context);
  return { ...all, place: { cursor: main.place, namespaces }, isMissing, unseen };
}

/** A namespace that the last run has not read begins at the time of that run. */
function findStart(from: JournalLogOptions["from"], name?: string): NamespaceOptions["from"] {
  if (from === "end") return from;
  if ("lastMs" in from) return { since: `-${Math.ceil(from.lastMs / 1_000)}s` };
  const cursor = name === undefined ? from.cursor : from.namespaces?.[name];
  return cursor ? { cursor } : { since: `@${(timeOf(from.cursor) / 1e6).toFixed(6)}` };
}

/** Resolves with `undefined` if the namespace has no entries. */
async function readNamespace(
  options: NamespaceOptions,
  context: ProbeContext,
): Promise<LogReading<string> | undefined> {
  const { journal, units, priority, from } = options;
  // Use all journal files, since a unit with `User=` may log to that user's journal.
  const end = await firstCursor([...journal, "--lines=1"], context);
  if (end === undefined) return undefined;
  const matches = new MatchCounter(options.filter, context);
  if (from === "end") return { place: end, matches, isBehind: false };
  const first = "cursor" in from ? from.cursor : undefined;
  // Avoid `--after-cursor`: some versions skip an entry if the cursor's own entry does not match the filter.
  const read = async (cursor: string | undefined, args: readonly string[]) => {
    const start = "since" in from && !cursor ? `--since=${from.since}` : `--cursor=${cursor}`;
    const page = await readEntries([...journal, ...units, start, MESSAGE_FIELDS, ...args], context);
    return { ...page, unread: page.entries.filter((entry) => !isSame(entry.cursor, cursor)) };
  };
  const gap = first === undefined ? undefined : await findGap(first, end, options, context);
  // Search separately for reports of the rate limit, which have the priority info. Do it last, so that the
  // position cannot move past one.
  const finish = async (place: string, { isBehind = false, loss = gap }) => {
    const [dropped] = (await read(first, [`MESSAGE_ID=${DROPPED}`])).unread;
    return { place, matches, isBehind, loss: dropped ? describeDropped(dropped) : loss };
  };
  for (let cursor = first;;) {
    const { entries, unread, isCut } = await read(
      cursor,
      priority ? [`--priority=${priority}`] : [],
    );
    // A message of several lines counts once.
    const lines = unread.map((each) => `${each.sender}: ${each.message.replaceAll("\n", " ")}\n`);
    await matches.add(encodeUtf8(lines.join("")), { hasSenders: true });
    cursor = unread.at(-1)?.cursor;
    if (cursor !== undefined) {
      if (!isCut || options.isSpent()) return await finish(cursor, { isBehind: isCut });
    } else if (isCut) {
      const reason = `the journal has an entry of over ${PAGE_BYTES} bytes`;
      return await finish(end, { loss: { reason } });
    } else {
      // An entry that has come after `end` must not be read again.
      const last = entries.at(-1)?.cursor;
      return await finish(last && timeOf(last) > timeOf(end) ? last : end, {});
    }
  }
}

function describeDropped({ message }: Entry): Loss {
  return { reason: `the rate limit of journald says "${message}"; raise LogRateLimitBurst` };
}

/** Reports a loss if the journal no longer has the entry at a cursor. */
async function findGap(
  cursor: string,
  end: string,
  { journal, isPersistent }: NamespaceOptions,
  context: ProbeContext,
): Promise<Loss | undefined> {
  if (isSame(await firstCursor([...journal, `--cursor=${cursor}`], context), cursor)) return;
  if (isPersistent || bootOf(cursor) === bootOf(end)) {
    return { reason: "the journal has dropped entries that were not read" };
  }
  const reason = `the journal is not kept over a reboot without ${JOURNAL_DIRECTORY}`;
  return { reason, isExpected: true };
}

/** Finds a service whose output goes elsewhere, and that has never sent a message by `syslog(3)`. */
async function findDiverted(
  { diverted }: LogUnits,
  context: ProbeContext,
): Promise<Loss | undefined> {
  for (const { name, file, namespace } of diverted) {
    const own = [`_SYSTEMD_UNIT=${name}`, "_TRANSPORT=syslog", "_TRANSPORT=journal", "--lines=1"];
    if (await firstCursor(namespace ? [`--namespace=${namespace}`, ...own] : own, context)) {
      continue;
    }
    const reason = file === undefined
      ? `${name} writes to a file or nowhere, not to the journal; give its file as path`
      : `${name} writes to ${file}, not to the journal; give that as path`;
    return { reason, isExpected: true };
  }
  return undefined;
}

async function readEntries(
  args: readonly string[],
  context: ProbeContext,
  maxBytes = PAGE_BYTES,
): Promise<{ entries: Entry[]; isCut: boolean }> {
  const output = await runScript(ENTRIES_SCRIPT, [String(maxBytes), ...args], context);
  const { stdout, stderr } = output;
  if (stdout === "" && /^Failed to add filter for units: No data/m.test(stderr)) {
    throw new HostError("the pattern matches no unit of this host or its journal; correct it");
  }
  if (stdout === "" && /^Failed/m.test(stderr)) throw programError("journalctl failed", output);
  const entries = await context.host.pace(() =>
    stdout.split("\n").slice(0, -1).map((line) => {
      const entry = JSON.parse(line);
      const name = decodeJournalField(entry.SYSLOG_IDENTIFIER ?? entry._COMM).replace(/\s/g, "_");
      const sender = entry._PID ? `${name}[${entry._PID}]` : name;
      return { cursor: entry.__CURSOR, sender, message: decodeJournalField(entry.MESSAGE) };
    })
  );
  return { entries, isCut: encodeUtf8(stdout).length >= maxBytes };
}

/** Decodes a journal field: a string, a byte array (if it has control characters), or a list of values. */
export function decodeJournalField(field: unknown): string {
  if (!Array.isArray(field)) return String(field ?? "");
  if (typeof field[0] === "number") return new TextDecoder().decode(Uint8Array.from(field));
  return field.map(decodeJournalField).join(" ");
}

async function firstCursor(
  args: readonly string[],
  context: ProbeContext,
): Promise<string | undefined> {
  const { entries } = await readEntries([...args, "--output-fields=PRIORITY"], context, 2_048);
  return entries[0]?.cursor;
}

/**
 * Compares two cursors. Their first part is ignored, since it changes when an entry moves from memory to
 * disk.
 */
function isSame(one: string | undefined, other: string | undefined): boolean {
  return one !== undefined && one.split(";b=")[1] === other?.split(";b=")[1];
}

function bootOf(cursor: string): string | undefined {
  return /;b=(\w+)/.exec(cursor)?.[1];
}

function timeOf(cursor: string): number {
  return parseInt(/;t=(\w+)/.exec(cursor)?.[1] ?? "0", 16);
}
