/**
 * Deploys good changes to the company of examples/fleet with a plain `gcheck deploy`, under steady requests. None may
 * be rolled back or lose a request, whatever else happens meanwhile.
 */
import { assertEquals, assertMatch, assertNotMatch } from "@std/assert";
import { print } from "../../scripts/print.ts";
import { MAKE_DEBS } from "../support/hosts/packages.ts";
import { makeLibrary } from "../support/hosts/patching.ts";
import { eventually } from "../support/process.ts";
import { bootCompany, MISSING, WAIT } from "./company.ts";

const WEBS = ["web-1", "web-2", "web-3"];

const release = (number) => `echo '<h1>Release ${number}</h1>' >site/index.html`;
const addCheck = (role, line) => `cat >>checks/${role}.yaml <<'END'\n${line}\nEND`;

/** While /flaky exists, it fails once, and then passes for 15 seconds. */
const FLAKY =
  "[ ! -e /flaky ] || [ $(($(date +%s) - $(stat -c %Y /flaky))) -lt 15 ] || ! touch /flaky";

/** By name: the edit of the fleet's files, and a command on the load balancer that shows its effect. */
const CHANGES = {
  "a new check": [
    addCheck("base", `flaky: { type: command, command: "${FLAKY}" }`),
    "gcheck schedule show base | grep -q flaky",
  ],
  "a new file": [
    addCheck(
      "base",
      'motd: { type: file_equals, path: /etc/motd, content: "shop", mode: "0644", repair: true }',
    ),
    "grep -q shop /etc/motd",
  ],
  "a new account": [
    addCheck("base", "backups: { type: user, name: backups, repair: true }"),
    "id backups",
  ],
  "a new interval": [
    "sed -i 's/every: 1m/every: 2m/' fleet.yaml",
    "gcheck schedule show logs | grep -q 2m",
  ],
  "a new schedule": [
    `${addCheck("hosts", "hosts: { type: file_exists, path: /etc/hosts }")}
    sed -i 's,^  logs:,  hosts: { file: checks/hosts.yaml\\, every: 5m }\\n&,' fleet.yaml`,
    "gcheck status hosts",
  ],
  "a setting of HAProxy": [
    "sed -i 's/^  bind :80/&\\n  http-response set-header X-Balanced yes/' files/haproxy.cfg",
    "curl -fsSI lb-1 | grep -qi x-balanced",
  ],
  "a setting of nginx": [
    "sed -i 's,root /srv/shop;,& add_header X-Shop yes;,' checks/web.yaml",
    "curl -fsSI lb-1 | grep -qi x-shop",
  ],
};

Deno.test(`good deploys pass${MISSING ? ` (needs ${MISSING})` : ""}`, {
  ignore: MISSING !== undefined,
}, async (test) => {
  await using company = await bootCompany(WEBS);
  const { lb, webs, gcheck, onAll, listLost } = company;
  await lb.sh("sed -i 's/drain: 10s/drain: 5s/' /fleet/fleet.yaml");
  await company.open(WEBS);

  const deploy = async (edit, expected = 0) => {
    await lb.sh(`cd /fleet; ${edit}`);
    const { length } = await listLost();
    const { code, printed } = await company.deploy();
    print(printed);
    assertEquals([code, (await listLost()).slice(length)], [expected, []]);
    assertNotMatch(printed, /rolling back|failed on/);
    return printed;
  };
  const countServing = async (number) => {
    const pages = await Promise.all(webs.map((web) => web.sh("curl -s 127.0.0.1:8080 || :")));
    return pages.filter((page) => page.includes(`Release ${number}`)).length;
  };

  for (const [name, [edit, proof]] of Object.entries(CHANGES)) {
    await test.step(name, async () => {
      await deploy(edit);
      await lb.sh(proof);
    });
  }

  await test.step("a release beside a flaky check", async () => {
    await onAll("touch /flaky /began");
    await deploy(release(2)).finally(() => onAll("mv /flaky /flaked"));
    await onAll("test /flaked -nt /began");
    assertEquals(await countServing(2), 3);
  });

  await test.step("a release while a job patches the web servers", async () => {
    await Promise.all(webs.map((web) => web.sh(`${MAKE_DEBS} ${makeLibrary("web", 2)}; publish`)));
    const patchAfterCanary = async () => {
      await eventually(async () => assertEquals(await countServing(3), 1), WAIT);
      await gcheck("schedule run patch-web");
    };
    await Promise.all([deploy(release(3)), patchAfterCanary()]);
    await eventually(async () => {
      for (const web of webs) assertEquals(await web.sh("dpkg-query -W libweb"), "libweb\t2");
      for (const web of webs) await web.sh("curl -fsS 127.0.0.1:3507/healthz/web");
      assertEquals(await countServing(3), 3);
    }, WAIT);
  });

  await test.step("a release while a host is down", async () => {
    await webs[2].sh("systemctl kill -s KILL gossipcheck; systemctl stop gossipcheck nginx");
    await eventually(() => gcheck("list-members | grep -E 'web-3.*(failed|left|down)'"), WAIT);
    assertMatch(await deploy(release(4), 3), /down or silenced: web-3;/);
    assertEquals(await countServing(4), 2);
    await webs[2].sh("systemctl start nginx gossipcheck");
    await eventually(async () => assertEquals(await countServing(4), 3), WAIT);
  });
  print(`${(await company.lines("/answers")).length} requests`);
});
