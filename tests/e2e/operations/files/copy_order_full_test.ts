/** Copies that meet on one member, and those that have nothing to change. */
import { assertEquals, assertMatch } from "@std/assert";
import { withCluster } from "../../../support/cluster.ts";
import { describeTree, put, randomBytes, until } from "../../../support/trees.ts";

Deno.test("copies wait for each other, and drain only for a change", (t) =>
  withCluster({ size: 1 }, async (cluster) => {
    const at = (name: string) => cluster.path(name);
    const gcheck = async (...args: string[]) => {
      const { code, stdout, stderr } = await cluster.origin.gcheck(args);
      return `${code} ${stdout}${stderr}`;
    };
    put(at("a/inner/page"), "a");
    put(at("b/page"), "b");
    Deno.mkdirSync(at("srv"));
    Deno.symlinkSync(at("srv"), at("alias"));

    await t.step("a copy into a folder waits for its repair, however it names it", async () => {
      const site = {
        type: "directory_equals",
        path: at("srv/site"),
        source: "a",
        delete: true,
        repair: true,
        recheck: "1s",
        action: `touch ${at("begun")}; timeout 60 sh -c 'until [ -e ${
          at("go")
        } ]; do sleep .1; done'`,
      };
      const first = gcheck("check", "-file", cluster.writeChecks("site.json", { site }));
      await until(() => !!Deno.statSync(at("begun")));
      const later = [
        ["b", "srv/site/"],
        ["b", "alias/site"],
        ["b", "srv/site/inner"],
        ["b/page", "alias/site/file"],
      ].map(([from, to]) => gcheck("copy", at(from), `${cluster.directory}/${to}`));
      await until(async () => (await gcheck("results")).match(/^01/gm)?.length === 5);
      assertMatch(await gcheck("copy", at("b"), at("srv/site2")), /^0 /);
      const meanwhile = describeTree(at("srv/site"));
      put(at("go"), "");
      for (const answer of await Promise.all([first, ...later])) assertMatch(answer, /^0 /);
      assertEquals(meanwhile, describeTree(at("a")));
      for (const name of ["page", "inner/page", "file"]) {
        assertEquals(Deno.readTextFileSync(at(`srv/site/${name}`)), "b");
      }
    });

    const web = cluster.writeChecks("web.json", { root: { type: "file_exists", path: "/" } });
    await gcheck("schedule", "add", "web", "-file", web, "-every", "1h");
    put(at("large"), randomBytes(5_000_000));

    await t.step("a member that has the file or the folder is not drained", async () => {
      for (const source of ["b/page", "large", "b"]) {
        const to = at(`srv/{{node.name}}-${source.replace("/", "-")}`);
        const copy = (drain: string, ...flags: string[]) =>
          gcheck(`-drain=${drain}`, "-healthy=web", "copy", ...flags, at(source), to);
        assertMatch(await copy("0s"), /^0 [^]*(created|added)/);
        // With a drain, this would outlast the test.
        assertMatch(await copy("10m", "-timeout=40s"), /^0 [^]*1 passed/);
      }
    });

    await t.step("a member whose file differs is drained before the write", async () => {
      const flags = ["-drain=10m", "-healthy=web", "-no-wait"];
      await gcheck("copy", ...flags, "-mode=600", at("large"), at("srv/n00-large"));
      await until(async () => /drain/.test(await gcheck("status")));
      assertEquals(Deno.statSync(at("srv/n00-large")).mode! & 0o777, 0o644);
    });
  }));
