import { assert, assertEquals, assertStringIncludes, assertThrows, fail } from "@std/assert";
import { UsageError } from "../../base/errors.ts";
import { CHECK_TYPES } from "../../checks/registry.ts";
import { parseClientArguments } from "../client_settings.ts";
import { HELP_TOPICS } from "../definitions/help_topics.ts";
import { help } from "./help.ts";
import { SourceText } from "../../base/data_formats/source.ts";
import { parseFleetFile, parseFleetSecrets } from "../fleet_file.ts";

function helpOn(word: string): string {
  const printed: string[] = [];
  help({ settings: parseClientArguments(["help", word]), print: (text) => printed.push(text) });
  return printed.join("");
}

Deno.test("help TYPE has the example and each field of the type, and help types names it", () => {
  const types = helpOn("types");
  for (const { name, fields } of CHECK_TYPES) {
    assertEquals(types.includes(`\n  ${name} `), name !== "invalid", name);
    const text = helpOn(name);
    assertStringIncludes(text, `\n  my_${name}:\n    type: ${name}\n`);
    for (const field in fields) assertStringIncludes(text, `\n  ${field}`);
  }
});

Deno.test("the topics fit 80 columns, and have no Markdown", () => {
  for (const topic of HELP_TOPICS) {
    const text = helpOn(topic);
    assertEquals(text.split("\n").filter((line) => line.length > 80), []);
    assert(!/`|\]\(/.test(text), topic);
  }
  assertStringIncludes(helpOn("checks"), "\n  depends_on ");
  assertStringIncludes(helpOn("targets"), "role!=web");
});

Deno.test("help on an unknown word names the nearest command, topic or type", () => {
  assertThrows(() => helpOn("chek"), UsageError, 'unknown command "chek"');
  assertThrows(() => helpOn("target"), UsageError, "the nearest topic is targets");
  assertThrows(() => helpOn("file_exist"), UsageError, "the nearest topic is file_exists");
  assertThrows(() => helpOn("sysctl"), UsageError, 'use "kernel_param"');
  assertThrows(() => helpOn("template"), UsageError, "the nearest topic is templates");
  assertThrows(() => helpOn("toString"), UsageError, 'unknown command "toString"');
});

Deno.test("help topics names all topics, and the example of a fleet file is valid", async () => {
  for (const topic of HELP_TOPICS.filter((each) => each !== "topics")) {
    assertStringIncludes(helpOn("topics"), `\n  ${topic} `);
  }
  const source = new SourceText(helpOn("fleet").split("\n\n")[1]);
  assertEquals((await parseFleetFile("fleet.yaml", source, fail)).length, 2);
  assertEquals((await parseFleetSecrets("fleet.yaml", source, fail)).secrets.length, 1);
});
