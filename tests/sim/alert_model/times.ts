/**
 * Holds the times that a message states against the verdicts: the start and the end of its alert, and
 * how long a problem that is over has lasted.
 * @module
 */
import type { Timeline } from "./timeline.ts";
import { type Finding, type Message, names } from "./trace.ts";
import { hasLines, type Verdict } from "./truth.ts";
import type { Windows } from "./windows.ts";

/** A run states the time of its start, and the model has that of its end. */
const RUN_MS = 2_000;

/** A time in which a receiver should have heard of a member. */
interface Episode {
  /** When the member was last known to be well. */
  readonly fromMs: number;
  /** When it had lasted, and nothing held it. */
  readonly dueMs: number;
  readonly untilMs: number;
}

/** What is untrue in the times of a message. `before` has the earlier messages of its open alert. */
export function* checkTimes(
  message: Message,
  before: readonly Message[],
  members: ReadonlyMap<string, Timeline>,
  windows: Windows,
): Iterable<Finding> {
  const { atMs, startedMs, endedMs, lastedMs, past } = message;
  const listEpisodes = (isMeant: (node: string) => boolean) =>
    [...members].filter(([node]) => isMeant(node)).map(([, line]) =>
      findEpisodes(line, atMs, windows)
    );
  if (startedMs !== undefined && before.length > 0 && startedMs !== before[0]!.startedMs) {
    yield [atMs, "changes the time of its start"];
  }
  if (startedMs !== undefined && before.length === 0) {
    const episodes = listEpisodes((node) => names(message, node));
    const latestMs = Math.min(
      ...episodes.map((all) => windows.deadline(all.at(-1)?.dueMs ?? 0, 0)),
    );
    if (startedMs > latestMs) yield [atMs, "says that it began later than it did"];
    const wasUnwell = listEpisodes(() => true).flat()
      .some((it) =>
        windows.findRunStart(it.fromMs) - RUN_MS <= startedMs &&
        startedMs <= windows.deadline(it.untilMs, 0)
      );
    if (!wasUnwell) yield [atMs, "says that it began when all was well"];
  }
  if (endedMs !== undefined) {
    // A member that was below a threshold may pass before the message.
    const ends = [...members.values()].flatMap((
      line,
    ) => [...line.spans(({ is }) => is === "over"), ...line.spans((it) => !isUnwell(it))])
      .map(({ fromMs }) => fromMs).filter((ms) => ms < atMs);
    const told = [...members].flatMap(([node, line]) => {
      const last = before.findLast((each) => each.nodes.includes(node));
      const episode = last &&
        findEpisodes(line, windows.seenFrom(last.atMs - windows.waitMs), windows).at(-1);
      return episode?.untilMs ?? [];
    });
    if (endedMs < Math.max(...told) - RUN_MS) {
      yield [atMs, "says that it ended earlier than it did"];
    }
    if (endedMs > windows.deadline(Math.max(...ends), 0)) {
      yield [atMs, "says that it ended later than it did"];
    }
  }
  if (lastedMs !== undefined) {
    const over = listEpisodes((node) => past.includes(node))
      .map((all) => all.filter(({ untilMs }) => untilMs < atMs));
    const shortest = over.map((all) =>
      Math.min(...all.slice(-2).map((it) => it.untilMs - windows.deadline(it.dueMs, 0)))
    );
    const longest = past.map((node) => findLongest(members.get(node), atMs, windows));
    if (lastedMs < Math.max(...shortest)) yield [atMs, "says that it was shorter than it was"];
    if (lastedMs > Math.max(...longest)) yield [atMs, "says that it was longer than it was"];
  }
}

/** The longest time in which a member was unwell. A pass that is over before `notify-wait` may not end it. */
function findLongest(line: Timeline | undefined, atMs: number, windows: Windows): number {
  let [longestMs, fromMs, untilMs] = [0, 0, -Infinity];
  for (const span of line?.spans(isUnwell).filter((it) => it.fromMs < atMs) ?? []) {
    // The lines under one hold are one incident.
    const isHeld = line!.during(untilMs, span.fromMs - 1).some((it) =>
      it.is === "over" && it.isHeld
    );
    if (span.fromMs > windows.deadline(untilMs, windows.waitMs) && !isHeld) fromMs = span.fromMs;
    untilMs = Math.min(span.untilMs, atMs);
    longestMs = Math.max(longestMs, windows.deadline(untilMs, 0) - windows.findRunStart(fromMs));
  }
  return longestMs;
}

function isUnwell(verdict: Verdict): unknown {
  return verdict.is !== "over" || verdict.how !== "passed" || verdict.hovers;
}

/** The episodes that were due by a time. */
function findEpisodes(line: Timeline, atMs: number, windows: Windows): Episode[] {
  const due = line.spans((it) => it.is === "due" || hasLines(it)).filter(({ fromMs }) =>
    fromMs <= atMs
  );
  const unwell = line.spans(isUnwell);
  return line.spans(({ is }) => is !== "over").flatMap(({ fromMs, untilMs }) => {
    const own = due.filter((it) => it.fromMs >= fromMs && it.fromMs < untilMs);
    const first = own.find((it) => it.untilMs >= windows.deadline(it.fromMs, windows.waitMs)) ??
      own.at(-1);
    if (first === undefined) return [];
    const { fromMs: sinceMs } = unwell.findLast((it) => it.fromMs <= fromMs)!;
    return { fromMs: sinceMs, dueMs: first.fromMs, untilMs };
  });
}
