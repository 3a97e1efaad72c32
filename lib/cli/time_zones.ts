/**
 * Time zone names that the runtime accepts, but interprets differently than users expect.
 * @module
 */
import { UsageError } from "../base/errors.ts";

/** Abbreviations that ICU maps to an unexpected region: BST becomes Dhaka, and AST becomes Alaska. */
const MISLEADING = /^(?:ACT|ART|AST|BST|ECT|NST|SST)$/i;
/**
 * Abbreviations that ICU maps to just one of the zones that use them, or to an offset without summer time.
 */
const AMBIGUOUS = /^(?:CST|EST|IST|MST|PST)$/i;
const REMEDY = "write the name of a place, such as Europe/London or America/New_York";

/** The value of `-time-zone`. Raises `UsageError` for an abbreviation that would name another place. */
export function parseTimeZone(text: string): string {
  if (!MISLEADING.test(text)) return text;
  throw new UsageError(`${text} is an abbreviation, not a zone of the tz database: ${REMEDY}`);
}

/** A warning for an ambiguous zone name; `undefined` if the name has only one meaning. */
export function timeZoneWarning(zone: string): string | undefined {
  const [, sign, hours] = /^Etc\/GMT([+-])([1-9]\d?)$/i.exec(zone) ?? [];
  if (sign) return `${zone} is UTC${sign === "+" ? "-" : "+"}${hours}: its sign is reversed`;
  if (!AMBIGUOUS.test(zone)) return undefined;
  const { timeZone } = new Intl.DateTimeFormat("en", { timeZone: zone }).resolvedOptions();
  const meaning = /^[EM]/i.test(zone) ? "a zone without daylight saving time" : timeZone;
  return `the abbreviation ${zone} is interpreted as ${meaning}: ${REMEDY}`;
}
