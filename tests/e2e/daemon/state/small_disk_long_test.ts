/** The write-ahead log of a busy store must not keep a small disk full. */
import { assertMatch } from "@std/assert";
import { fromFileUrl } from "@std/path";
import { canMount, onSmallDisk } from "../../../support/faults/small_disk.ts";
import { mustRun } from "../../../support/process.ts";
import { PROJECT } from "../../../support/programs.ts";

const WRITER = fromFileUrl(new URL("busy_store.ts", import.meta.url));

/** Runs `busy_store.ts` on a disk of this size. */
async function commitOn(diskMiB: number) {
  const folder = Deno.makeTempDirSync();
  try {
    const args = ["run", "--quiet", "--allow-all", WRITER, folder];
    const line = { program: Deno.execPath(), args, directory: PROJECT };
    return (await mustRun(onSmallDisk(folder, diskMiB << 20)(line))).trim();
  } finally {
    Deno.removeSync(folder);
  }
}

Deno.test({
  name: "a store that is never idle loses no commit on a disk of 32 MiB",
  ignore: !canMount(),
  fn: async () => assertMatch(await commitOn(32), /^\.+$/),
});

Deno.test({
  name: "a store whose own log has filled the disk empties it, and goes on",
  ignore: !canMount(),
  fn: async () => assertMatch(await commitOn(12), /^(\.+x)+\.*$/),
});
