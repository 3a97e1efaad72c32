/** Types the README's first example as an ordinary user, after each of the manual's three other ways to get the programs. */
import { assertEquals } from "@std/assert";
import { dirname } from "@std/path";
import { findCompilerCommand, MISSING_FOR_COMPILE } from "../support/compiler.ts";
import { testRelease } from "../support/hosts/service_hosts.ts";
import { mustRun } from "../support/process.ts";
import { copySources, shell } from "../support/sources.ts";
import { inTemporaryFolder } from "../support/temporary_folder.ts";
import { AS_USER, BASIC_JOB, COMPILE, CURL, logIn, RUN, typeSteps, WEB_UI } from "./first_hour.ts";

const LONG = { timeoutMs: 900_000 };
/** A check that needs the worker thread. */
const PATTERN = { root: { type: "file_contains", path: "/etc/passwd", regex: "^ro+t:" } };

/** Runs commands in a clone that is then removed, with the Deno that builds executables. */
async function buildInClone(home: string, commands: string): Promise<void> {
  await copySources(home);
  const deno = await mustRun(
    shell(home, `${await findCompilerCommand()} eval 'console.log(Deno.execPath())'`),
    LONG,
  );
  await Deno.writeTextFile(`${home}/build.sh`, commands);
  const script = `${await logIn(home)}
    (cd source; PATH='${dirname(deno.trim())}':$PATH ${AS_USER} sh -e ../build.sh); rm -r source`;
  await mustRun(shell(home, script), LONG);
}

async function assertExampleWorks(home: string, aliases = "", more = []): Promise<void> {
  await Deno.writeTextFile(`${home}/pattern.json`, JSON.stringify(PATTERN));
  const patterns = ["check", "local-check"].map((command) => (
    { command: `gcheck -file pattern.json ${command} >/dev/null` }
  ));
  await typeSteps(home, [{ aliases }, ...BASIC_JOB.toSpliced(-1, 0, ...patterns), ...more]);
}

testRelease(
  "the README's example and the web UI work with deno run",
  () => inTemporaryFolder((home) => assertExampleWorks(home, RUN, WEB_UI)),
);

testRelease(
  "the README's example works after deno compile",
  () =>
    inTemporaryFolder(async (home) => {
      await buildInClone(home, COMPILE);
      await assertExampleWorks(home);
    }),
  MISSING_FOR_COMPILE,
);

testRelease("the README's example works after curl", () =>
  inTemporaryFolder(async (home) => {
    await using server = Deno.serve(
      { hostname: "127.0.0.1", port: 0, onListen() {} },
      async ({ url }) =>
        new Response(
          (await Deno.open(`${home}/source/dist/release${new URL(url).pathname}`)).readable,
        ),
    );
    await buildInClone(
      home,
      CURL.replaceAll("https://your.server", `http://127.0.0.1:${server.addr.port}`),
    );
    assertEquals(await Deno.readLink(`${home}/.local/bin/gcheck`), "gossipcheck");
    await assertExampleWorks(home);
  }), MISSING_FOR_COMPILE);
