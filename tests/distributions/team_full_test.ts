/**
 * Types the recipes of `docs/guide/team.md` on the cluster of the quick start, with real systemd and sshd. Two
 * operators and CI deploy; one leaves while a member is down; a server joins afterwards, and is replaced.
 */
import { assertEquals, assertMatch, assertNotMatch } from "@std/assert";
import { exists } from "../../lib/base/deno/storage/exists.ts";
import { missingForContainer } from "../support/hosts/container.ts";
import { isOutput, stepsOf } from "../support/hosts/document.ts";
import { awaitMembers, WAIT } from "../support/hosts/service_hosts.ts";
import { bootSshHosts, type } from "../support/hosts/ssh_hosts.ts";
import { eventually } from "../support/process.ts";
import { PROJECT } from "../support/programs.ts";
import { TerminalSession } from "../support/terminal.ts";

/** The commands of each block of a page that a test types. */
function readBlocks(page) {
  return Deno.readTextFileSync(PROJECT + page).matchAll(/types it -->\s*(```console[^`]*```)/g)
    .map(([, block]) => stepsOf(block)).toArray();
}

const [ADD, CONNECT, CI_KEY, CI_JOB, REMOVE, LOST] = readBlocks("docs/guide/team.md");
const [_BUILD, KEY, ...QUICK_START] = readBlocks("README.md")
  .find(([first]) => first.command.endsWith("task build")).slice(0, -1);

const ROLE = "mark:\n  type: command\n  command: date +%s%N >/srv/ran\n";
const RECEIVER = 'notify: [{ name: ops, command: "cat >>/pages", severity: critical }]';

const missing = await missingForContainer() ??
  (exists(`${PROJECT}dist/servers`) ? undefined : "deno task build");

Deno.test(`a team changes its keys, and nothing stops${missing ? ` (needs ${missing})` : ""}`, {
  ignore: missing !== undefined,
}, async (test) => {
  await using hosts = await bootSshHosts(["laptop", "web-1", "web-2", "db-1", "web-3"], [PROJECT]);
  const [laptop, ...members] = hosts.all;
  const [web, down, , late] = members;
  const must = async (directory, line, status = 0) => {
    const { code, stdout, stderr } = await type(laptop, directory, `${KEY.command}; ${line}`);
    assertEquals(code, status, `$ ${line}\n${stdout}${stderr}`);
    return stdout + stderr;
  };
  const asBo = (line) => `export HOME=/bo; ${line}`;
  /** Types a block on a terminal in the repository, and answers each question with yes. */
  const typeBlock = async (block, { wrap = (line) => line, lastStatus = 0 } = {}) => {
    for (const step of block) {
      const args = ["-c", wrap(step.command)];
      const environment = { TERM: "xterm", LANG: "C.UTF-8" };
      await using session = new TerminalSession(
        laptop.inside({ program: "sh", args, directory: "/root/fleet", environment }),
        { columns: 200 },
      );
      let answered = 0;
      const timer = setInterval(() => {
        if (session.screen.split("[y/N]").length - 1 === answered) return;
        answered++;
        session.type("y\n");
      }, 100);
      const { code, screen } = await session.ended(3 * WAIT.timeoutMs)
        .finally(() => clearInterval(timer));
      const lines = screen.replaceAll(/SHA256:\S+/g, "SHA256:…").split("\n").slice(0, -1);
      const shown = `$ ${step.command}\n${screen}`;
      assertEquals(code, step === block.at(-1) ? lastStatus : 0, shown);
      assertEquals(isOutput(lines, step.output), true, shown);
    }
  };
  const listKeys = (host) => host.sh("cut -d ' ' -f 1 /etc/gossipcheck/trusted-keys | tail -n +2");
  const assertRuns = async (servers) => {
    for (const host of servers) {
      await host.sh("rm -f /srv/ran");
      await eventually(() => host.sh("test -e /srv/ran"), WAIT);
    }
    await eventually(async () => {
      const { notices = [] } = JSON.parse(await must("/", "gcheck status -o json"));
      // Only one member has the receiver.
      assertEquals(notices.filter(({ type }) => type !== "few_senders"), []);
    }, WAIT);
  };

  // In place of "deno task install", which would build the programs again.
  await must(PROJECT, "scripts/install-ssh.sh laptop");
  for (const { command } of QUICK_START) await must(PROJECT, command);
  await web.sh(
    `echo '${RECEIVER}' >/etc/gossipcheck/config.yaml; chmod 600 /etc/gossipcheck/config.yaml
    systemctl reload gossipcheck; touch /pages`,
  );
  await laptop.sh(`mkdir -p /bo/.ssh; ssh-keygen -q -t ed25519 -N '' -f /bo/.ssh/id_ed25519
    cp /bo/.ssh/id_ed25519.pub ~/bo.pub; printf '%s' '${ROLE}' >~/fleet/web.yaml`);

  await test.step("a colleague and CI get keys, and deploy each other's role", async () => {
    await typeBlock(ADD);
    await typeBlock(CONNECT, { wrap: asBo });
    await typeBlock(CI_KEY);
    const deploy = "gcheck deploy web.yaml -target role=web -every 5s -stage-delay 1s -yes";
    await must("/root/fleet", asBo(deploy));
    await typeBlock(CI_JOB, { wrap: (line) => `XDG_CONFIG_HOME=/nowhere ${line}` });
    await must("/", "echo hunter2 | gcheck secret set db -target role=web");
    assertEquals(await web.sh("stat -c %a /etc/gossipcheck/trusted-keys"), "644");
  });

  await test.step("she leaves while a member is down, and a server joins with the old list", async () => {
    await down.sh("systemctl stop gossipcheck");
    await typeBlock(REMOVE, { lastStatus: 3 });
    assertEquals(await listKeys(down), "bo\nci");
    await down.sh("systemctl start gossipcheck");
    await awaitMembers(web, 3);
    const join = "scripts/install-ssh.sh web-3 join web-1 -tags role=web -trusted-keys";
    const said = await must(PROJECT, `${join} ~/fleet/operators.old`);
    assertMatch(said, /warning: secret db on web-3: lacks .*"gcheck secret send/);
    assertMatch(said, /secret db sent again, version 1: on 1 of 1/);
    assertNotMatch(said, /trusted|accepted/);
    await assertRuns([web, down, late]);
    assertEquals(await Promise.all(members.map(listKeys)), Array(4).fill("ci"));
  });

  await test.step("her key runs nothing anywhere", async () => {
    for (const name of ["web-1", "web-2", "db-1", "web-3"]) {
      const line = `gcheck -server ssh://${name} -sign /bo/.ssh/id_ed25519 run touch /by-bo`;
      assertMatch(await must("/", line, 4), /is not a key in this node's trusted keys/);
    }
    for (const host of members) await host.sh("test ! -e /by-bo");
  });

  await test.step("CI releases with its limited key, and a dead server's replacement serves that", async () => {
    const asCi = (line) =>
      `gcheck -server ssh://db-1 -sign ~/ci.key -trusted-keys operators ${line}`;
    const site = (content) =>
      JSON.stringify({
        page: { type: "file_equals", path: "/srv/page", content, mode: "0644", repair: true },
      });
    await must(
      "/root/fleet",
      "gcheck schedule add backup -file web.yaml -target role=db -every 1h",
    );
    for (const content of ["one", "two"]) {
      await laptop.sh(`echo '${site(content)}' >~/fleet/site.json`);
      const flags = "-target role=web -every 5s -max-repairing 1 -stage-delay 1s -yes";
      await must("/root/fleet", asCi(`deploy site.json ${flags}`));
    }
    await late.sh(
      "systemctl kill -s KILL gossipcheck; systemctl stop gossipcheck; rm -rf /srv/page /etc/gossipcheck /var/lib/gossipcheck",
    );
    await eventually(() => must("/", "gcheck forget web-3"), WAIT);
    await must(
      PROJECT,
      "scripts/install-ssh.sh web-3 join web-1 -node-name web-4 -tags role=web -trusted-keys ~/fleet/operators",
    );
    await eventually(async () => assertEquals(await late.sh("cat /srv/page"), "two"), WAIT);
    for (
      const [line, status] of [["-nodes db-1 run touch /by-ci", 4], ["schedule remove backup", 2]]
    ) {
      assertMatch(await must("/root/fleet", asCi(line), status), /limited to "role=web"/);
    }
    await members[2].sh("test ! -e /by-ci; gcheck schedule show backup");
    await assertRuns([web, down, late]);
  });

  await test.step("root brings in a new key when all are lost", async () => {
    await typeBlock(LOST);
    await assertRuns([web, down, late]);
    for (const host of members) {
      assertMatch(await host.sh("cat /etc/gossipcheck/trusted-keys"), /^new \S+ \S+$/);
    }
  });

  assertEquals(await web.sh("cat /pages"), "");
  await web.sh("gcheck notify test; test -s /pages");
});
