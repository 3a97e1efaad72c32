/**
 * Searches of a file that is read in pieces.
 * @module
 */
import { HostError } from "../errors.ts";
import { ByteFinder } from "./byte_finder.ts";
import type { Matcher } from "./matcher.ts";

/** Longest line in which a regular expression is searched for, in characters. */
const LINE_MAX_LENGTH = 1024 * 1024;

/** One search of a file. */
export interface Search {
  /** What is searched for, for messages: `"8.8.8.8"`, `a line that matches /^nameserver/`. */
  readonly wanted: string;
  /** Takes the next piece and returns whether it was found, here or before. Raises `HostError`. */
  push(piece: Uint8Array): boolean;
  /** Takes the end of the file and returns whether it was found. */
  end(): boolean;
}

/** Searches for a text, compared as bytes (the text as UTF-8). */
export function textSearch(text: string): Search {
  const finder = new ByteFinder(new TextEncoder().encode(text));
  let isFound = false;
  return {
    wanted: JSON.stringify(text),
    push: (piece) => isFound ||= finder.push(piece),
    end: () => isFound,
  };
}

/** Searches for a line that matches. */
export function lineSearch(expression: Matcher): Search {
  const decoder = new TextDecoder();
  let isFound = false;
  let rest = "";
  const matches = (line: string) => expression.matches(line.replace(/\r$/, ""));
  return {
    wanted: expression.expected.replace("a text", "a line"),
    push(piece) {
      if (isFound) return true;
      const lines = (rest + decoder.decode(piece, { stream: true })).split("\n");
      rest = lines.pop() ?? "";
      if (rest.length > LINE_MAX_LENGTH) {
        throw new HostError(
          `the file has a line of over ${LINE_MAX_LENGTH} characters, too long for a regular expression`,
        );
      }
      return isFound = lines.some(matches);
    },
    end: () => isFound ||= rest !== "" && matches(rest),
  };
}
