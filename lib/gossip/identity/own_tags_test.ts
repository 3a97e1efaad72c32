import { assertEquals, assertRejects } from "@std/assert";
import { memoryRecords } from "../../daemon/journal/records.ts";
import { OwnTags } from "./own_tags.ts";

const LOG = { write() {} };
const tagsOf = (text: string) =>
  new Map(text.split(",").filter(Boolean).map((tag) => tag.split("=")));

/** The tags after steps: `config TAGS` is a restart with that configuration. */
async function tagsAfter(steps: readonly string[]): Promise<Map<string, string>> {
  const records = memoryRecords()("tags");
  let own: OwnTags;
  for (const step of steps) {
    const [verb, text = ""] = step.split(" ");
    if (verb === "config") {
      own = new OwnTags(tagsOf(text), records, LOG);
      own.configure(tagsOf(text));
    } else await own.change(Array.from(tagsOf(text), ([key, value]) => ({ key, value })), () => {});
  }
  return own.tags;
}

Deno.test("for each tag the later of a change and the configuration wins", async () => {
  for (
    const [steps, expected] of [
      ["config role=web; set role=db", "role=db"],
      ["config role=web; set role=db; config role=web,zone=a", "role=db,zone=a"],
      ["config role=web; set role=db; config role=cache", "role=cache"],
      ["config role=web; set role=db; config role=cache; config role=web", "role=web"],
      ["config role=web; set role=db; config", ""],
      ["config role=web; unset role; config role=web", ""],
      ["config; set role=db; config role=web", "role=web"],
      ["config role=web; set role=db; set zone=a; set role=web", "role=web,zone=a"],
    ]
  ) assertEquals(await tagsAfter(steps.split("; ")), tagsOf(expected), steps);
});

Deno.test("a change of tags that is refused changes nothing, and holds up no later one", async () => {
  const own = new OwnTags(tagsOf("role=web"), memoryRecords()("tags"), LOG);
  const refused = own.change([{ key: "role", value: "db" }], () => {
    throw new Error("too large");
  });
  const later = own.change([{ key: "zone", value: "a" }], () => {});
  await assertRejects(() => refused, Error, "too large");
  await later;
  assertEquals(own.tags, tagsOf("role=web,zone=a"));
});
