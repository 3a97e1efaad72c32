/** The compiled executable, which the variable `GCHECK` names. */
import { assertEquals } from "@std/assert";
import { join } from "@std/path";
import { TestCluster } from "../support/cluster.ts";
import { httpUrlOf } from "../support/http_client.ts";
import { mustRun, runCommand } from "../support/process.ts";
import { inTemporaryFolder } from "../support/temporary_folder.ts";
import { describeTree, put } from "../support/trees.ts";

const executable = Deno.env.get("GCHECK") ?? "";
/** What the programs look for beside their modules; the executable does not hold all of them. */
const FILES = [
  "attachment.json",
  "main.js.gz",
  "main.cache.gz",
  "cli.js.gz",
  "cli.cache.gz",
];

Deno.test({
  name: "the executable is the program that a link to it names, and reads no code from elsewhere",
  ignore: executable === "",
  fn: () =>
    inTemporaryFolder(async (folder) => {
      const file = join(folder, "file");
      await Deno.copyFile(executable, file);
      for (const name of ["gossipcheckd", "gcheck", "other"]) {
        // Deno's runtime can read compiled code from a file of this name, and the files of the
        // executable seem to be in a folder of this name: any user of the machine could write both in
        // /tmp. The program would hang here.
        const virtual = [name, "file"].map((each) => join(folder, `deno-compile-${each}`));
        for (const path of virtual) await Deno.mkdir(path);
        const caches = [
          ...virtual.map((path) => `${path}.cache`),
          ...virtual.flatMap((path) => FILES.map((file) => join(path, file))),
        ];
        await mustRun({ program: "mkfifo", args: caches });
        for (const make of [Deno.symlink, Deno.link]) {
          const path = join(folder, name);
          await make(file, path);
          const line = { program: path, args: ["-version"], environment: { TMPDIR: folder } };
          const { stdout } = await runCommand(line);
          assertEquals(stdout.split(" ")[0], name === "other" ? "gcheck" : name, path);
          await Deno.remove(path);
        }
        for (const path of [...caches, ...virtual]) await Deno.remove(path);
      }
    }),
});

Deno.test({
  name: "the executable runs from /dev/shm, where Deno lets it open no file",
  ignore: executable === "" || Deno.uid() !== 0,
  fn: async () => {
    const script =
      'mount -t tmpfs none /dev/shm && cp "$0" /dev/shm/gcheck && /dev/shm/gcheck version';
    const args = ["--mount", "/bin/sh", "-c", script, executable];
    assertEquals((await mustRun({ program: "unshare", args })).split(" ")[0], "gcheck");
  },
});

Deno.test({
  name: "both programs, their libraries, workers and page work with a TMPDIR that Deno refuses",
  ignore: executable === "",
  fn: async () => {
    const TMPDIR = Deno.makeTempDirSync({ dir: "/dev/shm" });
    using _ = { [Symbol.dispose]: () => Deno.removeSync(TMPDIR, { recursive: true }) };
    const wrap = (line) => ({ ...line, environment: { ...line.environment, TMPDIR } });
    await using cluster = new TestCluster({ flags: ["-http=127.0.0.1:0"] });
    // The socket of -http does not fit into this state directory.
    await cluster.add("n01", { wrap, stateDirectory: cluster.path("s".repeat(100)) });
    const [node, at] = [cluster.node(0), (name: string) => cluster.path(name)];
    put(at("site/index.html"), "home");
    put(at("motd.tmpl"), "{{node.name}}");
    const checks = {
      site: { type: "directory_equals", path: at("kept"), source: "site", repair: true },
      motd: {
        type: "file_equals",
        path: at("motd"),
        template: "motd.tmpl",
        mode: "0644",
        repair: true,
      },
    };
    put(at("role.yaml"), JSON.stringify(checks));
    const args = [`-server=${node.clientAddress}`, `-file=${at("role.yaml")}`, "check"];
    await mustRun(wrap({ program: executable, args }));
    assertEquals(describeTree(at("kept")), describeTree(at("site")));
    assertEquals(Deno.readTextFileSync(at("motd")), "n01");
    const page = await fetch(httpUrlOf(node));
    assertEquals([page.status, (await page.text()).includes("<html")], [200, true]);
  },
});
