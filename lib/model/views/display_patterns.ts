/**
 * Patterns that shorten, merge or link a member's messages in the terminal and the web UI. A message that
 * matches none is shown as it is. No verdict, alert or redaction may depend on them.
 * @module
 */

/** A measured number that has crossed a threshold, such as the 3.40 in `load5 is 3.40, expected <2`. */
const MEASUREMENT = /(?<= is )\d+(?:\.\d+)?(?=%?, expected [<>])/g;

/** A reason without its measured numbers, so that it is equal on members that cross the same threshold. */
export function withoutMeasurements(reason: string): string {
  return reason.replace(MEASUREMENT, "");
}

/** Merges reasons that differ only in measured numbers: `load5 is 2.10 to 3.40, expected <2`. */
export function mergeMeasurements(reasons: readonly string[]): string | undefined {
  const measured = reasons.map((reason) => reason.match(MEASUREMENT) ?? []);
  let index = 0;
  return reasons[0]?.replace(MEASUREMENT, () => {
    const values = measured.flatMap((each) => each[index] ?? []).sort((a, b) => +a - +b);
    index++;
    return [...new Set([values[0], values.at(-1)])].join(" to ");
  });
}

/** The line in which the repair of a whole file says what it has done. */
export interface FileReportLine {
  readonly line: string;
  /** `changed` or `created`. */
  readonly verb: string;
  readonly changes: string;
}

/** Finds the first such line in the output of a repair. */
export function findFileReport(output: string): FileReportLine | undefined {
  const [line, verb = "", changes = ""] = /^(changed|created): (.*)/m.exec(output) ?? [];
  return line === undefined ? undefined : { line, verb, changes };
}

/** The path with which the reason of a file's check begins. */
export function findReasonPath(reason: string): string | undefined {
  return /^\/.*?(?=: | does not exist| is a \w+, expected)/.exec(reason)?.[0];
}

/** The counts with which the plan of a folder begins, or that are the last line of its repair. */
export const FOLDER_STEPS = /^(?:add|change|remove)(?:e?d)? \d+(?:, \w+ \d+)*(?: in |$)/;

/** The id of the roll-out that the reason of a drain names. */
export function findDrainingBatch(reason: string): string | undefined {
  return /^roll-out (\w{26}) /.exec(reason)?.[1];
}
