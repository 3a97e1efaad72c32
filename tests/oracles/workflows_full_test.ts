/** The GitHub workflows, as `actionlint` judges them. */
import { assertEquals } from "@std/assert";
import { fromFileUrl } from "@std/path";
import { printError } from "../../scripts/print.ts";
import { installGoProgram, missingForGo } from "../support/go_tools.ts";
import { runCommand } from "../support/process.ts";

const missing = await missingForGo();
if (missing !== undefined) printError(`the test of the workflows is skipped: it needs ${missing}`);

Deno.test(
  "actionlint finds nothing in the workflows",
  { ignore: missing !== undefined },
  async () => {
    const program = await installGoProgram("github.com/rhysd/actionlint/cmd/actionlint", "v1.7.12");
    const directory = fromFileUrl(new URL("../../", import.meta.url));
    const { code, stdout, stderr } = await runCommand({ program, args: [], directory });
    assertEquals([code, stdout + stderr], [0, ""]);
  },
);

Deno.test("the workflows build and test with the versions of Deno that .ci/run names", () => {
  const read = (path) => Deno.readTextFileSync(new URL(`../../${path}`, import.meta.url));
  const findVersion = (name) => new RegExp(`^${name}_VERSION=(\\S+)`, "m").exec(read(".ci/run"))[1];
  const listVersions = (name) => [
    ...new Set(read(`.github/workflows/${name}.yml`).match(/(?<=deno@)\S+/g)),
  ];
  assertEquals(listVersions("release"), [findVersion("RELEASE"), findVersion("LATEST")]);
  assertEquals(listVersions("test"), [findVersion("LATEST"), findVersion("OLDEST")]);
});
