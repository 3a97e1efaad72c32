/** Types the quick start of the README on a laptop that reaches three bare servers by SSH. */
import { assertEquals, assertMatch, assertNotMatch, assertStringIncludes } from "@std/assert";
import { missingForContainer } from "../support/hosts/container.ts";
import { isOutput, stepsOf } from "../support/hosts/document.ts";
import { awaitMembers } from "../support/hosts/service_hosts.ts";
import { bootSshHosts, type } from "../support/hosts/ssh_hosts.ts";
import { mustRun, TestProcess } from "../support/process.ts";
import { PROJECT } from "../support/programs.ts";
import { copySources, shell } from "../support/sources.ts";
import { inTemporaryFolder } from "../support/temporary_folder.ts";

const [[BUILD, ...INSTALLS], [LOG_IN, ...ON_SERVER]] = Deno.readTextFileSync(`${PROJECT}README.md`)
  .matchAll(/quick_start_test\.ts types it -->\s*(```console[^`]*```)/g)
  .map(([, block]) => stepsOf(block));

/** Runs its arguments after the first on a terminal, and types the first at a password prompt. */
const AT_TERMINAL = `
import os, pty, sys
def read(terminal):
    text = os.read(terminal, 4096)
    if b"password for sudo" in text: os.write(terminal, sys.argv[1].encode() + b"\\n")
    return text
sys.exit(os.waitstatus_to_exitcode(pty.spawn(sys.argv[2:], read)))`;

const missing = await missingForContainer();

Deno.test(`the quick start ends with the page${missing ? ` (needs ${missing})` : ""}`, {
  ignore: missing !== undefined,
}, (test) =>
  inTemporaryFolder(async (folder) => {
    await copySources(folder);
    const clone = `${folder}/source`;
    // The runtime that the tests are given is that of another Deno, so this builds the launcher.
    await mustRun(shell(clone, `DENORT_BIN=/nonexistent ${BUILD.command}`), {
      timeoutMs: 400_000,
    });
    await using hosts = await bootSshHosts(["laptop", "web-1", "web-2", "db-1"], [folder]);
    const [laptop, web, , db] = hosts.all;
    const install = (words) => type(laptop, clone, `scripts/install-ssh.sh ${words}`);

    await test.step("a mistake gets one line, and installs nothing", async () => {
      for (
        const [words, status, text] of [
          ["db-1 join -tags role=db", 2, "usage:"],
          ["nobody@db-1 init", 1, "cannot log in to nobody@db-1"],
          ["root@db-1 join web-1", 1, "web-1 gives no join token"],
        ]
      ) {
        const { code, stderr } = await install(words);
        assertStringIncludes(stderr, text);
        assertEquals([code, await db.sh("ls -A /usr/local/bin")], [status, ""]);
      }
    });

    for (const { command, output } of INSTALLS) {
      const { code, stdout, stderr } = await type(laptop, clone, command);
      assertEquals(code, 0, stdout + stderr);
      if (output.length > 0) {
        assertEquals(isOutput(stdout.trim().split("\n"), output), true, stdout);
      }
    }
    await awaitMembers(web, 3);

    await test.step("the link logs in to the page, through the tunnel", async () => {
      const typed = ON_SERVER.map(({ command }) => `${command}\n`).join("");
      const args = ["-c", `{ printf %s "$0"; cat; } | ${LOG_IN.command}`, typed];
      await using session = new TestProcess(laptop.inside({ program: "sh", args }));
      const link = await session.stdout.wait((line) => line.includes("#login="), {
        what: "the link",
      });
      assertEquals(isOutput([link], ON_SERVER.at(-1).output), true, link);
      const [url, code] = link.split("#login=");
      const get = (path, flags = "") =>
        laptop.sh(`curl -fsS -b /jar -c /jar ${flags} ${url}${path}`);
      assertStringIncludes(await get(""), "page.js");
      await get("api/v1/session", `--json '${JSON.stringify({ code })}'`);
      assertMatch(await get("api/v1/members"), /db-1[^]*web-1[^]*web-2/);
      await session.endInput();
      await session.status;
    });

    await test.step("a line can be repeated, also with a password for sudo", async () => {
      const password = "it's $ecret";
      await db.run({ program: "chpasswd", args: [] }, `admin:${password}\n`);
      await db.sh("echo 'admin ALL=(ALL) ALL' >/etc/sudoers.d/admin");
      const { command } = INSTALLS.at(-1);
      const unasked = await type(laptop, clone, `setsid -w ${command}`);
      assertStringIncludes(unasked.stderr, "sudo on db-1 needs a password");
      const args = ["-c", AT_TERMINAL, password, "sh", "-c", command];
      const { code, stdout } = await laptop.run({ program: "python3", args, directory: clone });
      assertStringIncludes(stdout, "nothing was changed");
      assertNotMatch(stdout, /ecret/);
      assertEquals(code, 0);
      for (const host of [laptop, db]) assertNotMatch(await host.sh("ls /tmp"), /tmp\.|gossip/);
    });
  }));
