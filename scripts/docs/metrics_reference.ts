/**
 * Generates the table of metrics and the list of their bounds.
 * @module
 */
import { FAMILIES, PREFIX } from "../../lib/daemon/http/metrics/families.ts";
import * as bounds from "../../lib/daemon/http/metrics/schedule_samples.ts";
import { SCHEDULES_MAX } from "../../lib/operations/schedules/definition.ts";

/** Every metric family, as a table in Markdown. */
export function metricsReference(): string {
  const rows = Object.entries(FAMILIES).map(([name, { type, labels, help }]) => {
    const names = labels.map((label) => `\`${label}\``).join(", ");
    return `| \`${PREFIX}${name}\` | ${type} | ${names} | ${help} |`;
  });
  return ["| metric | type | labels | meaning |", "| --- | --- | --- | --- |", ...rows].join("\n");
}

/** The bounds on the series of one node, as a table in Markdown. */
export function metricBounds(): string {
  const rows = Object.entries({
    "schedules": SCHEDULES_MAX,
    "checks that have their own series": bounds.CHECKS_EXPORTED_MAX,
    "measured values of one check": bounds.VALUES_PER_CHECK_MAX,
    "measured values of all checks": bounds.VALUES_MAX,
    "bytes of the `name` and the `unit` of a value": bounds.VALUE_LABEL_MAX_BYTES,
  }).map(([what, max]) => `| ${what} | ${max.toLocaleString("en")} |`);
  return ["| on one member | at most |", "| --- | --- |", ...rows].join("\n");
}
