/**
 * Matches lines against regular expressions, without blocking the event loop.
 * @module
 */
import { expressionOf, searchSteps } from "../../../base/regular_expression.ts";
import type { Computation } from "../../../base/platform/host.ts";
import type { ProbeContext } from "../../check_type.ts";

/** For each expression, the positions of the lines that match it. */
export const MATCH_LINES: Computation<
  { expressions: readonly string[]; lines: readonly string[] },
  number[][]
> = {
  name: "match_lines",
  prepare: ({ expressions, lines }) => () =>
    expressions.map(expressionOf).map((matches) =>
      lines.flatMap((line, index) => matches(line) ? index : [])
    ),
};

/** By expression, the lines that match it. Rejects with `HostError`. */
export async function matchLines(
  expressions: readonly string[],
  lines: readonly string[],
  context: ProbeContext,
): Promise<Map<string, Set<string>>> {
  const length = lines.reduce((sum, line) => sum + line.length + 1, 0);
  const steps = expressions.reduce((sum, each) => sum + searchSteps(each, length), 0);
  const found = await context.host.compute(MATCH_LINES, { expressions, lines }, steps, context);
  return new Map(
    expressions.map((each, at) => [each, new Set(found[at]!.map((index) => lines[index]!))]),
  );
}
