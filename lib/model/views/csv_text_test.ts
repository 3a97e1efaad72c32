import { assertEquals } from "@std/assert";
import { csvText } from "./csv_text.ts";

Deno.test("a cell of CSV is quoted, and is no formula", () => {
  const cells = {
    'a,"b"': '"a,""b"""',
    "=1+1": "'=1+1",
    "\t@SUM(A1)": "' @SUM(A1)",
    "-2+3": "'-2+3",
    "-2.5": "-2.5",
    "a;=1": `"a;'=1"`,
    "a\r\n\x1b[2J": '"a\n\\x1b[2J"',
  };
  for (const [cell, text] of Object.entries(cells)) assertEquals(csvText([[cell]]), `${text}\r\n`);
  assertEquals(csvText([["é", ""]]), "\ufeffé,\r\n");
});
