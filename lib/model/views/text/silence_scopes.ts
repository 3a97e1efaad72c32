/**
 * What a silence covers, in words for a terminal and the web UI.
 * @module
 */
import { andMore } from "../../../base/lists.ts";
import { foldNames } from "../name_list.ts";
import type { ListedScope, SilenceScope } from "../silence_model.ts";

/** Maximum number of problems or parts in a description. */
const LISTED_MAX = 5;

/** The members of a scope: `web-[1-3]`, `role=db` or `all members`. */
export function describeSilencedMembers({ nodes, target }: SilenceScope): string {
  const names = nodes && foldNames(nodes).join(", ");
  return [names, target].filter(Boolean).join(" with ") || "all members";
}

/** The first parts that an acceptance covers: `/backup`, or `/backup on db-1; /srv on web-2`. */
export function describeAcceptedParts(silence: ListedScope): string {
  const { parts = [] } = silence;
  const texts = parts.slice(0, LISTED_MAX).map(({ check, names, nodes }) =>
    [
      names.slice(0, LISTED_MAX).join(", "),
      ...andMore(Math.max(0, names.length - LISTED_MAX)),
      ...check === silence.check ? [] : [`of ${check}`],
      ...nodes ? [`on ${describeSilencedMembers({ nodes })}`] : [],
    ].join(" ")
  );
  return [texts.join("; "), ...andMore(parts.length - texts.length)].join(" ");
}

/** The first problems of an acknowledgement: `web/nginx on web-2; the absence or drain of db-1`. */
export function describeAcknowledged(silence: ListedScope): string {
  const { problems = [] } = silence;
  const texts = problems.slice(0, LISTED_MAX).map(({ schedule, check, nodes, severity }) => {
    const members = describeSilencedMembers(nodes ? { nodes } : silence) +
      (severity ? " as a warning" : "");
    if (schedule === undefined) return `the absence or drain of ${members}`;
    return `${check === undefined ? schedule : `${schedule}/${check}`} on ${members}`;
  });
  const further = problems.length - texts.length;
  return [texts.join("; "), ...andMore(further)].join(" ");
}
