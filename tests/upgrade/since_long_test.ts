/** A check type or field declares its release if, and only if, the last release lacks it. */
import { assertEquals } from "@std/assert";
import { VERSION } from "../../lib/base/version.ts";
import { COMMON_FIELDS } from "../../lib/checks/fields/fields.ts";
import { CHECK_TYPES } from "../../lib/checks/registry.ts";
import { mustRun } from "../support/process.ts";
import { PROJECT } from "../support/programs.ts";
import { testLastRelease } from "./programs.ts";
import { RELEASES } from "./releases.ts";

testLastRelease("only the types and fields that %s lacks name their release", async () => {
  const args = ["show", `${RELEASES.at(-1)!.commit}:docs/checks.schema.json`];
  const { $defs } = JSON.parse(await mustRun({ program: "git", args, directory: PROJECT }));
  for (const { name, since, fields, addedFields = {} } of CHECK_TYPES) {
    const known = $defs[name]?.properties;
    assertEquals(since, known ? undefined : VERSION, name);
    const added = Object.keys(fields).filter((field) => known && !(field in known));
    assertEquals(addedFields[VERSION]?.toSorted() ?? [], added.sort(), name);
  }
  const common = Object.keys(COMMON_FIELDS).filter((field) =>
    !(field in $defs.file_exists.properties)
  );
  assertEquals(common, [], "warn of these in lib/cli/commands/older_members.ts");
});
