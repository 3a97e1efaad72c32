/**
 * The facts of members as text: each value once, with the members that have it.
 * @module
 */
import type { MemberInfo } from "../read_model.ts";
import { BASIC_FACTS, FACT_NAMES } from "../../facts.ts";
import { printableCell } from "./cell_text.ts";
import { compareNames, describeNames } from "../name_list.ts";
import { DOWN } from "../view/labels.ts";
import { plural } from "./counts.ts";
import { type Cell, table, type TextOptions } from "./table.ts";

/** The width of the list of members on a terminal. */
const NAMES_MAX_COLUMNS = 60;

/**
 * A row for each value of each fact, the most common one first. A fact that no member knows is left
 * out, and a value that all members have gets no list of names.
 */
export function factsText(members: readonly MemberInfo[], options: TextOptions): string {
  if (members.length === 0) return "no facts\n";
  // A host name or an address would take a row for each member.
  const rows = (members.length === 1 || options.verbose ? FACT_NAMES : BASIC_FACTS).flatMap(
    (name) => {
      const byValue = Map.groupBy(members, ({ facts }) => facts?.[name] ?? "");
      if (byValue.size === 1 && byValue.has("")) return [];
      const values = [...byValue].sort(([a, some], [b, others]) =>
        others.length - some.length || compareNames(a, b)
      );
      return values.map(([value, having]): Cell[] => [
        { text: name },
        value === "" ? { text: "unknown", style: "dim" } : { text: printableCell(value) },
        { text: having.length === members.length ? "" : nodesText(having, options) },
      ]);
    },
  );
  return table(["FACT", "VALUE", "NODES"], { ...options, rows }) + aboutText(members, options);
}

function nodesText(
  members: readonly MemberInfo[],
  { terminal, verbose }: TextOptions,
): string {
  const names = members.map(({ name }) => name);
  const isCut = terminal === true && verbose !== true;
  return printableCell(
    describeNames(names, { terminal, ...isCut && { maxColumns: NAMES_MAX_COLUMNS } }),
    {
      whole: true,
    },
  );
}

/** Counts the members, and names those that are not alive, whose facts may be out of date. */
function aboutText(members: readonly MemberInfo[], { terminal }: TextOptions): string {
  const notAlive = members.filter(({ state }) => state !== "alive").map(({ name }) => name);
  const count = plural(members.length, "member");
  if (notAlive.length === 0) return `${count}\n`;
  const names = printableCell(describeNames(notAlive, { terminal }), { whole: true });
  return `${count}; ${terminal ? DOWN : "not alive"}, as last known: ${names}\n`;
}
