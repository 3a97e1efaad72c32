/** The script that finds names which are not UTF-8, on a real shell. */
import { assertEquals } from "@std/assert";
import { findUndecodablePaths } from "../../../../lib/base/undecodable_names.ts";
import { DenoHost } from "../../../../lib/base/deno/host/host.ts";
import { put, putRawName } from "../../../support/trees.ts";

Deno.test("names that are not UTF-8 are found, and no others", async () => {
  const top = Deno.makeTempDirSync();
  try {
    const odd = `${top}/it's * \\n é\n`;
    for (const name of ["a", "é", "\ufffd", "\u{10ffff}", "日本\n語", "\x01\x7f"]) {
      put(`${odd}/${name}`, "");
    }
    const bad = ["\\351", "\\300\\200", "\\355\\240\\200", "\\364\\220\\200\\200", "\\303"];
    bad.forEach((bytes, index) => putRawName(odd, `${index}${bytes}`));
    putRawName(top, ".x\\377");
    const host = new DenoHost({ environment: {} });
    // More than the arguments of one process.
    const gone = Array.from({ length: 1_000 }, (_, index) => `${top}/${"x".repeat(150)}${index}`);
    const found = await findUndecodablePaths(
      [odd, ...gone, top],
      (script, args) => host.inspect(script, { args }),
    );
    assertEquals(
      found.map((path) => path.replace(/\ufffd+$/, "!")),
      [...bad.map((_, index) => `${odd.replace("\n", "?")}/${index}!`), `${top}/.x!`],
    );
  } finally {
    Deno.removeSync(top, { recursive: true });
  }
});
