/**
 * Applies bad changes to the company of examples/fleet with a plain `gcheck apply`, under steady requests.
 * Each must end in the old state, with one page that has its cause, and without a lost request.
 *
 * `SEED` chooses their order, and the step at which each kills the daemon.
 */
import { assert, assertEquals, assertGreater, assertMatch, assertNotMatch } from "@std/assert";
import { setTimeout as delay } from "node:timers/promises";
import { print } from "../../scripts/print.ts";
import { SeededRandom } from "../sim/simulator/time.ts";
import { eventually } from "../support/process.ts";
import { bootCompany, MISSING, WAIT } from "./company.ts";

const NEW_KEY =
  "openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=shop";
/** The role has a throwaway key as a plain file, which needs this flag whenever it changes. */
const WITH_KEY = "-force";
/**
 * Each edits the fleet's folder. A refused one never reaches the service. nginx has a secret file, so its
 * `words` are for `admin` alone, and in no page.
 */
const CHANGES = [
  {
    name: "a typo",
    edit: "sed -i 's/root .srv/rot \\/srv/' checks/web.yaml",
    cause: /validate failed with exit 1/,
    words: /unknown directive "rot"/,
    isRefused: true,
  },
  {
    name: "a wrong port",
    edit: "sed -i 's/listen {{vars.port}}/listen 8081/' checks/web.yaml",
    cause: /"page_answers" failed.*refused/,
  },
  {
    name: "a key of another certificate",
    edit: `${NEW_KEY} -keyout files/judge.key -out /dev/null 2>/dev/null`,
    cause: /validate failed with exit 1/,
    words: /key values mismatch/,
    flag: WITH_KEY,
    isRefused: true,
  },
  {
    name: "a broken unit",
    edit: "printf 'ExecStart=\\nExecStart=/usr/sbin/ngnix\\n' >>files/unit.conf",
    cause: /the restart failed with exit 1/,
    words: /ngnix/,
  },
  {
    name: "a site without its index",
    edit: "mv site/index.html site/indx.html",
    cause: /"page_answers" failed.*403/,
  },
  {
    name: "a firewall that closes port 3505",
    edit: "sed -i 's/dport 23/dport 3505/' files/nftables.conf",
    cause: /no other member could open a connection/,
  },
];
/** The steps of a change. A refused one has only the first two. */
const STEPS = ["place", "validate", "restart", "verify", "rollback"];

/**
 * Kills the daemon once, at the step that /kill-at names, while a change is open. A service's program
 * runs in the restart, and again in the rollback.
 */
const HOOK = `#!/bin/sh
find /var/lib/gossipcheck -name '.gcheck-staged.kept.*' | grep -q . || exit 0
case $1/$(cat /kill-at 2>/dev/null) in
  restart/rollback) echo restart >/kill-at ;;
  "$1/$1") rm /kill-at; touch /killed; kill -s KILL "$(systemctl show --value -p MainPID gossipcheck)" ;;
esac`;
const HOOKS = "[Service]\\nExecStartPre=/hook restart\\nExecReload=/hook restart\\n";

/** The role of the example gets a certificate, a unit, a firewall, and the hook in each step. */
const MORE = `
  ${NEW_KEY} -keyout files/judge.key -out files/judge.crt 2>/dev/null
  printf '${HOOKS}' >files/unit.conf
  printf 'flush ruleset\\ntable inet filter { chain input { type filter hook input priority 0; tcp dport 23 drop; }; }\\n' >files/nftables.conf
  sed -i 's/^  reload_after: \\[/  restart_after: unit\\n&"judge *", /; s,validate: ,&/hook validate \\&\\& ,' checks/web.yaml
  kept() { printf '%s: { type: file_equals, path: %s, source: ../files/%s, mode: "0600", repair: true, depends_on: [nginx, units]%s }\\n' "$@"; }
  {
    echo 'units: { type: file_exists, path: /etc/systemd/system/nginx.service.d, filetype: directory, repair: true }'
    kept 'judge key' /etc/nginx/judge.key judge.key ''
    kept 'judge certificate' /etc/nginx/judge.crt judge.crt ''
    kept 'judge tls' /etc/nginx/conf.d/judge.conf judge.conf ''
    kept 'judge round' /etc/nginx/round round ', action: /hook place'
    kept unit /etc/systemd/system/nginx.service.d/judge.conf unit.conf ''
    kept rules /etc/nftables.conf nftables.conf ''
    echo 'firewall: { type: service, name: nftables, repair: true, reload_after: [rules, judge round] }'
    echo 'hook: { type: command, command: /hook verify, depends_on: runs }'
  } >>checks/web.yaml
  echo 'server { listen 8444 ssl; ssl_certificate judge.crt; ssl_certificate_key judge.key; }' >files/judge.conf
  echo 0 >files/round
  # Two kills within a minute would be a crash loop.
  sed -i 's/name: gossipcheck,/& allow_restarts: true,/' checks/base.yaml
  sed -i '/^  web:/,/^  lb:/s/drain: 10s/drain: 5s/' fleet.yaml`;
/** All that the role keeps, and what the services have made of it. */
const STATE =
  `find /etc/nginx /etc/nftables.conf /etc/systemd/system/nginx.service.d /srv -type f | sort | xargs sha256sum
  find /etc /srv /var/lib/gossipcheck -name '.gcheck*'
  nft list ruleset; systemctl is-active nginx nftables; systemctl show -p NeedDaemonReload nginx
  systemctl show -p ExecStart nginx | grep -o 'path=[^ ]*'
  curl -fsS 127.0.0.1:8080; curl -fsS 127.0.0.1:3507/healthz/web`;

const seed = Deno.env.get("SEED") ?? "1";

Deno.test(`a bad change takes nothing down, seed ${seed}${MISSING ? ` (needs ${MISSING})` : ""}`, {
  ignore: MISSING !== undefined,
}, async (test) => {
  await using company = await bootCompany(["web-1", "web-2"]);
  const { lb, webs, gcheck, messages } = company;
  await Promise.all(webs.map((web) => web.sh(`cat >/hook <<'END'\n${HOOK}\nEND\nchmod +x /hook`)));
  await lb.sh(`cd /fleet; ${MORE}`);
  const readStates = () => Promise.all(webs.map((web) => web.sh(STATE)));
  const pages = async () => (await messages("/pager")).map(({ text }) => text);
  const step = async (name, events) => {
    const passed = await test.step(name, async () => {
      try {
        await events();
        await eventually(() => gcheck("status"), WAIT);
        assertEquals(await company.listLost(), []);
      } catch (error) {
        print(`${await gcheck("status || :; gcheck history || :")}\n${(await pages()).join("\n")}`);
        print(await company.readJournals());
        throw error;
      }
    });
    assert(passed, "the further steps build on this one");
  };

  await step("bare hosts become a shop", () => company.open(["web-1", "web-2"], WITH_KEY));
  await step("a release reaches one server at a time", async () => {
    await lb.sh("echo '<h1>The new shop</h1>' >/fleet/site/index.html");
    await gcheck("apply fleet.yaml");
    await eventually(async () => {
      for (const state of await readStates()) assertMatch(state, /new shop/);
    }, WAIT);
    assertEquals(await pages(), []);
  });

  await step("a service that stops is started again", async () => {
    await webs[0].sh("systemctl stop nginx");
    await gcheck("schedule run web");
    await eventually(readStates, WAIT);
    assertEquals(await pages(), []);
  });

  const random = new SeededRandom(seed);
  const shuffle = (items) =>
    items.map((item) => [random.next(), item]).sort(([a], [b]) => a - b).map(([, item]) => item);
  // Each step gets a kill, and one change none.
  const [early, late] = [shuffle(STEPS.slice(0, 2)), shuffle([...STEPS.slice(2), undefined])];
  const changes = shuffle(CHANGES);
  await lb.sh("cp -a /fleet /good");
  for (const [round, { name, edit, cause, words, isRefused, flag = "" }] of changes.entries()) {
    const killAt = (isRefused ? early : late).pop();
    await step(`${name}, with a kill at ${killAt ?? "no step"}`, async () => {
      const [before, told] = [await eventually(readStates, WAIT), (await pages()).length];
      const news = async () => (await pages()).slice(told);
      await Promise.all(webs.map((web) => web.sh(`rm -f /killed; echo ${killAt} >/kill-at`)));
      await lb.sh(`cd /fleet; ${edit}; echo ${round + 1} >files/round`);
      await gcheck(`apply fleet.yaml ${flag}`);
      await eventually(async () => assertGreater((await news()).length, 0), WAIT);
      await eventually(async () => assertEquals(await readStates(), before), WAIT);
      const killed = await Promise.all(webs.map((web) => web.sh("ls /killed 2>/dev/null || :")));
      assertEquals(killed.some(Boolean), killAt !== undefined);
      if (killAt === "rollback") {
        // An interrupted rollback has no verdict, so the member tries once more after a minute.
        await delay(60_000);
        await gcheck("schedule run web");
        await delay(12_000);
        await eventually(async () => assertEquals(await readStates(), before), WAIT);
      }
      // A further try, or a further page, would follow this run.
      await gcheck("schedule run web");
      await delay(12_000);
      assertEquals(await readStates(), before);
      assertEquals((await news()).length, 1, (await news()).join("\n"));
      assertMatch((await news())[0], cause);
      if (words) {
        assertNotMatch((await news())[0], words);
        assertMatch(await gcheck("history web -v"), words);
      }

      await lb.sh("cp -a /good/. /fleet; rm -f /fleet/site/indx.html");
      await gcheck(`apply fleet.yaml ${flag}`);
      await eventually(async () => assertMatch((await news()).at(-1), /RESOLVED/), WAIT);
    });
  }
  const { length } = await company.lines("/answers");
  print(`${(await pages()).join("\n")}\n${length} requests`);
  assertGreater(length, 100);
});
