/**
 * Stories as text, so that a stored one keeps its meaning when the generator changes. The first line
 * is `#` and the rule that the story shows, and the second has its settings. Each further line is a step:
 * the milliseconds since the one before, its type, and its other fields.
 * @module
 */
import type { Story } from "./story.ts";

const FOLDER = new URL("../../../data/alert_stories/", import.meta.url);

/** The text of a story. */
export function formatStory({ steps, ...settings }: Story, rule: string): string {
  const lines = steps.map(({ afterMs, type, ...rest }) =>
    `${afterMs} ${type} ${JSON.stringify(rest)}`
  );
  return [`# ${rule}`, JSON.stringify(settings), ...lines, ""].join("\n");
}

/** Reads what `formatStory` has written. */
export function parseStory(text: string): { rule: string; story: Story } {
  const [head, settings, ...lines] = text.trim().split("\n");
  const steps = lines.map((line) => {
    const [, afterMs, type, rest] = /^([\d.]+) ([a-z ]+) (\{.*)$/.exec(line)!;
    return { afterMs: Number(afterMs), type, ...JSON.parse(rest!) };
  });
  return { rule: head!.slice(2), story: { ...JSON.parse(settings!), steps } };
}

/** The stories in `tests/data/alert_stories/`. */
export function readStoredStories(): ReturnType<typeof parseStory>[] {
  return Array.from(Deno.readDirSync(FOLDER), ({ name }) => name).sort()
    .map((name) => parseStory(Deno.readTextFileSync(new URL(name, FOLDER))));
}
