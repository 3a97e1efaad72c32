/** What the plan of a folder says of hard links, on a real file system. */
import { assertEquals, assertMatch } from "@std/assert";
import { withCluster } from "../../../support/cluster.ts";
import { put } from "../../../support/trees.ts";

Deno.test("the copy of a folder names each file whose other hard links keep the old one", () =>
  withCluster({ size: 1 }, async (cluster) => {
    const [source, site, link] = ["source", "site", "link"].map((name) => cluster.path(name));
    for (const name of ["linked", "single"]) {
      put(`${source}/${name}`, "new");
      put(`${site}/${name}`, "older");
    }
    Deno.linkSync(`${site}/linked`, link);
    const { stdout } = await cluster.origin.gcheck([
      "-dry-run",
      "-v",
      "copy",
      `${source}/`,
      `${site}/`,
    ]);
    assertMatch(stdout, /change linked \(content\) \(1 other hard link keeps the old file\)$/m);
    assertMatch(stdout, /change single \(content\)$/m);
    const { code } = await cluster.origin.gcheck(["copy", `${source}/`, `${site}/`]);
    assertEquals(
      [code, ...[`${site}/linked`, link].map((it) => Deno.readTextFileSync(it))],
      [0, "new", "older"],
    );
  }));
