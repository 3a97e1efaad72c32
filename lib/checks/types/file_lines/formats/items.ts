/**
 * Joins the items that together are one value of several lines.
 * @module
 */
import type { LineRule } from "../rules.ts";
import type { Outline } from "./outline.ts";
import type { LineFormat } from "./registry.ts";

/** An item, with the lines of the following items that continue its value. */
export interface Item extends LineRule {
  /** From 1. */
  readonly number: number;
  readonly texts: string[];
}

/** Returns an item for each value. `read` reads some lines in the format. */
export function joinValues(
  rules: readonly LineRule[],
  format: LineFormat,
  read: (texts: readonly string[]) => Outline,
): Item[] {
  const endsInContinuation = (texts: readonly string[]) => {
    const outline = read(texts);
    const value = outline.findContinued(outline.lines.at(-1)!);
    return value !== undefined && value.obstacle === undefined;
  };
  const continuesItem = ({ line, replaces, before, section }: LineRule, previous: Item) => {
    if (line === undefined || previous.line === undefined) return false;
    if ((replaces ?? before) !== undefined || section !== previous.section) return false;
    // In braces, the semicolon may come only in a later item.
    const next = format === "braces" && !line.includes(";") ? `${line};` : line;
    const { texts } = previous;
    // Mostly the first and the last line decide, so a long list is not read again for each of its lines.
    if (texts.length > 2 && endsInContinuation([texts[0]!, texts.at(-1)!, next])) return true;
    return endsInContinuation([...texts, next]);
  };
  const items: Item[] = [];
  for (const [at, rule] of rules.entries()) {
    const previous = items.at(-1);
    const texts = rule.line === undefined ? [] : [rule.line];
    if (previous !== undefined && continuesItem(rule, previous)) previous.texts.push(rule.line!);
    else items.push({ ...rule, number: at + 1, texts });
  }
  return items;
}
