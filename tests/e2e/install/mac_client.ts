/**
 * Tests of the client that need no daemon, for macOS. The workflow `test` runs this file on a Mac, and
 * `mac_full_test.ts` on an imitation. It installs into `dist/mac/`, and builds `dist/servers/`.
 */
import { assertEquals, assertMatch, assertStringIncludes } from "@std/assert";
import { mustRun, runCommand } from "../../support/process.ts";
import { PROJECT } from "../../support/programs.ts";
import { shell } from "../../support/sources.ts";
import { inTemporaryFolder } from "../../support/temporary_folder.ts";

const BIN = `${PROJECT}dist/mac/bin`;
const DENO = Deno.env.get("DENO_COMPILE") ?? Deno.execPath();
const task = (name) =>
  mustRun(shell(PROJECT, `GOSSIPCHECK_INSTALL_DIR='${BIN}' '${DENO}' task ${name}`), {
    timeoutMs: 900_000,
  });

Deno.test("task install gives gcheck, and the daemon says that it needs Linux", async () => {
  assertStringIncludes(await task("install"), "gcheck; the daemon runs only on Linux");
  const { code, stderr } = await runCommand({ program: `${BIN}/gossipcheckd`, args: [] });
  assertStringIncludes(stderr, "the daemon runs only on Linux");
  assertEquals(code, 2);
});

Deno.test("a role with a folder is read, whatever the names of its files", () =>
  inTemporaryFolder(async (folder) => {
    const script = `mkdir site; echo 1 >site/café.html
      echo 'site: { type: directory_equals, path: /srv/site, source: site }' >role.yaml
      '${BIN}/gcheck' validate role.yaml`;
    await mustRun(shell(folder, script));
  }));

Deno.test("a mistake that is typed in a terminal is refused", async () => {
  // The flags of script(1) differ between the systems.
  const onTerminal = "import pty, sys; pty.spawn(sys.argv[1:])";
  const words = ["-server=127.0.0.1:1", "run", "true", "-nodes", "a"];
  const args = ["-c", onTerminal, "sh", "-c", '"$@"; true', "sh", `${BIN}/gcheck`, ...words];
  assertMatch(await mustRun({ program: "python3", args }), /nothing\s+was\s+sent/);
});

Deno.test("task build writes an archive for servers, without Apple's attributes", async () => {
  const [archive] = (await task("build")).match(/\S+-linux-gnu\.tar\.gz/);
  const bytes = Deno.readFileSync(PROJECT + archive);
  const unpacked = ReadableStream.from([bytes]).pipeThrough(new DecompressionStream("gzip"));
  const { value } = await unpacked.values().next();
  // An attribute would come first, in a header of its own.
  assertMatch(new TextDecoder().decode(value.subarray(0, 100)), /^install\.sh\0/);
});
