/** The check files of each release give the same outcomes and exit codes with `local-check`. */
import { assert } from "@std/assert";
import { join } from "@std/path";
import { runCommand } from "../support/process.ts";
import { inTemporaryFolder } from "../support/temporary_folder.ts";
import { CAN_ISOLATE, checkFilesOf, isolated, writeCheckFiles } from "./check_files.ts";
import {
  CURRENT,
  hasCommit,
  type Programs,
  programsOf,
  type Sources,
  sourcesOf,
  testEachRelease,
} from "./programs.ts";
import { testRecordedOutput } from "./records.ts";
import { RELEASES, releasesSince } from "./releases.ts";
import { assertStillStated, parseOutput, statementsOf, VARYING } from "./statements.ts";
import { sample } from "../support/seeds.ts";

/** What commands of checks print, such as free space, varies as well. */
const MEASURED = new RegExp(`${VARYING.source}|\\]\\.(output|line)$`);

/** Exit code of `gcheck` for a text that is no check file, or that needs variables. */
const BAD_FILE = 2;
const ACCEPTED = "the file is accepted";
const LAST = RELEASES.at(-1)!;

testEachRelease("the check files of %s give the same outcomes", async (release, test) => {
  await inTemporaryFolder(async (folder) => {
    for (const subject of sample(await writeOwnFiles(release, folder))) {
      await stepWithRetry(test, subject, async () => {
        const before = await localCheck(release, join(folder, subject));
        if (!before.includes(ACCEPTED)) return;
        const after = await localCheck(CURRENT, join(folder, subject));
        assertStillStated({ version: release.version, subject, before, after });
      });
    }
  });
}, { ignore: !CAN_ISOLATE });

// Outcomes depend on the host, so the record says only which files the release accepts. The last
// release gives the outcomes: it was compared with the earlier ones.
testRecordedOutput("the check files of %s give the same outcomes", {
  id: "check_files",
  produce: (release) =>
    inTemporaryFolder(async (folder) => {
      const accepted: string[] = [];
      for (const name of await writeOwnFiles(release, folder)) {
        if ((await localCheck(release, join(folder, name))).includes(ACCEPTED)) accepted.push(name);
      }
      return accepted;
    }),
}, (accepted, version, test) =>
  inTemporaryFolder(async (folder) => {
    writeCheckFiles(await sourcesOf(version), folder);
    const last = await programsOf(LAST.version);
    for (const subject of sample(accepted)) {
      await stepWithRetry(test, subject, async () => {
        const ofLast = await localCheck(last, join(folder, subject));
        const before = ofLast.includes(ACCEPTED) ? ofLast : [ACCEPTED];
        const after = await localCheck(CURRENT, join(folder, subject));
        assertStillStated({ version, subject, before, after });
      });
    }
  }), { ignore: !CAN_ISOLATE || !hasCommit(RELEASES[0]!.commit) });

/** Writes the check files of a release, and returns the names of those that the next one lacks. */
async function writeOwnFiles(release: Sources, folder: string): Promise<string[]> {
  const names = writeCheckFiles(release, folder);
  assert(names.length > 5, "the documents of the release were not understood");
  const [, next] = releasesSince(release.version);
  const later = new Set(next && checkFilesOf(await sourcesOf(next.version)).values());
  return names.filter((name) => !later.has(Deno.readTextFileSync(join(folder, name))));
}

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
