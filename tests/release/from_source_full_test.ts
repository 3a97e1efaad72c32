/** The ways to install from the sources: each runs a daemon and a batch outside the checkout. */
import { assertEquals, assertStringIncludes } from "@std/assert";
import { dirname, join } from "@std/path";
import { findCompilerCommand, MISSING_FOR_COMPILE } from "../support/compiler.ts";
import { freePort } from "../support/free_port.ts";
import { bootHosts, testRelease } from "../support/hosts/service_hosts.ts";
import { mustRun, runCommand, TestProcess } from "../support/process.ts";
import { PROJECT } from "../support/programs.ts";
import { copySources, shell } from "../support/sources.ts";
import { inTemporaryFolder } from "../support/temporary_folder.ts";

const OLDEST_DENO = "npx -y deno@2.6.8";
const LONG = { timeoutMs: 400_000 };
const CHECKS = JSON.stringify({ daemon: { type: "process_running", check: "gossipcheckd" } });

/** Runs a batch with relative paths, and loads the page; `prefix` precedes the names of both programs. */
async function assertRunsBatch(directory: string, prefix: string): Promise<void> {
  const [bind, server, http] = Array.from({ length: 3 }, () => `127.0.0.1:${freePort()}`);
  await Deno.writeTextFile(join(directory, "checks.json"), CHECKS);
  const flags = `-config none -bind ${bind} -cli-bind ${server} -http ${http} -state-dir state`;
  // Its own process ids: the check sees no other daemon, and none of its processes outlives it.
  const line = shell(directory, `${prefix}gossipcheckd ${flags}`);
  const alone = ["--pid", "--mount-proc", "--fork", "--kill-child", line.program, ...line.args];
  await using daemon = new TestProcess({ ...line, program: "unshare", args: alone });
  await daemon.stderr.wait((text) => text.includes("gossipcheckd is up"), { what: "its start" });
  const check = shell(directory, `${prefix}gcheck -server ${server} -file checks.json check`);
  assertStringIncludes(await mustRun(check), "PASS  1 node answered: 1 passed");
  await Deno.stat(join(directory, "state"));
  const script = await fetch(`http://${http}/assets/page.js`);
  assertEquals([script.status, (await script.text()).length > 10_000], [200, true]);
}

testRelease("deno task install compiles and installs", () =>
  inTemporaryFolder(async (folder) => {
    await copySources(folder);
    const deno = await findCompilerCommand();
    const install = `cd source/docs; GOSSIPCHECK_INSTALL_DIR=../../bin ${deno} task install`;
    await mustRun(shell(folder, `(${install}); rm -r source; test ! -L bin/gossipcheck`), LONG);
    await assertRunsBatch(folder, "bin/");
  }), MISSING_FOR_COMPILE);

testRelease(
  "without a runtime, install.sh installs a launcher from a git URL",
  () =>
    inTemporaryFolder(async (folder) => {
      await copySources(folder);
      await mustRun(shell(
        folder,
        `cd source; git init -q -b release; git add .
      git -c user.name=tests -c user.email=tests@localhost commit -qm release`,
      ));
      const install = (ref: string) =>
        runCommand(
          shell(
            folder,
            `umask 077; cat source/scripts/install.sh |
        DENORT_BIN=/nonexistent GOSSIPCHECK_GIT_URL=file://$PWD/source GOSSIPCHECK_GIT_REF=${ref} \\
        GOSSIPCHECK_INSTALL_DIR='my tools/bin' sh`,
          ),
          LONG,
        );
      assertStringIncludes((await install("other")).stderr, "cannot clone other of the repository");
      const { code, stderr } = await install("release");
      assertEquals(code, 0, stderr);
      assertStringIncludes(stderr, "using the bundle with a launcher");
      await mustRun(shell(folder, "rm -r source; chmod 755 ."));
      await assertRunsBatch(folder, "'my tools/bin/'");

      await using hosts = await bootHosts(["web-1"], [folder]);
      const [host] = hosts.all;
      const installAgain = () =>
        host.sh(`GOSSIPCHECK_BUILD=$(dirname "$(readlink '${folder}/my tools/bin/gossipcheck')") \\
        sh ${PROJECT}scripts/install.sh >/dev/null
        ls /usr/local/lib/gossipcheck | wc -l`);
      await installAgain();
      await host.sh("gcheck init");
      assertEquals(await installAgain(), "2", "the bundle of the running daemon is kept");
      assertStringIncludes(await host.sh("gcheck run hostname"), "PASS  1 node answered");
      await host.sh("systemctl stop gossipcheck");
      assertEquals(await installAgain(), "1");
      const asNobody =
        "runuser -u nobody -- env -i /usr/local/bin/gossipcheck daemon -version 2>&1";
      assertEquals((await host.sh(asNobody)).split(" ")[0], "gossipcheckd");
    }),
);

for (const deno of ["deno", OLDEST_DENO]) {
  testRelease(
    `${deno} install -g installs both programs as the manual says`,
    () =>
      inTemporaryFolder(async (folder) => {
        const commands = Deno.readTextFileSync(`${PROJECT}docs/reference/install.md`)
          .match(/^deno install -g .*/gm) ?? [];
        assertEquals(commands.length, 2);
        const path = await mustRun(
          shell(folder, `${deno} eval 'console.log(Deno.execPath())'`),
          LONG,
        );
        const onPath = `PATH='${dirname(path.trim())}':$PATH`;
        const install = `${onPath}; export DENO_INSTALL_ROOT='${folder}'; ${commands.join("; ")}`;
        await mustRun(shell(PROJECT, install), LONG);
        await assertRunsBatch(folder, `${onPath} bin/`);
      }),
  );
}

testRelease(
  "the tasks take paths from the folder where they are typed",
  () =>
    inTemporaryFolder((folder) =>
      assertRunsBatch(folder, `deno task -q -c '${PROJECT}deno.json' `)
    ),
);
