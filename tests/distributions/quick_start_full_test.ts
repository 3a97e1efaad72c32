/**
 * Types the README's quick start on a laptop that reaches three bare servers by SSH, and then the recipes of
 * the manual that follow it. `readme_full_test.ts` types the rest of the README.
 */
import {
  assertEquals,
  assertMatch,
  assertNotEquals,
  assertNotMatch,
  assertStringIncludes,
} from "@std/assert";
import { missingForContainer } from "../support/hosts/container.ts";
import { isOutput, stepsOf } from "../support/hosts/document.ts";
import { awaitMembers, WAIT } from "../support/hosts/service_hosts.ts";
import { bootSshHosts, type } from "../support/hosts/ssh_hosts.ts";
import { eventually, mustRun } from "../support/process.ts";
import { PROJECT } from "../support/programs.ts";
import { TestCa } from "../support/samples/certificates.ts";
import { copySources, shell } from "../support/sources.ts";
import { inTemporaryFolder } from "../support/temporary_folder.ts";
import { CONTROL_C, TerminalSession } from "../support/terminal.ts";

const read = (page) => Deno.readTextFileSync(PROJECT + page);

/** The commands of each block that a page leaves to this test. */
function typedBlocks(page) {
  return read(page).matchAll(/quick_start_\w+\.ts types it -->\s*(```console[^`]*```)/g)
    .map(([, block]) => stepsOf(block));
}

const [[BUILD, KEY, ...STEPS]] = typedBlocks("README.md");
const INSTALLS = STEPS.slice(0, -2);
const [CONNECT, UI] = STEPS.slice(-2);
/** What the laptop's shell remembers. */
const VARIABLES = `${KEY.command}; `;
/** A role that installs a package, which the README's servers have already. */
const ROLE = `
nginx: { type: package, name: nginx, repair: true }
conf:
  type: file_equals
  path: /etc/nginx/conf.d/shop.conf
  content: "server { listen 8080; return 200 hello; }\\n"
  mode: "0644"
  repair: true
  depends_on: nginx
runs: { type: service, name: nginx, running: true, repair: true, reload_after: conf }
answers: { type: port, port: 8080, depends_on: runs }`;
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

/** Makes the packages of /repository available to apt. */
const ADD_REPOSITORY = `cd /repository
for file in *.deb; do
  dpkg-deb -f "$file"
  printf 'Filename: ./%s\\nSize: %s\\nSHA256: %s\\n\\n' "$file" "$(stat -c %s "$file")" \\
    "$(sha256sum <"$file" | cut -d ' ' -f 1)"
done >Packages
echo 'deb [trusted=yes] file:/repository ./' >/etc/apt/sources.list`;

const missing = await missingForContainer();

Deno.test(`the quick start ends with a deployed role${missing ? ` (needs ${missing})` : ""}`, {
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
    const [laptop, web, other, db] = hosts.all;
    const onLaptop = (line) => type(laptop, clone, VARIABLES + line);
    const install = (words) => onLaptop(`scripts/install-ssh.sh ${words}`);
    const openTerminal = (line) =>
      new TerminalSession(laptop.inside({
        program: "sh",
        args: ["-c", VARIABLES + line],
        directory: "/root",
        environment: { TERM: "xterm", LANG: "C.UTF-8" },
      }));
    // In place of "deno task install", which would build the programs again.
    assertEquals((await install("laptop")).code, 0);

    await test.step("a mistake gets one line, and installs nothing", async () => {
      await laptop.sh("ssh-keygen -q -t ecdsa -N '' -f /ecdsa; head -c 60 ~/.ssh/*.pub >/cut.pub");
      await laptop.sh("sed 's/^/restrict /' ~/.ssh/id_ed25519.pub >/option.pub");
      for (
        const [words, status, text] of [
          ["db-1 init -trusted-keys ~/.ssh/id_ed25519", 1, "is a private key: give its .pub file"],
          ["db-1 init -trusted-keys /ecdsa.pub", 1, "ssh-keygen -t ed25519"],
          ["db-1 init --trusted-keys=/cut.pub", 1, "ssh-keygen -t ed25519"],
          ["db-1 init -trusted-keys /option.pub", 1, "has an ssh option"],
          ["db-1 init -trusted-keys /dev/null", 1, "ssh-keygen -t ed25519"],
          ["db-1 init -trusted-keys /none.pub", 1, "cannot be read"],
          ["db-1 init -trusted-keys $UNSET -allow-member-lists", 1, "expected a file"],
          ["db-1 init -trusted-keys=$UNSET", 1, "expected a file"],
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
      const { code, stdout, stderr } = await onLaptop(command);
      assertEquals([code, stderr.match(/.*warning.*/)], [0, null], stdout + stderr);
      if (output.length > 0) {
        assertEquals(isOutput(stdout.trim().split("\n"), output), true, stdout);
      }
    }
    await awaitMembers(web, 3);
    const connected = await onLaptop(CONNECT.command);
    assertEquals([connected.code, connected.stderr], [0, ""]);
    assertEquals(isOutput(connected.stdout.trim().split("\n"), CONNECT.output), true);
    assertStringIncludes(connected.stdout, "ssh://web-1, ssh://db-1, ssh://web-2");

    await test.step("the link logs in to the page", async () => {
      await using session = openTerminal(`exec ${UI.command}`);
      await session.waitFor(/#login=\S+\n/);
      const [link] = session.screen.split("\n");
      assertEquals(isOutput([link], UI.output), true, link);
      const [url, code] = link.split("#login=");
      const get = (path, flags = "") =>
        laptop.sh(`curl -fsS -b /jar -c /jar ${flags} ${url}${path}`);
      assertStringIncludes(await get(""), "page.js");
      await get("api/v1/session", `--json '${JSON.stringify({ code })}'`);
      assertMatch(await get("api/v1/members"), /db-1[^]*web-1[^]*web-2/);
      await session.type(CONTROL_C);
      // Only the shared connection stays.
      await eventually(() => laptop.sh("! pgrep -f '__ssh-rela[y]'"));
    });

    await test.step("the role is deployed, and the bad change is rolled back", async () => {
      for (const host of [web, other]) await host.sh(ADD_REPOSITORY);
      for (const [port, last] of [[8080, /Deploy complete/], [808, /refused[^]*Deploy failed/]]) {
        await laptop.run({ program: "tee", args: ["/root/web.yaml"] }, ROLE.replace(8080, port));
        await using session = openTerminal("gcheck deploy web.yaml -target role=web -yes");
        assertMatch((await session.ended(4 * WAIT.timeoutMs)).screen, last);
      }
      for (const host of [web, other]) await host.sh("curl -fsS 127.0.0.1:8080");
      const { code, stdout, stderr } = await onLaptop("gcheck status && gcheck history -since 12h");
      assertEquals(code, 0, stdout + stderr);
    });

    await test.step("root on one member cannot run a command on another", async () => {
      // Its own daemon no longer asks for signatures.
      const file = "/etc/gossipcheck/config.d/cluster.yaml";
      await db.sh(`sed -i.signed /^trusted-keys/d ${file}; systemctl restart gossipcheck`);
      await awaitMembers(db, 3);
      const { stdout } = await type(db, "/", "gcheck run touch /taken");
      assertMatch(stdout, /not signed/);
      const isTaken = (host) => host.sh("test -e /taken && echo yes || echo no");
      assertEquals(await Promise.all([web, other, db].map(isTaken)), ["no", "no", "yes"]);
      await db.sh(`mv ${file}.signed ${file}; systemctl restart gossipcheck`);
    });

    await test.step("a login needs sudo without a password, the group, or a token", async () => {
      await db.sh("echo 'admin ALL=(ALL) ALL' >/etc/sudoers.d/admin");
      const list = (flags = "") => onLaptop(`gcheck -server ssh://db-1 ${flags} list-members`);
      const { code, stderr } = await list();
      assertMatch(stderr, /^gcheck: sudo on db-1 does not run gcheck without a password.*\n$/);
      assertEquals(code, 4);
      await onLaptop("gcheck token create eye -role view -out /eye.token");
      await eventually(async () =>
        assertMatch((await list("-token-file /eye.token")).stdout, /alive/)
      );
      await db.sh(`groupadd ops; usermod -aG ops admin
        echo 'token-group: ops' >/etc/gossipcheck/config.yaml; systemctl restart gossipcheck`);
      assertMatch((await list()).stdout, /alive/);
    });

    await test.step("a line can be repeated, also with a password for sudo", async () => {
      const password = "it's $ecret";
      await db.run({ program: "chpasswd", args: [] }, `admin:${password}\n`);
      const { command } = INSTALLS.at(-1);
      const unasked = await onLaptop(`setsid -w ${command}`);
      assertStringIncludes(unasked.stderr, "sudo on db-1 needs a password");
      const args = ["-c", AT_TERMINAL, password, "sh", "-c", VARIABLES + command];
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

    await test.step("a server joins without the key only if a flag says so", async () => {
      const refused = await install("web-2 join web-1");
      assertMatch(refused.stderr, /requires signatures.*-trusted-keys FILE, or -no-signatures/);
      assertNotEquals(refused.code, 0);
      await other.sh("! systemctl -q is-active gossipcheck");
      const { code, stderr } = await install("web-2 join web-1 -no-signatures");
      assertEquals(code, 0, stderr);
      await awaitMembers(web, 3);
    });
  }));
