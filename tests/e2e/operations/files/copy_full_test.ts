/** Folders and large files on real daemons: `copy`, `directory_equals` and a large `source`. */
import { assert, assertEquals, assertMatch, assertNotMatch } from "@std/assert";
import { withCluster } from "../../../support/cluster.ts";
import {
  describeTree,
  put,
  putRawName,
  randomBytes,
  storedBytes,
  until,
} from "../../../support/trees.ts";

Deno.test("members spread folders and large files", (t) =>
  withCluster({ size: 4 }, async (cluster) => {
    const at = (name: string) => cluster.path(name);
    const each = (name: string) => at(`{{node.name}}/${name}`);
    const gcheck = async (args: string[], node = cluster.origin) => {
      const { code, stdout, stderr } = await node.gcheck(args);
      return `${code} ${stdout}${stderr}`;
    };
    const assertCopies = (source: string, name: string) => {
      for (const node of cluster.names) {
        assertEquals(describeTree(at(`${node}/${name}`)), describeTree(at(source)), node);
      }
    };
    for (const node of cluster.names) Deno.mkdirSync(at(node));
    put(at("site/index.html"), "new");
    put(at("site/bin/start"), "#!/bin/sh\n", 0o755);
    put(at("site/media/film"), randomBytes(3_000_000));
    put(at("site/odd/it's a $name\n*é"), "");
    for (let page = 0; page < 200; page++) put(at(`site/pages/${page}`), randomBytes(5_000));
    Deno.mkdirSync(at("site/empty"));
    Deno.symlinkSync("/nowhere", at("site/link"));

    await t.step("a folder arrives whole, and no link leads a write out of it", async () => {
      put(at("outside/film"), "stays");
      put(at("n01/site/old/page"), "old");
      put(at("n01/site/index.html/inner"), "in the way");
      Deno.symlinkSync(at("outside"), at("n01/site/media"));
      Deno.symlinkSync(at("outside"), at("n01/site/old/out"));
      const before = describeTree(at("n01/site"));
      const preview = await gcheck(["-v", "copy", "-delete", "-dry-run", at("site"), each("site")]);
      assertMatch(preview, /change media\/ \(symlink to directory\)[^]*remove old\/page/);
      assertMatch(preview, / would add \d+ in \S+\/site\n/);
      assertEquals(describeTree(at("n01/site")), before);
      assertMatch(
        await gcheck(["copy", at("site"), each("site")]),
        /^1 [^]*index.html is a directory/,
      );
      assertMatch(await gcheck(["copy", "-delete", `${at("site")}/`, each("site")]), /^0 /);
      assertCopies("site", "site");
      assertEquals(Deno.readTextFileSync(at("outside/film")), "stays");
    });

    await t.step("only what differs travels, and excluded paths stay", async () => {
      const node = cluster.node(2);
      await node.kill();
      Deno.removeSync(cluster.path("state/n02/content-pieces"), { recursive: true });
      await cluster.restart(2);
      await cluster.together();
      put(at("site/pages/7"), "changed");
      const film = Deno.readFileSync(at("site/media/film"));
      put(at("n02/site/gone/uploads/photo"), "kept");
      put(at("n02/site/gone/other"), "");
      const flags = ["-nodes", "n02", "-delete", "-exclude", "uploads"];
      assertMatch(
        await gcheck(["copy", ...flags, at("site"), each("site")]),
        /^0 [^]*changed 1, removed 1/,
      );
      assert(storedBytes(cluster.path("state/n02")) < film.length / 10);
      assertEquals([...describeTree(at("n02/site/gone")).keys()], ["uploads", "uploads/photo"]);
    });

    await t.step("a pattern that would protect nothing is refused", async () => {
      const to = at("n02/site");
      const copy = (pattern: string, destination = to) =>
        gcheck(["-nodes", "n02", "copy", "-delete", "-exclude", pattern, at("site"), destination]);
      for (const folder of [to, at("site")]) {
        assertMatch(await copy(`${folder}/gone`), /^2 .*folder itself.*write \/gone,/);
      }
      assertMatch(await copy("{gone,b}"), /^2 .*-exclude: "{gone,b}" has alternatives/);
      Deno.symlinkSync(at("n02"), at("alias"));
      assertMatch(await copy(`${to}/gone`, at("alias/site")), /^1 [^]*write \/gone,/);
      for (const exclude of [`${to}/gone`, `${at("site")}/gone`, "gone,b", ["b", "!x"]]) {
        const site = { type: "directory_equals", path: to, source: "site", delete: true, exclude };
        const file = cluster.writeChecks("bad.json", { site: { ...site, repair: true } });
        assertMatch(await gcheck(["check", "-file", file]), /^2 .*exclude/);
      }
      assertMatch(await gcheck(["fetch", "-exclude", `${to}/gone`, `${to}/*`, at("got")]), /^2 /);
      assertEquals(Deno.readTextFileSync(`${to}/gone/uploads/photo`), "kept");
    });

    await t.step("a name that is not UTF-8 is never passed over", async () => {
      const copy = (...flags: string[]) =>
        gcheck(["-nodes", "n01", "copy", ...flags, at("latin"), at("n01/latin")]);
      put(at("latin/img/a"), "");
      assertMatch(await copy(), /^0 /);
      putRawName(at("n01/latin/img"), "old\\351");
      assertMatch(await copy(), /^0 /);
      assertMatch(
        await copy("-delete"),
        /^1 [^]*n01\/latin\/img contains a name that is not UTF-8/,
      );
      putRawName(at("latin/img"), "caf\\351");
      assertMatch(await copy(), /^2 .*latin\/img contains a name that is not UTF-8 \("caf/);
      const site = { type: "directory_equals", path: at("n01/latin"), source: "latin" };
      const file = cluster.writeChecks("latin.json", { site });
      assertMatch(await gcheck(["check", "-file", file]), /^2 .*not UTF-8/);
      const fleet = cluster.writeChecks("fleet.json", { schedules: { a: { file, every: "1h" } } });
      assertMatch(await gcheck(["apply", "-dry-run", fleet]), /^2 .*not UTF-8/);
      assertMatch(await copy("-delete", "-exclude", "caf*,/img/old*"), /^0 /);
    });

    await t.step("what could do harm is refused", async () => {
      assertMatch(
        await gcheck(["copy", "-delete", at("site/empty"), each("site")]),
        /^2 .*has no file/,
      );
      put(at("tiny/a"), "a");
      const preview = (to: string) => gcheck(["copy", "-dry-run", "-delete", at("tiny"), to]);
      assertMatch(await preview("/etc/"), /^2 .*system directory/);
      assertMatch(await preview(cluster.directory), /^1 [^]*contains files of the daemon/);
      assertMatch(
        await gcheck(["copy", "-max-size", "1M", at("site"), each("site")]),
        /^2 .*raise -max-size/,
      );
    });

    await t.step("a large file behaves as a small one", async () => {
      put(at("app.tgz"), randomBytes(5_000_000), 0o700);
      const copy = (...flags: string[]) => gcheck(["copy", ...flags, at("app.tgz"), each("")]);
      assertMatch(
        await copy("-validate", "echo no; false"),
        /^1 [^]*not written: validate exited with 1\nvalidate of .*\n +\| no\n/,
      );
      assertMatch(await copy(), /^0 [^]*created: mode 700/);
      assertMatch(await copy(), /^0 [^]*unchanged/);
      assertCopies("app.tgz", "app.tgz");
      assertMatch(await copy("-template"), /^2 .*maximum 4194304: copy it without -template/);
      assertMatch(await gcheck(["copy", "/dev/zero", at("x")]), /^2 .*: save it in a file, and/);
    });

    await t.step("the write of a large file is rolled back if its action fails", async () => {
      put(at("undone"), "old");
      const app = { type: "file_equals", path: at("undone"), source: "app.tgz", mode: "0644" };
      const file = cluster.writeChecks("undone.json", {
        app: { ...app, repair: true, action: "false", recheck: "0" },
      });
      assertMatch(
        await gcheck(["-nodes", "n01", "check", "-file", file]),
        /^1 [^]*was rolled back/,
      );
      assertEquals(Deno.readTextFileSync(at("undone")), "old");
    });

    await t.step("the history names each copy as it was typed", async () => {
      const history = await gcheck(["history"]);
      assertMatch(history, / copy -new=700 app.tgz /);
      assertMatch(history, / copy -delete \(folder\) \S+\/site/);
    });

    const checks = cluster.writeChecks("kept.json", {
      site: {
        type: "directory_equals",
        path: each("kept"),
        source: "site",
        delete: true,
        repair: true,
        action: `echo reloaded >> ${each("reloads")}`,
      },
      app: {
        type: "file_equals",
        path: each("app"),
        source: "app.tgz",
        mode: "0700",
        repair: true,
      },
    });

    await t.step(
      "a schedule keeps them, also on a new member when the origin is down",
      async () => {
        const add = ["schedule", "add", "kept", "-file", checks, "-every", "10s"];
        assertMatch(await gcheck(add), /^0 /);
        const isKept = (node: string) =>
          Deno.readTextFileSync(at(`${node}/reloads`)) === "reloaded\n" &&
          !!Deno.statSync(at(`${node}/app`));
        await until(() => cluster.names.every(isKept));
        await cluster.origin.kill();
        Deno.mkdirSync(at("n04"));
        await cluster.add("n04", { join: [cluster.node(1).address] });
        await until(() => isKept("n04"));
        assertCopies("site", "kept");
        assertCopies("app.tgz", "app");
      },
    );

    await t.step("local-check names what differs", async () => {
      put(at("n01/site/index.html"), "NEW");
      const file = cluster.writeChecks("local.json", {
        site: { type: "directory_equals", path: at("n01/site"), source: "site" },
      });
      const { code, stdout } = await cluster.node(1).gcheck(["local-check", "-v", "-file", file]);
      assertEquals(code, 1);
      assertMatch(stdout, /differs: index.html \(content\), pages\/7 \(content\)/);
      assertNotMatch(stdout, /[0-9a-f]{64}/);
    });
  }));
