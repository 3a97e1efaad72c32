/** Only code that reads stored data may know a release that no supported member runs. */
import { assertEquals, assertGreater } from "@std/assert";
import { isOlder, OLDEST_PEER } from "../../lib/base/features.ts";
import { RELEASES } from "../upgrade/releases.ts";
import { filesBelow } from "../../scripts/docs/pages.ts";
import { PROJECT } from "../support/programs.ts";

/** The migrations, the codecs of stored rows, and the table of features. */
const ALLOWED = [
  "lib/base/features.ts",
  "lib/daemon/journal/migrations/",
  "lib/model/stored_quotes.ts",
  "lib/monitoring/alerts/log/log_codec.ts",
  "lib/monitoring/alerts/log/old_ledger.ts",
];

Deno.test("no source names a release before the oldest peer, except to read stored data", () => {
  const old = RELEASES.map(({ version }) => version).filter((each) => isOlder(each, OLDEST_PEER));
  // The version of a library follows an `@`.
  const pattern = new RegExp(`(?<![\\w.@])(${old.join("|").replaceAll(".", "\\.")})(?!\\.?\\d)`);
  const sources = [
    ...["main.ts", "cli.ts", "gossipcheck.ts"],
    ...["lib", "scripts"].flatMap((folder) => filesBelow(PROJECT, folder)),
  ].filter((path) =>
    /\.(tsx?|sh)$/.test(path) && !path.endsWith("_test.ts") &&
    !ALLOWED.some((allowed) => path.startsWith(allowed))
  );
  assertGreater(sources.length, 500);
  const found = sources.flatMap((path) =>
    Deno.readTextFileSync(PROJECT + path).split("\n").filter((line) => pattern.test(line))
      .map((line) => `${path}: ${line.trim()}`)
  );
  assertEquals(found, [], "delete the code for that release, or move it into a migration");
});
