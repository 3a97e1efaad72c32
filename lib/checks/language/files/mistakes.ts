/**
 * Finds places in a check file or variable file that the parser reads differently from what the author
 * probably meant.
 * @module
 */
import { quote } from "../../../base/quote.ts";
import { MATCHERS } from "../../matching/matchers/registry.ts";
import { type SourceNode, valueOf } from "../../../base/data_formats/source.ts";

/** One such place. */
export interface Mistake {
  readonly offset: number;
  /** The caller puts the name of a field, or the words "the file", before it. */
  readonly message: string;
  /** Set if the value may be intended. Without this flag, the file is refused. */
  readonly isWarning?: true;
  /** As in `Warning`. */
  readonly isCertain?: boolean;
}

/** Finds the mistakes in a value, including nested values. With `isPrivate`, the messages quote no value. */
export function mistakesIn(node: SourceNode, { isPrivate = false } = {}): readonly Mistake[] {
  const found: Mistake[] = [];
  collect(node, found, isPrivate);
  return found;
}

function collect(node: SourceNode, found: Mistake[], isPrivate: boolean): void {
  const { offset, value, lost, children } = node;
  if (lost === "!") {
    const whole = typeof value === "string" && !isPrivate ? quote(`! ${value}`) : "the whole value";
    const message = `has a "!" that YAML drops as a tag; put ${whole} in quotes`;
    found.push({ offset, message });
  } else if (lost === '! "') {
    // Only a warning, because some YAML generators put this tag before every quoted string.
    const message = 'has a "!" that YAML drops as a tag; remove it, or move it into the quotes';
    found.push({ offset, message, isWarning: true });
  } else if (lost !== undefined) {
    const message =
      `ends before ${quote(isPrivate ? "#" : lost)}, which YAML drops as a comment; ` +
      "if that is part of the value, put the whole value in quotes";
    found.push({ offset, message, isWarning: true });
  }
  if (children === undefined) return;
  if (node.type === "object") collectRepeatedKeys(children, found);
  for (const child of children) collect(child, found, isPrivate);
}

/** Reports repeated keys. A key that is repeated with the same value is accepted, since nothing is lost. */
function collectRepeatedKeys(properties: readonly SourceNode[], found: Mistake[]): void {
  const seen = new Map<unknown, SourceNode>();
  for (const { offset, children: [key, value] = [] } of properties) {
    if (value === undefined) continue;
    const earlier = seen.get(key?.value);
    seen.set(key?.value, value);
    if (earlier === undefined || asJson(earlier) === asJson(value)) continue;
    const message = `has the key ${quote(String(key?.value))} twice; remove one` +
      (isMatcher(key?.value) ? `, or list both matchers under "and"` : "");
    found.push({ offset, message });
  }
}

function isMatcher(key: unknown): boolean {
  return MATCHERS.some(({ name }) => name === key);
}

function asJson(node: SourceNode): string {
  return JSON.stringify(valueOf(node));
}
