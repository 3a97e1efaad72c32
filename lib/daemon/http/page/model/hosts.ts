/**
 * The members as a table: its columns, its order, and its export.
 * @module
 */
import { csvText } from "../../../../model/views/csv_text.ts";
import type { MemberStatusRecord } from "../../../../model/views/records/fleet_records.ts";
import type { HostRecord } from "../../api/types.ts";
import { memberLabel, memberTone, TONES } from "./tones.ts";
import { compareNaturally, numberText, spanText } from "./words.ts";

/** One member. `host` is absent until the members have been queried. */
export interface HostRow {
  readonly status: MemberStatusRecord;
  readonly host: HostRecord | undefined;
  readonly isInMaintenance?: boolean;
}

/** One column. A value that is not known is empty or undefined. */
interface HostColumn {
  readonly head: string;
  readonly text: (row: HostRow) => string | undefined;
  /** What it is sorted by, if not by its text. */
  readonly rank?: (row: HostRow) => number | undefined;
}

/** The columns, by their values of the parameter `sort`. */
export const HOST_COLUMNS: Readonly<Record<string, HostColumn>> = {
  name: { head: "Member", text: ({ status }) => status.node },
  state: {
    head: "State",
    text: describeState,
    rank: ({ status }) => Object.keys(TONES).indexOf(memberTone(status)),
  },
  system: {
    head: "System",
    text: ({ host }) => [host?.facts?.os, host?.facts?.os_version].join(" ").trim(),
  },
  kernel: { head: "Kernel", text: ({ host }) => host?.facts?.kernel },
  uptime: {
    head: "Uptime",
    text: ({ host }) => host?.uptime_s === undefined ? undefined : spanText(1_000 * host.uptime_s),
    rank: ({ host }) => host?.uptime_s,
  },
  updates: {
    head: "Updates",
    text: ({ host }) => host && describeUpdates(host),
    rank: ({ host }) => host?.pending_updates ?? host?.security_updates,
  },
  version: { head: "Version", text: ({ status }) => status.version },
  signatures: { head: "Signatures", text: ({ host }) => host && describeSignatures(host) },
  tags: {
    head: "Tags",
    text: ({ status }) => Object.entries(status.tags).map((tag) => tag.join("=")).sort().join(", "),
  },
};

function describeState({ status, isInMaintenance }: HostRow): string {
  return isInMaintenance ? `in maintenance, ${memberLabel(status)}` : memberLabel(status);
}

/** `required` or `optional`; undefined if the member does not say. */
export function describeSignatures(
  { requires_signatures }: Pick<HostRecord, "requires_signatures">,
): string | undefined {
  if (requires_signatures === undefined) return undefined;
  return requires_signatures ? "required" : "optional";
}

/** `12 pending, 3 security`; empty if no schedule counts the updates. */
export function describeUpdates({ pending_updates, security_updates }: HostRecord): string {
  return Object.entries({ pending: pending_updates, security: security_updates })
    .flatMap(([kind, count]) => count === undefined ? [] : `${numberText(count)} ${kind}`).join(
      ", ",
    );
}

/** The rows by a column, such as `uptime`, or `-uptime` for the reverse. Unknown values come last. */
export function sortHosts(rows: readonly HostRow[], order: string): HostRow[] {
  const [sign, name] = order.startsWith("-") ? [-1, order.slice(1)] : [1, order];
  const { text, rank } = HOST_COLUMNS[Object.hasOwn(HOST_COLUMNS, name) ? name : "name"]!;
  return rows.map((row) => ({ row, text: text(row) ?? "", rank: rank?.(row) ?? 0 })).sort((a, b) =>
    Number(!a.text) - Number(!b.text) ||
    sign * (a.rank - b.rank || compareNaturally(a.text, b.text)) ||
    compareNaturally(a.row.status.node, b.row.status.node)
  ).map(({ row }) => row);
}

/** The rows as CSV, with numbers that a spreadsheet can sort, and a column for each tag. */
export function exportHosts(rows: readonly HostRow[]): string {
  const tags = [...new Set(rows.flatMap(({ status }) => Object.keys(status.tags)))].sort();
  const records = rows.map(({ status, host, isInMaintenance }) => ({
    name: status.node,
    state: describeState({ status, host, isInMaintenance }),
    address: host?.address,
    os: host?.facts?.os,
    os_version: host?.facts?.os_version,
    kernel: host?.facts?.kernel,
    uptime_days: host?.uptime_s === undefined ? undefined : (host.uptime_s / 86_400).toFixed(2),
    pending_updates: host?.pending_updates,
    security_updates: host?.security_updates,
    updates_at: host?.updates_at,
    version: status.version,
    ...Object.fromEntries(
      tags.map((key) => [`tags.${key}`, Object.hasOwn(status.tags, key) ? status.tags[key] : ""]),
    ),
  }));
  const cells = records.map((record) => Object.values(record).map((value) => `${value ?? ""}`));
  return csvText([Object.keys(records[0] ?? {}), ...cells]);
}
