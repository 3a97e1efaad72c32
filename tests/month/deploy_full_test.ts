/**
 * Deploys good and bad changes to the company of examples/fleet, with real nginx, HAProxy, PostgreSQL and
 * sshd under steady requests. A bad change must end in the old state, with exit code 1 and its cause, and
 * reach only the canary.
 */
import { assert, assertEquals, assertGreater, assertLessOrEqual, assertMatch } from "@std/assert";
import { setTimeout as delay } from "node:timers/promises";
import { print } from "../../scripts/print.ts";
import { eventually } from "../support/process.ts";
import { MISSING, WAIT } from "./company.ts";
import { ASK_FOR_ORDERS } from "./orders.ts";
import { bootShop, causeOutage, CONTENTS, FILES, WIDE_CHANGES } from "./outages.ts";

const BAD_CHANGES = [
  {
    name: "a site without an index",
    edit: "rm site/index.html",
    cause: /page_answers.*403/s,
  },
  {
    name: "a busy port",
    edit: "sed -i 's/listen {{vars.port}};/& listen 3508;/' checks/web.yaml",
    cause: /3508.*Address already in use/s,
  },
  {
    name: "a wrong password",
    edit: "sed -i s/secrets.db_./secrets.db_owner/ files/orders.env",
    cause: /query.*500/s,
  },
  {
    name: "a typo in AllowGroups",
    edit: "sed -i 's/^AllowGroups /&x/' roles/templates/hardening.conf",
    cause: /not allowed because none of user's groups/,
  },
  {
    name: "a site that takes over a file of the host",
    prepare:
      "echo '# by hand' >/etc/nginx/sites-enabled/extra; chmod 640 /etc/nginx/sites-enabled/extra",
    edit: `sed -i 's/^  reload_after: \\[/&extra, /' checks/web.yaml; cat >>checks/web.yaml <<'END'
extra: { type: file_equals, path: /etc/nginx/sites-enabled/extra, content: "server { listen 8082; }", mode: "0644", repair: true }
extra_answers: { type: http, url: "http://127.0.0.1:8083/", after: runs }
END`,
    cause: /extra_answers.*refused.*restored \/etc\/nginx\/sites-enabled\/extra/s,
  },
  {
    name: "a wrong backend port",
    edit: "sed -i 's/:{{vars.port}}/:8081/' files/haproxy.cfg",
    cause: /shop_answers.*503/s,
    mayLose: true,
  },
  {
    name: "a release that dies after 30 seconds",
    edit: "sed -i 's/^# late failure/threading.Timer(30, os._exit, [1]).start()/' files/orders",
    cause: /(program|orders).*restart/s,
    mayLose: true,
  },
];

/** What even a rollback changes. */
const TRACES = `${FILES} -printf '%p %i %C@\\n' 2>/dev/null | sort
  systemctl show -p MainPID,ExecReload nginx haproxy orders ssh`;

Deno.test(`deploy loses no request, and rolls back${MISSING ? ` (needs ${MISSING})` : ""}`, {
  ignore: MISSING !== undefined,
}, deployChanges);

async function deployChanges(test) {
  await using company = await bootShop();
  const { laptop, lb, webs, gcheck, deploy, onAll } = company;

  let lostBefore = 0;
  const step = (name, events, { mayLose = false } = {}) =>
    test.step(name, async () => {
      try {
        await events();
        await eventually(() => gcheck("status"), WAIT);
        if (!mayLose) assertEquals((await company.listLost()).slice(lostBefore), []);
      } catch (error) {
        print(await gcheck("status || :; gcheck history || :"));
        throw error;
      } finally {
        if (mayLose) await delay(5_000);
        lostBefore = (await company.listLost()).length;
      }
    });
  const deployEdit = async (edit) => {
    await lb.sh(`cd /fleet; ${edit}`);
    const { code, printed } = await deploy("-stage-delay=0s");
    assertEquals(code, 0, printed);
    await gcheck("plan fleet.yaml -strict");
  };

  const isOpen = await step("bare hosts become a shop with a database", async () => {
    await company.open(["web-1", "web-2"]);
    await laptop.sh(`curl -fsS lb-1/orders; ${ASK_FOR_ORDERS}`);
  });
  assert(isOpen, "the further steps build on this one");

  for (const { name, prepare = ":", edit, cause, mayLose } of BAD_CHANGES) {
    await step(name, async () => {
      await Promise.all(webs.map((web) => web.sh(prepare)));
      const [contents, traces] = [await onAll(CONTENTS), await onAll(TRACES)];
      await lb.sh(`cp -a /fleet /good; cd /fleet; ${edit}`);
      const { code, printed } = await deploy();
      await lb.sh("rm -r /fleet; mv /good /fleet");
      print(printed);
      assertEquals([code, await onAll(CONTENTS)], [1, contents]);
      assertMatch(printed, cause);
      const touched = (await onAll(TRACES)).filter((each, index) => each !== traces[index]);
      assertLessOrEqual(touched.length, 1);
      await gcheck("plan fleet.yaml -strict");
    }, { mayLose });
  }

  for (const [name, edit] of Object.entries(WIDE_CHANGES)) {
    for (const isKilled of [false, true]) {
      await step(`${name}${isKilled ? ", and the client is killed" : ""}`, async () => {
        await causeOutage(company, edit, { isKilled });
        await deployEdit(":");
      }, { mayLose: true });
    }
  }

  await step(
    "a migration ends before its release",
    () =>
      deployEdit(`sed -i 's/\\[id\\]/[id, price]/' checks/schema.yaml
      sed -i 's/count(.)/count(price)/' files/orders`),
  );

  await step("a password is rotated", async () => {
    await deployEdit("echo second-b >db_b; sed -i 's/_a/_b/' files/orders.env");
    await deployEdit("echo second-a >db_a");
    await lb.sh("! PGPASSWORD=first-db_a psql -Xw -h 127.0.0.1 -U shop_a -c 'SELECT 1' shop");
  });

  await step("the shop works without any daemon", async () => {
    const { length } = await company.lines("/answers");
    await onAll("systemctl stop gossipcheck");
    await delay(10_000);
    assertGreater((await company.lines("/answers")).length, length);
    await onAll("systemctl start gossipcheck");
    // A member that has missed a run is unknown until its next one, which may be five minutes away.
    await eventually(() => gcheck("status"), { ...WAIT, timeoutMs: 360_000 });
  });
  print(`${(await company.lines("/answers")).length} requests`);
}
