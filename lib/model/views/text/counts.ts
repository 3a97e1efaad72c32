/**
 * Numbers with their nouns, for summary lines.
 * @module
 */
import { DOWN } from "../view/labels.ts";

/** `1 node`, `2 nodes`. */
export function plural(count: number, noun: string): string {
  return count === 1 ? `1 ${noun}` : `${count} ${noun}${noun.endsWith("sh") ? "es" : "s"}`;
}

/** `plural` for prose: `5,000 members`. `Intl.NumberFormat` takes longer to create than most commands take. */
export function counted(count: number, noun: string): string {
  return plural(count, noun).replace(/^\d+/, (digits) => digits.replace(/\B(?=(\d{3})+$)/g, ","));
}

/** `["2 failed"]`, or no entry if the count is 0. */
export function countIfAny(count: number, what: string): string[] {
  return count === 0 ? [] : [`${count} ${what}`];
}

/** The word for a member. Text in a pipe says `node`, because scripts read it. */
export function memberNoun({ terminal }: { readonly terminal?: boolean | undefined }): string {
  return terminal ? "member" : "node";
}

/** The word for a member that is down, given the `memberNoun`. A pipe says `unreached`, as JSON does. */
export function unreachedWord(noun: string): string {
  return noun === "member" ? DOWN : "unreached";
}
