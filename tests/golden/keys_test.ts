/**
 * Compares the keys and names on the wire and on disk with `tests/data/keys/`. Codecs and JSON take their keys
 * from property names, so a rename that type-checks can still break stored data, hashes and older members.
 *
 * `deno test -A --no-check tests/golden -- --update` rewrites the files. Read the difference: a key may be
 * added, but a key that a release has used must stay.
 * @module
 */
import { assertEquals } from "@std/assert";
import { listCodecKeys } from "./keys/codecs.ts";
import { listJsonKeys } from "./keys/json.ts";
import { listNames } from "./keys/names.ts";
import { readSources } from "./keys/sources.ts";

const FOLDER = new URL("../data/keys/", import.meta.url);
const SOURCES = readSources(new URL("../../lib/", import.meta.url));

function compare(name: string, lines: readonly string[]): void {
  const file = new URL(name, FOLDER);
  const sorted = lines.toSorted();
  if (Deno.args.includes("--update")) Deno.writeTextFileSync(file, `${sorted.join("\n")}\n`);

  const missing = Deno.readTextFileSync(file).trimEnd().split("\n");
  const added: string[] = [];
  for (const line of sorted) {
    const index = missing.indexOf(line);
    if (index === -1) added.push(line);
    else missing.splice(index, 1);
  }
  const hint = "if every released key remains, run this test with -- --update";
  assertEquals({ missing, added }, { missing: [], added: [] }, hint);
}

Deno.test("codecs keep their keys, their tags and the order of their rows", async () => {
  compare("codecs.txt", await listCodecKeys(SOURCES));
});

Deno.test("JSON that is stored, hashed or sent to a helper process keeps its keys", () => {
  compare("json.txt", listJsonKeys(SOURCES));
});

Deno.test("calls, collections, tables, files and folders keep their names", () => {
  compare("names.txt", listNames(SOURCES));
});
