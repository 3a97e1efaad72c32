/**
 * Reads the new messages of a unit from the journal of systemd. The place is a cursor.
 * @module
 */
import { HostError } from "../../base/errors.ts";
import { encodeUtf8 } from "../../base/utf8.ts";
import type { ProbeContext } from "../check_type.ts";
import { decodeUtf8OrLatin1 } from "../content/text_stream.ts";
import { programError, runScript } from "../probes/programs.ts";
import { type LineFilter, MatchCounter } from "./matching_lines.ts";
import { type LogReading, type Loss, startBudget } from "./reading.ts";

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
const SHOW_SCRIPT = 'systemctl show -p Id,LoadState -- "$1"';
const WILDCARD = /[*?[]/;

/** The place in the journal. */
export interface JournalPlace {
  /** The entry after which the next run continues; it may be of any unit. */
  readonly cursor: string;
}

/** What to read of the journal. */
export interface JournalLogOptions {
  readonly unit: string;
  /** The least important priority that counts. */
  readonly priority?: string | undefined;
  readonly filter: LineFilter;
  /** `end`: reads nothing, and finds the place at the end. `lastMs`: reads that much of the past. */
  readonly from: JournalPlace | "end" | { readonly lastMs: number };
}

interface Entry {
  readonly cursor: string;
  readonly message: string;
}

/** Reads the journal. Rejects with `HostError`, and the place then stays as it was. */
export async function readJournalLog(
  { unit, priority, filter, from }: JournalLogOptions,
  context: ProbeContext,
): Promise<LogReading<JournalPlace>> {
  // The host refuses this to a confined check whose token lacks the path.
  const isPersistent = await context.host.fileStatus(JOURNAL_DIRECTORY, context) !== undefined;
  const { names, isNotFound } = await findUnit(unit, context);
  if (
    context.isConfined &&
    names.some((name) => WILDCARD.test(name) || name.startsWith("gossipcheck"))
  ) {
    throw new HostError(`unit ${unit} may be the daemon's own: its log needs the role admin`);
  }
  const isSpent = startBudget(context);
  const end = await firstCursor(["--system", "--lines=1"], context);
  if (end === undefined) {
    throw new HostError(
      "the journal is empty or cannot be read; run the daemon as root, or in the group systemd-journal",
    );
  }
  const matches = new MatchCounter(filter, context);
  const finish = async (cursor: string, loss?: Loss) => {
    const isMissing = matches.count === 0 && isNotFound &&
      await firstCursor([`--unit=${unit}`, "--lines=1"], context) === undefined;
    return { place: { cursor }, matches, isBehind: false, loss, isMissing };
  };
  if (from === "end") return await finish(end);
  let cursor = "cursor" in from ? from.cursor : undefined;
  let loss: Loss | undefined;
  if (cursor !== undefined && !isSame(await firstCursor([`--cursor=${cursor}`], context), cursor)) {
    loss = !isPersistent && bootOf(cursor) !== bootOf(end)
      ? {
        reason: `the journal is not kept over a reboot without ${JOURNAL_DIRECTORY}`,
        isExpected: true,
      }
      : { reason: "the journal has dropped entries that were not read" };
  }
  const selection = [
    ...names.map((name) => `--unit=${name}`),
    ...priority ? [`--priority=${priority}`] : [],
  ];
  const since = "lastMs" in from ? `--since=-${Math.ceil(from.lastMs / 1_000)}s` : "";
  for (;;) {
    // With `--after-cursor`, some versions skip an entry if that of the cursor is not selected.
    const start = cursor === undefined ? since : `--cursor=${cursor}`;
    const page = await readEntries([...selection, start, "--output-fields=MESSAGE"], context);
    const entries = page.entries.filter((entry) => !isSame(entry.cursor, cursor));
    // A message of several lines counts once.
    const text = entries.map(({ message }) => `${message.replaceAll("\n", " ")}\n`).join("");
    await matches.add(encodeUtf8(text));
    cursor = entries.at(-1)?.cursor;
    if (cursor === undefined) {
      const last = page.entries.at(-1)?.cursor;
      if (page.isCut) loss = { reason: `the journal has an entry of over ${PAGE_BYTES} bytes` };
      // An entry that has come after `end` must not be read again.
      return await finish(!page.isCut && last && timeOf(last) > timeOf(end) ? last : end, loss);
    }
    if (!page.isCut) return await finish(cursor, loss);
    if (isSpent()) return { place: { cursor }, matches, isBehind: true, loss };
  }
}

async function readEntries(
  args: readonly string[],
  context: ProbeContext,
  maxBytes = PAGE_BYTES,
): Promise<{ entries: Entry[]; isCut: boolean }> {
  const output = await runScript(ENTRIES_SCRIPT, [String(maxBytes), ...args], context);
  const { stdout, stderr } = output;
  if (stdout === "" && /^Failed/m.test(stderr)) throw programError("journalctl failed", output);
  const entries = await context.host.pace(() =>
    stdout.split("\n").slice(0, -1).map((line) => {
      const { __CURSOR: cursor, MESSAGE: message } = JSON.parse(line);
      return { cursor, message: textOf(message) };
    })
  );
  return { entries, isCut: encodeUtf8(stdout).length >= maxBytes };
}

/** A field is a text, the bytes of one with control characters, or a list of several values. */
function textOf(field: unknown): string {
  if (!Array.isArray(field)) return String(field ?? "");
  if (typeof field[0] === "number") return decodeUtf8OrLatin1(Uint8Array.from(field));
  return field.map(textOf).join(" ");
}

async function firstCursor(
  args: readonly string[],
  context: ProbeContext,
): Promise<string | undefined> {
  const { entries } = await readEntries([...args, "--output-fields=PRIORITY"], context, 2_048);
  return entries[0]?.cursor;
}

/** What systemd knows of a unit. The journal has the messages of an alias under the main name. */
async function findUnit(
  unit: string,
  context: ProbeContext,
): Promise<{ names: string[]; isNotFound: boolean }> {
  const { output } = await context.host.inspect(SHOW_SCRIPT, { ...context, args: [unit] });
  const id = WILDCARD.test(unit) ? undefined : /^Id=(.+)$/m.exec(output)?.[1];
  return {
    names: id === undefined ? [unit] : [unit, id],
    isNotFound: output.includes("LoadState=not-found"),
  };
}

/** The start of a cursor changes when the entry is moved from memory to the disk. */
function isSame(one: string | undefined, other: string | undefined): boolean {
  return one !== undefined && one.split(";b=")[1] === other?.split(";b=")[1];
}

function bootOf(cursor: string): string | undefined {
  return /;b=(\w+)/.exec(cursor)?.[1];
}

function timeOf(cursor: string): number {
  return parseInt(/;t=(\w+)/.exec(cursor)?.[1] ?? "0", 16);
}
