/** `gcheck fetch` of folders and patterns, on real daemons. */
import { assertEquals, assertMatch } from "@std/assert";
import { READ_FILES } from "../../../../lib/base/called_program.ts";
import { fileStatusOf } from "../../../../lib/base/deno/host/file_status.ts";
import { readSmallFilesBy } from "../../../../lib/base/deno/storage/small_files.ts";
import { withCluster } from "../../../support/cluster.ts";
import { mustRun } from "../../../support/process.ts";
import { commandOf } from "../../../support/programs.ts";
import { inTemporaryFolder } from "../../../support/temporary_folder.ts";
import { describeTree, put, putRawName, randomBytes } from "../../../support/trees.ts";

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
    assertMatch(await fetch("log/*", "own", "-exclude", "a"), /^1 .*link belongs to the daemon/);
    assertEquals(paths("own/n01"), "b b/error.log b/old.gz empty");

    putRawName(at("log/b"), "caf\\351.txt");
    for (const path of ["log/b", "log/*/*.txt"]) {
      assertMatch(await fetch(path, "latin"), /^1 [^]*log\/b contains a name that is not UTF-8/);
    }
    assertEquals(paths("latin/n01/b"), "error.log old.gz");
    assertMatch(await fetch("log/b/*.log", "latin"), /^0 /);
    assertMatch(await fetch("log/b", "latin", "-exclude", "caf*"), /^0 /);
  }));

Deno.test("fetch brings many small files with their times, and none that is the daemon's", () =>
  withCluster({ size: 1 }, async (cluster) => {
    const at = (name: string) => cluster.path(name);
    for (let index = 0; index < 60; index++) {
      put(at(`etc/${index % 3}/${index}\n.conf`), randomBytes(index * 5_000), 0o600);
    }
    Deno.utimeSync(at("etc/1/1\n.conf"), 1_000, 1_000);
    const wanted = describeTree(at("etc/1"));
    const [name] = cluster.names;
    Deno.linkSync(at(`state/${name}/token`), at("etc/1/token"));
    Deno.symlinkSync("etc", at("current"));
    const { code, stdout } = await cluster.origin.gcheck(["fetch", at("current"), at("got")]);
    assertMatch(`${code} ${stdout}`, /^1 [^]*token belongs to the daemon/);
    assertEquals(describeTree(at(`got/${name}/current/1`)), wanted);
    assertEquals(describeTree(at(`got/${name}/current/2`)), describeTree(at("etc/2")));
    assertEquals(Deno.statSync(at(`got/${name}/current/1/1\n.conf`)).mtime, new Date(1_000_000));
  }));

Deno.test("the reader of small files leaves out what is not as it was listed", () =>
  inTemporaryFolder(async (folder) => {
    const at = (name: string) => `${Deno.realPathSync(folder)}/${name}`;
    const names = ["kept", "linked/file", "grown", "rewritten", "replaced", "pipe", "gone", "last"];
    for (const name of names) put(at(name), name);
    const files = names.map((name) => ({
      path: at(name),
      status: fileStatusOf(Deno.statSync(at(name))),
    }));
    Deno.renameSync(at("linked"), at("elsewhere"));
    Deno.symlinkSync("elsewhere", at("linked"));
    Deno.writeTextFileSync(at("grown"), "!", { append: true });
    Deno.utimeSync(at("rewritten"), 1_000, 1_000);
    await mustRun({
      program: "/bin/sh",
      args: ["-c", "cp -p replaced new && mv new replaced && rm pipe gone && mkfifo pipe"],
      directory: folder,
    });
    const { program, args, directory = "." } = commandOf("gossipcheckd", [READ_FILES]);
    const read = readSmallFilesBy(["env", "-C", Deno.realPathSync(directory), program, ...args]);
    const copies = (await read(files, undefined)).filter((copy) => copy !== undefined);
    assertEquals(copies.map((copy) => new TextDecoder().decode(copy)), ["kept", "last"]);
    assertEquals(await readSmallFilesBy(["false"])(files, undefined), []);
  }));
