/**
 * The value of `facts -columns`.
 * @module
 */
import { UsageError } from "../base/errors.ts";
import { quote } from "../base/quote.ts";
import type { ValueKind } from "../base/flags/flag_table.ts";
import { wordList } from "../base/flags/value_kinds.ts";
import { FACT_NAMES } from "../model/facts.ts";
import { MEMBER_COLUMNS } from "../model/views/inventory.ts";

const WORDS = wordList({ placeholder: "COLUMN,…" });
/** Every inventory begins with these. */
export const FIRST_COLUMNS: readonly string[] = ["name", "state"];

/** Names of columns, separated by commas. */
export const COLUMNS: ValueKind<readonly string[]> = {
  ...WORDS,
  parse(text, earlier) {
    const names = [...FACT_NAMES, ...Object.keys(MEMBER_COLUMNS), "uptime"];
    const columns = WORDS.parse(text, earlier).filter((each) => !FIRST_COLUMNS.includes(each));
    const unknown = columns.find((each) =>
      !names.includes(each) && !/^tags\..|^package:[\w*?][\w.+:*?~-]{0,99}$/.test(each)
    );
    if (unknown === undefined) return columns;
    throw new UsageError(
      `unknown column ${quote(unknown)}: expected ${names.join(", ")}, tags.KEY or package:NAME`,
    );
  },
};
