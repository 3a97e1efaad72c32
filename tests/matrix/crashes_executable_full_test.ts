/** The events of crashes, on real systemd and Docker. */
import { assertEquals, assertMatch, assertNotMatch } from "@std/assert";
import {
  bootDockerHost,
  dockerTest,
  makeImage,
  tryShell,
  writeFile,
} from "../support/hosts/docker_host.ts";
import { startWebhook, WEBHOOK_URL } from "../support/hosts/webhook.ts";
import { eventually } from "../support/process.ts";

const WAIT = { timeoutMs: 120_000, intervalMs: 500 };
const PASSWORD = "correct-horse-battery";

/** Runs the shell code that is put into /orders/NAME, once. A file NAME.start runs at each start. */
const worker = (name: string) => `trap 'exit 0' TERM
echo "connecting with $(cat /orders/password)"
[ ! -e /orders/${name}.start ] || . /orders/${name}.start
until [ -e /orders/${name} ]; do sleep 0.2; done
order=$(cat /orders/${name}); rm /orders/${name}; eval "$order"`;

/** Kills the unit as systemd-oomd does. This needs no memory controller. */
const OOMD = `group=/sys/fs/cgroup/system.slice/worker.service
python3 -c "import os; os.setxattr('$group', 'user.oomd_ooms', b'1')"
systemctl kill -s KILL worker`;
const EAT_MEMORY = "fill=x; while [ \\${#fill} -lt 400000000 ]; do fill=$fill$fill; done";

const managed = (path: string, content: string) => (
  { type: "file_equals", path, content, mode: "0644", repair: true }
);

dockerTest("each crash is one event, and nothing else is", async (test) => {
  await using host = await bootDockerHost();
  const hasMemoryController = /memory/.test(await host.sh("cat /sys/fs/cgroup/cgroup.controllers"));
  const unit = (lines: string) => `[Service]\n${lines}\n[Install]\nWantedBy=multi-user.target\n`;
  const notify = [{ name: "chat", webhook: WEBHOOK_URL }];
  await host.sh(`mkdir -p /orders /srv/shop
    ${makeImage("shop:1", { before: worker("web") })}
    ${writeFile("/etc/member.json", JSON.stringify({ notify }))}
    ${writeFile("/etc/secrets/db", PASSWORD)}
    chmod -R go= /etc/secrets /etc/member.json
    ${
      writeFile(
        "/etc/systemd/system/worker.service",
        unit(
          "ExecStart=/bin/sh /srv/worker\nRestart=always\nRestartSec=1\nMemoryMax=64M\nMemorySwapMax=0",
        ).replace("[Service]", "[Unit]\nStartLimitIntervalSec=0\n[Service]"),
      )
    }
    ${
      writeFile(
        "/etc/systemd/system/member.service",
        unit(
          "KillMode=mixed\nExecStart=/usr/local/bin/gossipcheckd -insecure -name host " +
            "-bind 127.0.0.1:3505 -state-dir /var/lib/member -secrets-dir /etc/secrets " +
            "-config /etc/member.json -http 127.0.0.1:3507",
        ),
      )
    }
    systemctl enable worker; systemctl enable --now member`);
  await startWebhook(host);
  const awaitDaemon = () => eventually(() => host.sh("gcheck list-members"), WAIT);
  await awaitDaemon();

  const deploy = async (release: string, code: number, { start = "", web = {} } = {}) => {
    const service = {
      ...{ image: "shop:1", restart: "always", volumes: ["/orders:/orders"] },
      ...{
        environment: { RELEASE: release },
        ...hasMemoryController && { mem_limit: "64m" },
        ...web,
      },
    };
    const role = {
      password: managed("/orders/password", "{{secrets.db}}"),
      code: managed("/srv/worker", `# ${release}\n${start}\n${worker("worker")}`),
      worker: { type: "service", name: "worker", repair: true, restart_after: "code" },
      file: managed("/srv/shop/compose.yaml", JSON.stringify({ services: { web: service } })),
      web: { type: "compose", path: "/srv/shop/compose.yaml", repair: true },
    };
    const also = {
      too: { type: "service", name: "worker.service" },
      measured: { type: "command", plugin: true, command: "echo 'queue | jobs=7'" },
    };
    const schedules = {
      app: { file: "app.json", every: "1h" },
      second: { file: "second.json", every: "1h" },
    };
    const files = { app: role, second: also, fleet: { schedules } };
    const { code: status, stdout } = await tryShell(
      host,
      Object.entries(files).map(([name, it]) => writeFile(`/root/${name}.json`, JSON.stringify(it)))
        .join("") + "gcheck deploy /root/fleet.json -yes -canary-watch 8s 2>&1",
    );
    assertEquals(status, code, stdout);
    return stdout;
  };
  const readEvents = async () =>
    (await host.sh("gcheck history -timeline -output jsonl")).split("\n")
      .map((line) => JSON.parse(line)).filter(({ event }) => event === "crash");
  /** Runs schedules, and waits until the member has had time to read the crashes. */
  const run = async (...schedules: string[]) => {
    const sinceMs = Date.now();
    await host.sh(schedules.map((name) => `gcheck schedule run ${name}`).join("\n"));
    await eventually(async () => {
      const [{ runs }] =
        JSON.parse((await tryShell(host, "gcheck status -output json")).stdout).nodes;
      const fresh = runs.filter(({ ran_at }) => Date.parse(ran_at) >= sinceMs).map((it) =>
        it.schedule
      );
      assertEquals(schedules.filter((name) => !fresh.includes(name)), []);
    }, { ...WAIT, intervalMs: 2_000 });
    await host.sh("sleep 3");
  };
  const expected: string[] = [];
  /** Runs both schedules, and asserts the reasons of all events so far. */
  const expect = async (...added: string[]) => {
    expected.push(...added);
    await run("app", "second");
    let events = [];
    await eventually(async () => {
      events = await readEvents();
      const reasons = events.map(({ reason }) => reason.replace(/ in \S+,/, ","));
      assertEquals(reasons.sort(), expected.toSorted());
    }, { ...WAIT, timeoutMs: 30_000, intervalMs: 2_000 });
    return events;
  };
  const START = {
    worker: "systemctl show -P InvocationID worker",
    web: "docker ps -q | xargs docker inspect -f {{.State.StartedAt}}",
  };
  /** Runs a script, and waits until these workloads have started again. */
  const restart = async (names: (keyof typeof START)[], script: string) => {
    const waits = names.map((name) =>
      `until [ "$(${START[name]})" != "$${name}" ]; do sleep 0.3; done`
    );
    await host.sh(`${names.map((name) => `${name}=$(${START[name]})`).join("\n")}
      ${script}
      ${waits.join("\n")}
      until docker ps | grep -q ' Up ' && systemctl is-active -q worker; do sleep 0.3; done`);
  };
  const order = (name: string, code: string) =>
    `echo "${code}" >/orders/new; mv /orders/new /orders/${name}\n`;

  await deploy("one", 0);
  await expect();

  await test.step("a crash has its exit code and its last lines, without the secret", async () => {
    const crash = "seq 15; echo no such column >&2; exit 37";
    // The next run must find the lines behind a long log.
    await host.sh("echo 'seq 1000 1700' | tee /orders/web.start >/orders/worker.start");
    await restart(["worker", "web"], order("worker", crash) + order("web", crash));
    await host.sh("sleep 1; rm /orders/*.start");
    const events = await expect(
      "worker.service ended with exit 37",
      "container shop-web-1 ended with exit 37",
    );
    for (const { log } of events) {
      assertMatch(log, /connecting with [^]*no such column/);
      assertNotMatch(log, new RegExp(`${PASSWORD}|1700`));
    }
    await host.sh("gcheck status");
    const [token] = /gct_\w+/.exec(await host.sh("gcheck token create wall -role view"));
    const graphs = "http://127.0.0.1:3507/api/v1/members/host/graphs";
    const { marks } = JSON.parse(
      await host.sh(`curl -sS -H 'Authorization: Bearer ${token}' ${graphs}`),
    );
    const marked = marks.filter(({ kind }) => kind === "crash").map(({ check }) => check);
    assertEquals(marked.sort(), ["web", "worker"]);
    assertMatch(
      await host.sh("gcheck history -v"),
      /crash of worker.service on host[^]*no such column/,
    );
    const count = async (text: string) => await host.sh(`grep -c '${text}' /received`);
    await eventually(() => count("worker.service ended with exit 37"), WAIT);
    assertNotMatch(await host.sh("cat /received"), /no such column|"critical"/);
  });

  await test.step("a requested restart is none", async () => {
    await restart(["worker", "web"], "systemctl restart worker; docker restart shop-web-1");
    await expect();
  });

  await test.step("a kill for lack of memory says so", async () => {
    if (hasMemoryController) {
      const eat = EAT_MEMORY.replaceAll("$fill", "\\$fill");
      await restart(["worker", "web"], order("worker", eat) + order("web", eat));
    } else {
      await restart(
        ["worker", "web"],
        `${OOMD}; kill -KILL $(docker inspect -f {{.State.Pid}} shop-web-1)`,
      );
    }
    await expect(
      "worker.service ended with signal SIGKILL (out of memory)",
      `container shop-web-1 ended with exit 137${hasMemoryController ? " (out of memory)" : ""}`,
    );
  });

  await test.step("a crash loop is one event with a count", async () => {
    const loop = (
      name: string,
    ) => `echo 'echo >>/orders/${name}.count; [ $(wc -l </orders/${name}.count) -gt 3 ] || exit 5' >/orders/${name}.start
       : >/orders/${name}.count; ${order(name, "exit 5")}`;
    await host.sh(loop("worker") + loop("web"));
    await run("second");
    await host.sh("until [ $(cat /orders/*.count | wc -l) = 8 ]; do sleep 0.3; done; sleep 11");
    await expect(
      "worker.service crashed 4 times, last with exit 5",
      "container shop-web-1 crashed 4 times, last with exit 5",
    );
  });

  await test.step("a crash while the daemon is down is found once", async () => {
    await restart(["worker"], `systemctl stop member; ${order("worker", "kill -SEGV \\$\\$")}`);
    await host.sh("systemctl start member");
    await awaitDaemon();
    await expect("worker.service ended with signal SIGSEGV");
    await host.sh("systemctl restart member");
    await awaitDaemon();
    await expect();
  });

  await test.step("a release is none, and a crash just before it keeps its lines", async () => {
    await restart(["web"], order("web", "echo last words; exit 9"));
    await deploy("two", 0);
    const events = await expect("container shop-web-1 ended with exit 9");
    assertMatch(events.find(({ exit_code }) => exit_code === 9).log, /last words/);
  });

  await test.step("the crashes that a deployment reports are none", async () => {
    assertMatch(await deploy("two", 1, { start: "sleep 6; exit 11" }), /worker.service/);
    await expect();
    const command = ["sh", "-c", "sleep 1; exit 12"];
    assertMatch(await deploy("two", 1, { web: { command } }), /web/);
    await expect();
  });

  await test.step("start-first gives none, and its old container has a known end", async () => {
    const web = {
      deploy: { update_config: { order: "start-first" } },
      healthcheck: { test: ["CMD", "true"], interval: "2s" },
    };
    for (const release of ["three", "four"]) {
      assertNotMatch(await deploy(release, 0, { web }), /not say why/);
    }
    const name = await host.sh("docker ps --format {{.Names}}");
    await restart(["web"], order("web", "exit 13"));
    await expect(`container ${name} ended with exit 13`);
  });

  await test.step("a restart of Docker and a reboot are none", async () => {
    await restart(["web"], "systemctl restart docker");
    await expect();
    await host.reboot();
    await awaitDaemon();
    await expect();
    await restart(["worker"], order("worker", "exit 14"));
    await expect("worker.service ended with exit 14");
  });
});
