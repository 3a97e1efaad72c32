/** An edit through a memory mapping on a tmpfs changes no timestamp. */
import { assertEquals } from "@std/assert";
import { SETTLED_MS } from "../../../../lib/model/fingerprints.ts";
import { withCluster } from "../../../support/cluster.ts";
import { hasPrograms } from "../../../support/hosts/service_servers.ts";
import { eventually, mustRun } from "../../../support/process.ts";
import { put } from "../../../support/trees.ts";

const EDIT = `import mmap, sys
with open(sys.argv[1], "r+b") as file, mmap.mmap(file.fileno(), 0) as mapped:
    mapped[0] = mapped[0] ^ 1`;
const ignore = Deno.uid() !== 0 || !hasPrograms("python3");

Deno.test(
  "check and schedule run read a folder, and copy does not (needs root and python3)",
  { ignore },
  () =>
    withCluster({ size: 1 }, async (cluster) => {
      await using cleanUp = new AsyncDisposableStack();
      const path = cluster.path("site");
      await mustRun({ program: "mount", args: ["--mkdir", "-t", "tmpfs", "site", path] });
      cleanUp.defer(() => mustRun({ program: "umount", args: ["--lazy", path] }));
      const source = cluster.path("source");
      // Enough files for seals, and for fingerprints beyond the small reads.
      for (let number = 100; number < 700; number++) {
        for (const top of [source, path]) put(`${top}/${number}`, `good ${number}`);
      }
      await new Promise((resolve) => setTimeout(resolve, SETTLED_MS + 100));
      const file = cluster.writeChecks("site.json", {
        folder: { type: "directory_equals", path, source },
      });
      const run = async (...args) => (await cluster.origin.gcheck(args)).code;
      const edited = `${path}/698`;
      const flip = () => mustRun({ program: "python3", args: ["-c", EDIT, edited] });
      const copy = async () => [
        await run("copy", `${source}/`, path),
        Deno.readTextFileSync(edited),
      ];

      assertEquals(await run("schedule", "add", "site", "-file", file, "-every", "1h", "-wait"), 0);
      await flip();
      await run("schedule", "run", "site");
      await eventually(async () => assertEquals(await run("status"), 1));
      await flip();
      assertEquals(await run("check", file), 0);
      const before = Deno.statSync(edited).ctime;
      await flip();
      if (+Deno.statSync(edited).ctime === +before) assertEquals(await copy(), [0, "food 698"]);
      assertEquals(await run("check", file), 1);
      assertEquals(await copy(), [0, "good 698"]);
    }),
);
