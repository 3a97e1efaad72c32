/** A migration that is killed or fills the disk loses nothing, and later state is not touched. */
import { DatabaseSync } from "node:sqlite";
import { createHash } from "node:crypto";
import { assert, assertEquals, assertMatch } from "@std/assert";
import { join } from "@std/path";
import { LAYOUT_VERSION } from "../../lib/journal/schema.ts";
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
import { CURRENT, type Programs, testEachRelease } from "./programs.ts";
import { RELEASES } from "./releases.ts";

const MIB = 1024 * 1024;
/** The first release: its state goes through every step. */
const FIRST = { releases: RELEASES.slice(0, 1) };
/** Copies of a report of 64 KiB, which make the migration long. */
const COPIES = 300;

const CAN_MOUNT = canMount();
if (!CAN_MOUNT) print("skipped: a full disk needs a mount namespace, and so root");

testEachRelease("a migration from %s that is killed loses nothing", async (release) => {
  await using fleet = await Fleet.create(release);
  const assertWhole = await largeState(fleet, release);
  const directory = fleet.statePath("a");
  const before = await contentOf(directory);
  for (const bytes of [1, 8 * MIB, 16 * MIB]) {
    await using daemon = new TestProcess(daemonOn(fleet.path("state-a")));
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
    // The release still opens it, and its stop removes the log, whose size the next round waits for.
    await fleet.restart("a", release);
    await fleet.node("a").leave();
  }
  await assertWhole();
}, FIRST);

testEachRelease("a migration from %s that fills the disk loses nothing", async (release) => {
  await using fleet = await Fleet.create(release);
  const assertWhole = await largeState(fleet, release);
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
}, { ...FIRST, ignore: !CAN_MOUNT });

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

/**
 * Leaves the stopped node `a` with a database of 20 MiB. Returns a function that starts this version
 * on it, and asserts that it has the results.
 */
async function largeState(fleet: Fleet, release: Programs): Promise<() => Promise<void>> {
  await fleet.add("a", release);
  const action = `echo a >> ${fleet.path("runs")}; yes | head -c 70000; false`;
  const file = fleet.file("large", { large: { type: "file_exists", path: "/no/such", action } });
  const { batch, nodes: [{ results }] } = await fleet.check("a", [file]);
  await fleet.node("a").leave();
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
