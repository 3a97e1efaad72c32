/** `gcheck fetch` of folders and patterns, on real daemons. */
import { assertEquals, assertMatch } from "@std/assert";
import { withCluster } from "../../support/cluster.ts";
import { describeTree, put, putRawName, randomBytes } from "../../support/trees.ts";

Deno.test("fetch brings a folder or a pattern, and nothing of the daemon", () =>
  withCluster({ size: 2 }, async (cluster) => {
    const at = (name: string) => cluster.path(name);
    const fetch = async (path: string, to: string, ...flags: string[]) => {
      const { code, stdout, stderr } = await cluster.origin.gcheck([
        "fetch",
        ...flags,
        at(path),
        at(to),
      ]);
      return `${code} ${stdout}${stderr}`;
    };
    const paths = (name: string) => [...describeTree(at(name)).keys()].join(" ");
    put(at("log/a/error.log"), randomBytes(3_000_000), 0o600);
    put(at("log/b/error.log"), "");
    put(at("log/b/old.gz"), "old");
    Deno.mkdirSync(at("log/empty"));
    Deno.symlinkSync(at("state"), at("log/link"));

    assertMatch(
      await fetch("log/", "all", "-exclude", "*.gz"),
      /^0 [^]*link is a symlink[^]*4 files/,
    );
    for (const node of cluster.names) {
      assertEquals(paths(`all/${node}/log`), "a a/error.log b b/error.log empty");
      assertEquals(describeTree(at(`all/${node}/log/a`)), describeTree(at("log/a")));
    }
    assertMatch(await fetch("log/[ab]/*.log", "some"), /^0 /);
    assertEquals(paths("some/n01"), "a a/error.log b b/error.log");
    assertMatch(await fetch("log/*.none", "none"), /^1 missing \(2\).*nothing matches/);
    assertMatch(await fetch("log", "none", "-max-size", "1M"), /^1 .*raise -max-size/);
    assertMatch(await fetch("log/*", "own", "-exclude", "a"), /^1 .*link is the daemon's own/);
    assertEquals(paths("own/n01"), "b b/error.log b/old.gz empty");

    putRawName(at("log/b"), "caf\\351.txt");
    for (const path of ["log/b", "log/*/*.txt"]) {
      assertMatch(await fetch(path, "latin"), /^1 [^]*log\/b holds a name that is not UTF-8/);
    }
    assertEquals(paths("latin/n01/b"), "error.log old.gz");
    assertMatch(await fetch("log/b/*.log", "latin"), /^0 /);
    assertMatch(await fetch("log/b", "latin", "-exclude", "caf*"), /^0 /);
  }));
