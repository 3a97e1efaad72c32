/**
 * Types the quick start of the README on a laptop that reaches three bare servers by SSH, and then the
 * recipes of the manual that follow it.
 */
import { assertEquals, assertMatch, assertNotMatch, assertStringIncludes } from "@std/assert";
import { missingForContainer } from "../support/hosts/container.ts";
import { isOutput, stepsOf } from "../support/hosts/document.ts";
import { awaitMembers } from "../support/hosts/service_hosts.ts";
import { bootSshHosts, type } from "../support/hosts/ssh_hosts.ts";
import { mustRun, TestProcess } from "../support/process.ts";
import { PROJECT } from "../support/programs.ts";
import { TestCa } from "../support/samples/certificates.ts";
import { copySources, shell } from "../support/sources.ts";
import { inTemporaryFolder } from "../support/temporary_folder.ts";

const read = (page) => Deno.readTextFileSync(PROJECT + page);

/** The commands of each block that a page leaves to this test. */
function typedBlocks(page) {
  return read(page).matchAll(/quick_start_\w+\.ts types it -->\s*(```console[^`]*```)/g)
    .map(([, block]) => stepsOf(block));
}

const [[BUILD, ...INSTALLS], [LOG_IN, ...ON_SERVER]] = typedBlocks("README.md");
const [[REBUILD, UPGRADE, RESTART]] = typedBlocks("docs/guide/upgrading.md");
const [UNINSTALL] = typedBlocks("docs/guide/install.md");
const [OWN_TLS, PROXIED, NGINX] = stepsOf(read("docs/guide/web-ui.md"))
  .filter(({ type }) => type === "file").map(({ content }) => content);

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
    // Without a runtime this builds the launcher; the month runs the executable of the same task.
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
      assertNotMatch(stdout, /ecret|earlier build/);
      assertEquals(code, 0);
      for (const host of [laptop, db]) {
        // The containers also see the folder of the clone, wherever that is.
        const left = (await host.sh("ls /tmp")).split("\n").filter((name) =>
          !folder.startsWith(`/tmp/${name}/`)
        );
        assertNotMatch(left.join(), /tmp\.|gossip/);
      }
    });

    await test.step("the page is served over HTTPS, by the daemon and behind nginx", async () => {
      const save = (host, path, text) =>
        host.run({ program: "install", args: ["-Dm600", "/dev/stdin", path] }, text);
      const ca = new TestCa();
      const { certificate, key } = ca.issue({ names: ["web-1.example"] });
      await save(web, "/etc/ssl/web-1.example.crt", certificate);
      await save(web, "/etc/ssl/private/web-1.example.key", key);
      await save(laptop, "/ca.pem", ca.certificate);
      await laptop.sh("sed -i 's/ web-1$/& web-1.example/' /etc/hosts");
      const status = (path) =>
        laptop.sh(`curl -sS --cacert /ca.pem -o /dev/null -w '%{http_code}' ${path}`);
      const configure = async (text) => {
        await save(web, "/etc/gossipcheck/config.d/page.yaml", text);
        await web.sh("systemctl restart gossipcheck");
        return /^http-url: (.*)/m.exec(text)[1];
      };
      assertEquals(await status(await configure(OWN_TLS)), "200");
      const url = await configure(PROXIED);
      await web.sh("dpkg -i /repository/*.deb");
      await save(web, "/etc/nginx/conf.d/fleet.conf", NGINX);
      await web.sh("systemctl restart nginx");
      for (const [path, code] of [["", "200"], ["api/v1/members", "401"], ["metrics", "404"]]) {
        assertEquals(await status(url + path), code, path);
      }
    });

    await test.step("an upgrade replaces the build of a running daemon", async () => {
      assertEquals(REBUILD.command, BUILD.command);
      await web.sh('touch "$(dirname "$(readlink -f /usr/local/bin/gossipcheck)")/earlier"');
      const upgrade = async () => (await type(laptop, clone, UPGRADE.command)).stderr;
      assertStringIncludes(await upgrade(), "keeps its earlier build");
      assertEquals((await type(laptop, clone, RESTART.command)).code, 0);
      assertEquals(await upgrade(), "");
      await awaitMembers(web, 3);
    });

    await test.step("a server is uninstalled", async () => {
      const typed = UNINSTALL.map(({ command }) => `${command}\n`).join("");
      await laptop.run({ program: "ssh", args: ["-T", "web-2"] }, typed);
      const left = "find /etc /usr/local /var/lib -name '*gossipcheck*' -o -name gcheck";
      assertEquals(await hosts.all[2].sh(left), "");
      await awaitMembers(web, 2);
    });
  }));
