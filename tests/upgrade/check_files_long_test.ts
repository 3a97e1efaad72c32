/** The check files of the last release give the same outcomes and exit codes with `local-check`. */
import { assert } from "@std/assert";
import { join } from "@std/path";
import { runCommand } from "../support/process.ts";
import { inTemporaryFolder } from "../support/temporary_folder.ts";
import { CAN_ISOLATE, isolated, writeCheckFiles } from "./check_files.ts";
import { CURRENT, type Programs, testLastRelease } from "./programs.ts";
import { assertStillStated, parseOutput, statementsOf, VARYING } from "./statements.ts";
import { sample } from "../support/seeds.ts";

/** What commands of checks print, such as free space, varies as well. */
const MEASURED = new RegExp(`${VARYING.source}|\\]\\.(output|line)$`);

/** Exit code of `gcheck` for a text that is no check file, or that needs variables. */
const BAD_FILE = 2;
const ACCEPTED = "the file is accepted";

testLastRelease("the check files of %s give the same outcomes", async (release, test) => {
  await inTemporaryFolder(async (folder) => {
    const names = writeCheckFiles(release, folder);
    assert(names.length > 5, "the documents of the release were not understood");
    for (const subject of sample(names)) {
      await stepWithRetry(test, subject, async () => {
        const before = await localCheck(release, join(folder, subject));
        if (!before.includes(ACCEPTED)) return;
        const after = await localCheck(CURRENT, join(folder, subject));
        assertStillStated({ version: release.version, subject, before, after });
      });
    }
  });
}, { ignore: !CAN_ISOLATE });

/** Compares once more after a difference: the load of this host may have changed between two runs. */
function stepWithRetry(test: Deno.TestContext, name: string, compare: () => Promise<void>) {
  return test.step(name, () => compare().catch(compare));
}

async function localCheck(programs: Programs, path: string): Promise<string[]> {
  const line = programs.command("gcheck", [`-file=${path}`, "-output=json", "local-check"]);
  const { code, stdout } = await runCommand(isolated(line));
  const stated = statementsOf({ exit: code, output: parseOutput(stdout, "json") }, MEASURED);
  return code === BAD_FILE ? stated : [ACCEPTED, ...stated];
}
