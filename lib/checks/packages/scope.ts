/**
 * Support for the fields `exclude` and `skip_unavailable`, which narrow a query for updates.
 * @module
 */
import { UsageError } from "../../base/errors.ts";
import { quote } from "../../base/quote.ts";
import type { ProbeContext } from "../check_type.ts";
import { type Kind, NAME } from "../fields/kinds.ts";
import { nonBlankLines, runScript } from "../probes/programs.ts";
import { CHANGED_RELEASE } from "./apt_changes.ts";
import type { Repository } from "./manager.ts";
import { PACKAGE_PATTERN_SYNTAX, suggestWildcards } from "./pattern.ts";
import { UNAVAILABLE_FILE } from "./script.ts";

/** The name of a package, with the wildcards `*` and `?`. */
export const PACKAGE_PATTERN: Kind<string> = {
  name: "pattern",
  syntax: "wildcards",
  schema: { type: "string", pattern: PACKAGE_PATTERN_SYNTAX.source },
  read(value) {
    const text = NAME.read(value);
    const wildcards = suggestWildcards(text);
    if (wildcards !== undefined) {
      throw new UsageError(
        `is ${quote(text)}, which looks like a regular expression; expected wildcards, such as ` +
          quote(wildcards),
      );
    }
    if (PACKAGE_PATTERN_SYNTAX.test(text)) return text;
    throw new UsageError(
      `is ${quote(text)}; expected the name of a package, with * or ?, such as "postgresql-*"`,
    );
  },
};

/**
 * The repositories that the last refresh of a check with `repair` has skipped. `changed` has those of them
 * that answered, but with another codename or origin.
 */
export async function findUnavailable(
  repositories: readonly Repository[],
  context: ProbeContext,
): Promise<Record<"unavailable" | "changed", string[]>> {
  const { stdout } = await runScript(`cat ${UNAVAILABLE_FILE} 2>/dev/null`, [], context);
  const lines = nonBlankLines(stdout);
  const unavailable = repositories.map(({ name }) => name).filter((name) => lines.includes(name));
  const changed = unavailable.filter((name) => lines.includes(name + CHANGED_RELEASE));
  return { unavailable, changed };
}
