/** Matcher `have-patterns`: a text whose lines contain texts and match regular expressions. @module */
import { linePatterns } from "../content/line_patterns.ts";
import { type MatcherType, shown, toText } from "../matcher.ts";

/** The definition of `have-patterns`. */
export const HAVE_PATTERNS: MatcherType = {
  name: "have-patterns",
  summary: 'a text in which each pattern is on some line: a text, or "/EXPRESSION/" with any of ' +
    'the flags i, m and s after it; with "!" in front, on no line',
  example: ["listen 80", "/^server_name .*;/", "!debug"],
  compile(value) {
    const patterns = linePatterns(value);
    return {
      expected: `lines with ${patterns.map(({ text }) => shown(text)).join(", ")}`,
      matches(actual) {
        const lines = linesOf(toText(actual));
        return patterns.every(({ finds, inverse, isEmpty }) =>
          isEmpty || lines.some(finds) !== inverse
        );
      },
    };
  },
};

function linesOf(text: string): string[] {
  const lines = text.split("\n").map((line) => line.replace(/\r$/, ""));
  if (lines.at(-1) === "") lines.pop();
  return lines;
}
