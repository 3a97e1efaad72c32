import { assertEquals } from "@std/assert";
import { extendedText, listWrittenChecks } from "../../../checks/language/files/extend.ts";
import { readCheckSources } from "../../../checks/language/parse.ts";
import { parseSource } from "../../../base/data_formats/formats.ts";
import { SourceText } from "../../../base/data_formats/source.ts";
import { findChangeGroups } from "../../../model/change_groups.ts";
import { suggestSafety } from "./adopt.ts";

Deno.test("the completed comments of a service subscribe it to files that were added later", async () => {
  const suggestion = suggestSafety("service shop");
  const checks = [
    {
      name: "service shop",
      fields: { type: "service", name: "shop", running: true, repair: true },
      suggestion,
    },
    {
      name: "file /etc/a",
      fields: { type: "file_equals", path: "/etc/a", content: "", mode: "0644", repair: true },
    },
  ];
  for (const format of ["yaml", "toml", "jsonc", "json"]) {
    const text = await extendedText("", { checks, format });
    assertEquals(
      (await listWrittenChecks(text, format)).map((it) => it.fields),
      checks.map((it) => it.fields),
    );
    if (format === "json") continue;
    const completed = text.replace(suggestion.purpose, "").replace(/(#|\/\/) /g, "").replace(
      "PORT",
      "80",
    );
    const source = new SourceText(completed);
    const loaded = readCheckSources([{
      root: await parseSource(source, format),
      positions: source,
    }]);
    assertEquals(loaded.length, 3);
    assertEquals([...findChangeGroups(loaded)[0].members], ["service shop", "file /etc/a"]);
  }
});
