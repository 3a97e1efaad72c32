/** The definitions of the commands of `gcheck`, compared with their code. */
import { assertEquals } from "@std/assert";
import { COMMAND_CODE } from "../../lib/cli/command_code.ts";
import { COMMANDS } from "../../lib/cli/definitions/groups.ts";

const CLI = new URL("../../lib/cli/", import.meta.url);
/** The files that declare flags, and so name every field. */
const DECLARING = /\/cli\/(definitions\/|client_\w+\.ts$)/;
/** The fields that the parser combines into others. */
const COMBINED = ["where", "targetNodes", "batchSize", "maxFailures", "stageDelayMs"];

function listImports(source: string, base: URL | string): string[] {
  return Array.from(source.matchAll(/"(\.[^"\s]+\.ts)"/g), ([, path]) => new URL(path, base).href);
}

/** The text of these files, and of all that they import from `lib/cli`. */
function readWithImports(urls: readonly string[]): string {
  const found = new Set(urls);
  let text = "";
  for (const url of found) {
    if (!url.startsWith(CLI.href) || DECLARING.test(url)) continue;
    const source = Deno.readTextFileSync(new URL(url));
    for (const imported of listImports(source, url)) found.add(imported);
    text += source;
  }
  return text;
}

Deno.test("the code that a command loads names the field of each of its flags", () => {
  const setup = Deno.readTextFileSync(new URL("run_client.ts", CLI));
  const unread = Object.entries(COMMANDS).flatMap(([name, { flags }]) => {
    const load = COMMAND_CODE[name];
    const code = setup + readWithImports(listImports(String(load.run ?? load.plan), CLI));
    return Object.entries(flags)
      .filter(([, { field, ignoredElsewhere }]) => !ignoredElsewhere && !COMBINED.includes(field))
      .filter(([, { field }]) => !new RegExp(`\\b${field}\\b`).test(code))
      .map(([flag]) => `${name} -${flag}`);
  });
  assertEquals(unread, []);
});

Deno.test("a command loads one function to run, and another if it takes several clusters", () => {
  for (const [name, { onClusters, steps = {} }] of Object.entries(COMMANDS)) {
    const load = COMMAND_CODE[name];
    assertEquals([load.run, load.plan].filter(Boolean).length, name === "version" ? 0 : 1, name);
    const takesClusters = Boolean(onClusters) ||
      Object.values(steps).some((step) => step.onClusters);
    assertEquals("clusters" in load, takesClusters, name);
  }
});
