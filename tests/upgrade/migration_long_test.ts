/** A migration that is killed or fills the disk loses nothing, and later state is not touched. */
import { DatabaseSync } from "node:sqlite";
import { createHash } from "node:crypto";
import { assert, assertEquals, assertMatch } from "@std/assert";
import { join } from "@std/path";
import { LAYOUT_VERSION } from "../../lib/daemon/journal/schema.ts";
import { print } from "../../scripts/print.ts";
import {
  type CommandLine,
  eventually,
  mustRun,
  runCommand,
  TestProcess,
} from "../support/process.ts";
import { canMount, SmallDisk } from "../support/faults/small_disk.ts";
import { inTemporaryFolder } from "../support/temporary_folder.ts";
import { Fleet } from "./fleet.ts";
import { CURRENT, type Programs, programsOf } from "./programs.ts";
import { type Scene, testState } from "./records.ts";
import { RELEASES } from "./releases.ts";

const MIB = 1024 * 1024;
/** The first release: its state goes through every step. */
const FIRST = { id: "migration", releases: RELEASES.slice(0, 1), produce: runBatch } as const;
/** Copies of a report of 64 KiB, which make the migration long. */
const COPIES = 300;

const CAN_MOUNT = canMount();
if (!CAN_MOUNT) print("skipped: a full disk needs a mount namespace, and so root");

testState("a migration from %s that is killed loses nothing", FIRST, async (scene, ended) => {
  const { fleet, version, isRecorded } = scene;
  const assertWhole = enlargeState(fleet, ended);
  const directory = fleet.statePath("a");
  const before = await contentOf(directory);
  for (const bytes of [1, 8 * MIB, 16 * MIB]) {
    await using daemon = new TestProcess(fleet.withClock(daemonOn(fleet.path("state-a"))));
    const log = join(directory, "state.db-wal");
    await eventually(
      () => assert(daemon.stderr.all.length > 0 || Deno.statSync(log).size >= bytes),
      {
        intervalMs: 2,
      },
    );
    await daemon.stop("SIGKILL");
    const after = await contentOf(directory);
    // On a busy machine the signal may come after the commit.
    if (after.layout === LAYOUT_VERSION) break;
    assertEquals(after, before, `killed after ${bytes} bytes`);
    // The release still opens it. A clean close removes the log, whose size the next round waits for.
    if (isRecorded) {
      const database = new DatabaseSync(join(directory, "state.db"));
      database.exec("PRAGMA wal_checkpoint(TRUNCATE)");
      database.close();
    } else {
      await fleet.restart("a", await programsOf(version));
      await fleet.node("a").leave();
    }
  }
  await assertWhole();
});

testState(
  "a migration from %s that fills the disk loses nothing",
  FIRST,
  async ({ fleet }, ended) => {
    const assertWhole = enlargeState(fleet, ended);
    const before = await contentOf(fleet.statePath("a"));
    const small = fleet.path("small");
    Deno.mkdirSync(small);
    await using disk = await SmallDisk.mount(small, 30 * MIB);
    await copy(fleet.statePath("a"), join(disk.path, "a"));

    const { code, stderr } = await runCommand(disk.on(daemonOn(small)));
    assertMatch(
      stderr,
      /^gossipcheckd: cannot migrate .* left it as it was: .* free some space.*\n$/,
    );
    assertEquals([code, await contentOf(join(disk.path, "a"))], [1, before]);

    Deno.removeSync(fleet.statePath("a"), { recursive: true });
    await copy(join(disk.path, "a"), fleet.statePath("a"));
    await assertWhole();
  },
  { ignore: !CAN_MOUNT },
);

Deno.test("the state of a later version is refused in one line, and not touched", async () => {
  await using fleet = await Fleet.create(CURRENT);
  await fleet.add("a", CURRENT);
  await fleet.check("a", [fleet.file("there", { there: { type: "file_exists", path: "/" } })]);
  // Killed, so that there is a log, which SQLite would copy to the database.
  await fleet.node("a").kill();
  const later = new Uint8Array([0, 0, 0, LAYOUT_VERSION + 1]);
  {
    using file = Deno.openSync(fleet.statePath("a", "state.db"), { write: true });
    file.seekSync(60, Deno.SeekMode.Start);
    file.writeSync(later);
  }
  const before = filesIn(fleet.statePath("a"));
  assert(before["state.db-wal"] !== undefined && before["state.db-reserve"] !== undefined);
  const { code, stderr } = await runCommand(daemonOn(fleet.path("state-a")));
  assertMatch(stderr, /^gossipcheckd: state database .*: a later version wrote it \(layout .*\n$/);
  assertEquals([code, filesIn(fleet.statePath("a"))], [1, before]);
});

/** Leaves the stopped node `a` with one large report. */
async function runBatch(release: Programs, { fleet }: Scene) {
  await fleet.add("a", release);
  const action = `echo a >> ${fleet.path("runs")}; yes | head -c 70000; false`;
  const file = fleet.file("large", { large: { type: "file_exists", path: "/no/such", action } });
  const { batch, nodes: [{ results }] } = await fleet.check("a", [file]);
  await fleet.node("a").leave();
  return { batch, results };
}

/**
 * Grows the database of the stopped node `a` to 20 MiB. Returns a function that starts this version
 * on it, and asserts that it has the results.
 */
function enlargeState(fleet: Fleet, { batch, results }: { batch: string; results: unknown }) {
  const database = new DatabaseSync(fleet.statePath("a", "state.db"));
  database.exec(
    `WITH RECURSIVE copy(n) AS (SELECT 1 UNION SELECT n + 1 FROM copy WHERE n < ${COPIES})
    INSERT INTO collected SELECT id, n, 'copy' || n, state, detail, passed, body FROM collected, copy`,
  );
  database.close();
  return async () => {
    await fleet.restart("a", CURRENT);
    const { nodes } = await fleet.json("a", ["results", batch]);
    assertEquals(nodes.length, COPIES + 1);
    for (const node of nodes) assertEquals(node.results, results);
    assertEquals(Deno.readTextFileSync(fleet.path("runs")), "a\n");
  };
}

function daemonOn(stateDirectory: string): CommandLine {
  const flags = ["-name=a", "-bind=127.0.0.1:0", "-no-cli", `-state-dir=${stateDirectory}`];
  return CURRENT.command("gossipcheckd", flags);
}

function copy(from: string, to: string): Promise<string> {
  return mustRun({ program: "cp", args: ["-a", from, to] });
}

/** The layout of a node's database and a digest of its tables, read from a copy. */
function contentOf(directory: string): Promise<{ layout: unknown; digest: string }> {
  return inTemporaryFolder(async (folder) => {
    await copy(directory, join(folder, "copy"));
    const database = new DatabaseSync(join(folder, "copy/state.db"));
    const rows = (sql: string) => database.prepare(sql).all();
    const hash = createHash("sha256");
    for (const { name, sql } of rows("SELECT name, sql FROM sqlite_schema WHERE type = 'table'")) {
      hash.update(String(sql));
      for (const value of rows(`SELECT * FROM ${name}`).flatMap(Object.values)) {
        hash.update(value instanceof Uint8Array ? value : `${value},`);
      }
    }
    const layout = rows("PRAGMA user_version")[0]?.user_version;
    database.close();
    return { layout, digest: hash.digest("hex") };
  });
}

/** The digest and the time of change of each file in a folder. */
function filesIn(directory: string): Record<string, string> {
  return Object.fromEntries(Array.from(Deno.readDirSync(directory), ({ name }) => {
    const path = join(directory, name);
    const { isFile, mtime } = Deno.statSync(path);
    const digest = createHash("sha256").update(isFile ? Deno.readFileSync(path) : "").digest("hex");
    return [name, `${digest} ${mtime?.getTime()}`];
  }));
}
