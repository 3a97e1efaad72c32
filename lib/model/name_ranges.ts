/**
 * Ranges of numbers in node names, `web-[1-3,07].example.com`, as in the host lists of pdsh and
 * Slurm: lists of names are printed in this form (`lib/status/name_list.ts`), and `-nodes` accepts it.
 * @module
 */
import { UsageError } from "../base/errors.ts";
import { TARGET_MAX_NODES } from "../base/limits.ts";

/** Splits a list at its commas, but not at those in brackets. The entries are not trimmed. */
export function splitNames(text: string): string[] {
  const entries: string[] = [];
  let start = 0;
  let isInBrackets = false;
  for (let at = 0; at < text.length; at++) {
    const character = text[at];
    if (character === "[") isInBrackets = true;
    else if (character === "]") isInBrackets = false;
    else if (character === "," && !isInBrackets) {
      entries.push(text.slice(start, at));
      start = at + 1;
    }
  }
  return [...entries, text.slice(start)];
}

/**
 * The names that a name with ranges stands for, in order; itself if it has none. A range has the
 * width of its first number: `[08-10]` is 08, 09, 10. Raises `UsageError` if the brackets hold
 * anything but numbers and ranges, or if there are more names than a target may have.
 */
export function expandRanges(name: string): string[] {
  const open = name.search(/[[\]]/);
  if (open < 0) return [name];
  const [group, inside = ""] = /^\[([^[\]]*)\]/.exec(name.slice(open)) ?? [];
  if (group === undefined) throw badRange(name);
  const numbers = inside.split(",").flatMap((part) => numbersOf(part, name));
  const rest = expandRanges(name.slice(open + group.length));
  checkCount(numbers.length * rest.length, name);
  const head = name.slice(0, open);
  return numbers.flatMap((number) => rest.map((tail) => head + number + tail));
}

function numbersOf(part: string, name: string): string[] {
  const [, first, last = first] = /^\s*(\d{1,15})(?:-(\d{1,15}))?\s*$/.exec(part) ?? [];
  if (first === undefined || last === undefined || Number(last) < Number(first)) {
    throw badRange(name);
  }
  const count = Number(last) - Number(first) + 1;
  checkCount(count, name);
  return Array.from(
    { length: count },
    (_, index) => String(Number(first) + index).padStart(first.length, "0"),
  );
}

function checkCount(count: number, name: string): void {
  if (count <= TARGET_MAX_NODES) return;
  throw new UsageError(
    `${JSON.stringify(name)} stands for ${count} names; maximum ${TARGET_MAX_NODES}: use patterns`,
  );
}

function badRange(name: string): UsageError {
  return new UsageError(
    `bad range in ${JSON.stringify(name)}: expected numbers in brackets, as in web-[1-3,07]`,
  );
}
