/**
 * Warns about the caveats of outcomes, as when a check has matched something else than its author probably meant.
 * @module
 */
import { quote } from "../../../base/quote.ts";
import { carriedCodes } from "../../../model/outcome_code.ts";
import { foldNames } from "../../../model/views/name_list.ts";
import type { NodeResults } from "../../../model/views/node_results.ts";
import { warn } from "../../safety_checks.ts";
import type { CommandContext } from "../context.ts";

/** Prints a warning for each outcome with the code `broad_match` or `other_host`. Members with the same one share a line. */
export function warnOfCaveats(context: CommandContext, nodes: readonly NodeResults[]): void {
  const found = nodes.flatMap((each) =>
    (each.state === "done" ? each.results : []).flatMap(({ check, outcome }) => {
      const code = carriedCodes(outcome)?.find(({ type }) =>
        type === "broad_match" || type === "other_host"
      );
      return code === undefined ? [] : { node: each.node, check, text: code.text };
    })
  );
  for (const same of Map.groupBy(found, ({ check, text }) => `${check}\n${text}`).values()) {
    const { check, text } = same[0]!;
    const members = foldNames(same.map(({ node }) => node)).join(", ");
    warn(context, `check ${quote(check)} on ${members}: ${text}`);
  }
}
