/**
 * A check and its repair use the file that the kernel finds at a path. Deno simplifies paths only without
 * `--allow-all`, so this needs the real program.
 * @module
 */
import { assertEquals, assertMatch } from "@std/assert";
import { Confinement } from "../../../lib/checks/confined_host.ts";
import { checkType } from "../../../lib/checks/registry.ts";
import { HostFiles } from "../../../lib/base/deno/host/files.ts";
import { withCluster } from "../../support/cluster.ts";
import { mustRun } from "../../support/process.ts";
import { inTemporaryFolder } from "../../support/temporary_folder.ts";

const TREE = String.raw`
  cd "$0" && mkdir -p d/e && ln -s d/e link && ln -s loop loop && ln -s cycle d/cycle
  echo inner | tee d/both d/inner d/unwanted "$(printf '\377')"
  echo outer | tee both outer unwanted edited revoked
  ln -s "$(printf '\377')" odd
  printf '\377\000\001\ncafe=1\n' >binary
`;

const makeTree = (folder: string) => mustRun({ program: "/bin/sh", args: ["-c", TREE, folder] });

Deno.test("checks and repairs resolve .. as the kernel does, and ignore a slash after a file", () =>
  withCluster({ size: 1 }, async (cluster) => {
    const folder = cluster.directory;
    await makeTree(folder);
    const write = { content: "new", mode: "0644", repair: true };
    const cases = [
      ["file_contains", "link/../both", { check: "inner", absent: true }, /^fail/],
      ["file_contains", "link/../../link/..//both", { check: "inner" }, /^pass/],
      ["file_contains", "both/", { check: "outer" }, /^pass/],
      ["file_contains", "odd", { check: "inner" }, /^pass/],
      ["file_contains", "loop/../x", { check: "a" }, /loop\/\.\.\/x cannot.* symbolic links$/],
      ["file_exists", "odd", { content: ["inner"] }, /^pass/],
      ["file_exists", "link/../e/", {}, /^pass/],
      ["file_exists", "link/", { linked_to: "d/e" }, /^pass/],
      ["file_exists", "both/", {}, /^pass .* the slash after it is ignored/],
      ["file_exists", "both/.", {}, /^pass/],
      ["file_exists", "both/../both", {}, /^fail/],
      ["file_exists", "link/../outer", { absent: true, repair: true }, /^pass/],
      ["file_exists", "link/../unwanted", { absent: true, repair: true }, /^repaired/],
      ["file_exists", "new/", { filetype: "directory", repair: true }, /^repaired/],
      ["file_equals", "written/", write, /^repaired/],
      ["file_lines", "edited/", { lines: ["second"], repair: true }, /^repaired/],
      ["file_exists", "revoked/", { absent: true, repair: true }, /^repaired/],
      ["file_exists", "made/", { create: true, repair: true }, /^repaired/],
      ["file_equals", "missing/../d/both", write, /no directory before/],
    ] as const;
    const checks = cases.map(([type, path, fields], index) => [
      `c${index}`,
      { type, path: `${folder}/${path}`, ...fields },
    ]);
    const file = `${folder}/checks.json`;
    Deno.writeTextFileSync(file, JSON.stringify(Object.fromEntries(checks)));
    const { stdout, stderr } = await cluster.origin.gcheck([
      `-file=${file}`,
      "-output=jsonl",
      "check",
    ]);
    const records = stdout.trim().split("\n").map((line) => JSON.parse(line));
    for (const [index, [, , , expected]] of cases.entries()) {
      const { status, reason, action } = records.find(({ check }) => check === `c${index}`);
      assertMatch(`${status} ${action?.reason ?? reason}`, expected);
    }
    const read = (name: string) => Deno.readTextFile(`${folder}/${name}`).catch(() => "");
    const texts = await Promise.all(["both", "d/both", "unwanted", "d/unwanted"].map(read));
    assertEquals(texts, ["outer\n", "inner\n", "outer\n", ""]);
    const slashed = await Promise.all(["written", "edited", "revoked"].map(read));
    assertEquals(slashed, ["new", "outer\nsecond\n", ""]);
    assertMatch(stderr, /names a file, so the slash at its end is ignored; write ".*\/written"/);
    assertMatch(stderr, /revoked is not a directory, so the slash after it is ignored/);
  }));

Deno.test("a confined check finds no directory at the path of a file", () =>
  inTemporaryFolder(async (folder) => {
    await makeTree(folder);
    const files = new HostFiles();
    const whole = { fileStatus: (path, call = {}) => files.status(path, call) };
    const host = new Confinement(whole, () => []).hostFor(["/"]);
    const findType = async (path: string) => (await host.fileStatus(`${folder}/${path}`))?.type;
    const types = await Promise.all(["both/", "both/../d", "link/", "link/../inner"].map(findType));
    assertEquals(types, [undefined, undefined, "directory", "file"]);
  }));

Deno.test("a path with dots, a slash or odd bytes is read as the kernel reads it", () =>
  inTemporaryFolder(async (folder) => {
    await makeTree(folder);
    const files = new HostFiles();
    const host = {
      fileStatus: (path, call) => files.status(path, call),
      openFile: (path, call) => files.open(path, call),
      pace: (work) => work(),
      compute: (computation, input) => computation.prepare(input)(),
    };
    const context = { host, signal: new AbortController().signal };
    const cases = [
      ["file_exists", "link/../inner", { absent: true }, "fail"],
      ["file_exists", "link/../inner", {}, "pass"],
      ["file_exists", "link/../both", {}, "pass"],
      ["file_exists", "link/../both", { absent: true }, "fail"],
      ["file_exists", "link/../both", { absent: true, repair: true }, "fail"],
      ["file_exists", "d/../both", { absent: true, repair: true }, "fail"],
      ["file_exists", "both/", {}, "pass"],
      ["file_exists", "both/", { absent: true }, "fail"],
      ["file_exists", "both/", { mode: "0111" }, "fail"],
      ["file_exists", "new/", { create: true, repair: true }, "fail"],
      ["file_exists", "link/", {}, "pass"],
      ["file_contains", "both/", { check: "outer" }, "pass"],
      ["file_contains", "new/", { check: "outer" }, "fail"],
      ["file_equals", "new/", { content: "a", mode: "0644", repair: true }, "fail"],
      ["file_exists", "new/", { filetype: "directory", repair: true }, "fail"],
      ["file_exists", "binary", { content: ["cafe"] }, "pass"],
      ["file_contains", "binary", { regex: "caf", absent: true }, "fail"],
      ["file_contains", "binary", { regex: "tea" }, "fail"],
      ["file_exists", "link/../cycle/a", { absent: true }, "error"],
      ["file_contains", "odd", { check: "tea" }, "fail"],
    ] as const;
    for (const [type, path, fields, expected] of cases) {
      const found = await checkType(type)!.probe({ path: `${folder}/${path}`, ...fields }, context)
        .catch(() => ({ status: "error" }));
      assertEquals(found.status, expected, path);
    }
  }));
