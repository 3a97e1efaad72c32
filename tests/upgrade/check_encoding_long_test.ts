/**
 * A node runs the checks that the client of the neighbouring release encodes, and says `error` to a
 * check type that it lacks.
 */
import { assert, assertEquals } from "@std/assert";
import { join } from "@std/path";
import { CHECK_TYPES } from "../../lib/checks/registry.ts";
import { GossipcheckNode } from "../support/gossipcheck_node.ts";
import { runCommand } from "../support/process.ts";
import { inTemporaryFolder } from "../support/temporary_folder.ts";
import { beside, CAN_ISOLATE, isolated, writeCheckFiles } from "./check_files.ts";
import { PATIENT } from "./fleet.ts";
import { CURRENT, type Programs, running, testLastRelease } from "./programs.ts";
import { sample } from "../support/seeds.ts";

/** Exit code of `gcheck` for a text that is no check file, or that needs variables. */
const BAD_FILE = 2;

interface Result {
  readonly check?: string;
  readonly status: string;
  readonly reason?: string;
}

testLastRelease(
  "checks of %s run with the client or the node of this version",
  async (release, test) => {
    await inTemporaryFolder(async (folder) => {
      await using oldNode = await start(release);
      await using newNode = await start(CURRENT);
      for (const name of sample(writeCheckFiles(release, folder))) {
        const path = join(folder, name);
        await test.step(name, async () => {
          const atNew = await send(release, newNode, path);
          if (atNew === undefined) return;
          const atOld = await send(CURRENT, oldNode, path);
          assertEquals(atOld?.length, atNew.length, "the number of results");
          const errors = errorsOf([...atNew, ...atOld!]);
          if (errors.length === 0) return;
          const undecided = errorsOf((await send(release, oldNode, path))!).map(({ check }) =>
            check
          );
          assertEquals(errors.filter(({ check }) => !undecided.includes(check)), []);
        });
      }
    });
  },
  { ignore: !CAN_ISOLATE },
);

testLastRelease(
  "a node of %s says error to each check type that it lacks",
  async (release, test) => {
    await inTemporaryFolder(async (folder) => {
      await using node = await start(release);
      const known = typesOf(release);
      assert(known.includes("file_exists"), "the reference of the release was not understood");
      const lacking = CHECK_TYPES.filter(({ name }) => !known.includes(name));
      for (const { name: type, example } of lacking) {
        await test.step(type, async () => {
          const path = join(folder, `${type}.json`);
          Deno.writeTextFileSync(path, JSON.stringify({ check: { type, ...example } }));
          const results = await send(CURRENT, node, path);
          assertEquals(results?.map(({ status }) => status), ["error"]);
        });
      }
    });
  },
  { ignore: !CAN_ISOLATE },
);

/** The check types in the JSON Schema of a version. */
function typesOf({ directory }: Programs): string[] {
  const schema = Deno.readTextFileSync(join(directory, "docs/checks.schema.json"));
  const types = schema.matchAll(/"type": \{\s*"const": "(\w+)"/g);
  return [...new Set(Array.from(types, ([, type]) => type!))];
}

/** The documents have actions that change the host: no node may run them. */
function start(programs: Programs): Promise<GossipcheckNode> {
  return GossipcheckNode.start({
    name: "a",
    flags: ["-no-actions", "-log-level=info"],
    wrap: (line) => isolated(running(programs)(line)),
  });
}

/** The results of a check file; `undefined` if the client refuses it. */
async function send(
  client: Programs,
  node: GossipcheckNode,
  path: string,
): Promise<Result[] | undefined> {
  const args = [`-server=${node.clientAddress}`, `-file=${path}`, "-output=json", PATIENT, "check"];
  const { code, stdout, stderr } = await runCommand(
    beside(node.pid, client.command("gcheck", args)),
  );
  if (code === BAD_FILE) return undefined;
  assert(stdout !== "", stderr);
  return JSON.parse(stdout).nodes[0].results;
}

/** A check that timed out on a busy host was understood. */
function errorsOf(results: readonly Result[]): Result[] {
  return results.filter(({ status, reason }) =>
    status === "error" && !reason?.includes("timed out")
  );
}
