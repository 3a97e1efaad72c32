/**
 * Members as rows: the inventory of `facts`, and `list-members -output csv`.
 * @module
 */
import { formatAddress } from "../../base/address.ts";
import type { MemberInfo } from "./read_model.ts";

/** The columns of the member list other than facts and individual tags. */
export const MEMBER_COLUMNS: Readonly<Record<string, (member: MemberInfo) => string | undefined>> =
  {
    address: ({ address }) => formatAddress(address),
    version: ({ version }) => version,
    tags: ({ tags }) =>
      Object.entries(tags).map(([key, value]) => `${key}=${value}`).sort().join(","),
  };

/** One member in an inventory. */
export interface InventoryRecord {
  readonly name: string;
  /** As in the list of members. */
  readonly state: MemberInfo["state"];
  /** By column; `null` if the member has no such value, or it is not known. `uptime` is in seconds. */
  readonly values: Readonly<Record<string, string | number | null>>;
  /** Why values are not known. */
  readonly problem?: string | undefined;
}

/**
 * The value of a column that is known without querying the member: one of `MEMBER_COLUMNS`, a fact, or
 * `tags.KEY`.
 */
export function readColumn(member: MemberInfo, column: string): string | undefined {
  if (Object.hasOwn(MEMBER_COLUMNS, column)) return MEMBER_COLUMNS[column]!(member);
  const [values = {}, key] = column.startsWith("tags.")
    ? [member.tags, column.slice("tags.".length)]
    : [member.facts, column];
  return Object.hasOwn(values, key) ? values[key] : undefined;
}

/** The heads and the rows of the list of members, with a column for each tag. */
export function memberRows(members: readonly MemberInfo[]): string[][] {
  const keys = new Set(members.flatMap(({ tags }) => Object.keys(tags)));
  const columns = ["address", "version", ...Array.from(keys, (key) => `tags.${key}`).sort()];
  return [
    ["name", "state", ...columns],
    ...members.map((member) => [
      member.name,
      member.state,
      ...columns.map((column) => readColumn(member, column) ?? ""),
    ]),
  ];
}
