/** The check type `log` in a daemon, beside the real logrotate and the real journal. */
import { assertEquals, assertMatch } from "@std/assert";
import { containerTest } from "../support/hosts/container_checks.ts";
import { mustRun, runCommand } from "../support/process.ts";
import { inTemporaryFolder } from "../support/temporary_folder.ts";
import { logDaemon } from "../support/log_daemon.ts";

const hasLogrotate = (await runCommand({ program: "sh", args: ["-c", "command -v logrotate"] }))
  .code === 0;

/** The options of logrotate for each log. */
const MODES = {
  create: "create",
  copytruncate: "copytruncate",
  compress: "create\ncompress",
  delayed: "copytruncate\ncompress\ndelaycompress",
  dated: "create\ncompress\ndateext\ndateformat -%s",
  olddir: "nocreate\nolddir old",
};

Deno.test({
  name: `log counts each line once amid logrotate and kills${
    hasLogrotate ? "" : " (needs logrotate)"
  }`,
  ignore: !hasLogrotate,
  fn: () =>
    inTemporaryFolder(async (folder) => {
      const names = Object.keys(MODES);
      const { gcheck, start, run } = logDaemon(`${folder}/state`);
      let written = 0;
      const write = () => {
        const text = `${"INFO all is well\n".repeat(5_000)}ERROR number ${++written}\n`;
        for (const name of names) {
          Deno.writeTextFileSync(`${folder}/${name}.log`, text, { append: true });
        }
      };
      const rotate = async () => {
        // Dated names differ by the second.
        await new Promise((resolve) => setTimeout(resolve, 1_010 - Date.now() % 1_000));
        await mustRun({
          program: "logrotate",
          args: ["-f", "-s", `${folder}/s`, `${folder}/conf`],
        });
      };
      const assertCounted = async (quoted) => {
        const reasons = names.map((name) =>
          `fail: ${written - 1} lines within 1h in ${folder}/${name}.log: "ERROR number ${quoted}"`
        );
        const found = (await run()).outcomes;
        assertEquals(names.map((name) => found[name]), reasons);
      };
      Deno.mkdirSync(`${folder}/old`);
      const conf = names.map((name) =>
        `${folder}/${name}.log {\nrotate 9\nmissingok\n${MODES[name]}\n}\n`
      );
      Deno.writeTextFileSync(`${folder}/conf`, conf.join(""), { mode: 0o600 });
      const checks = names.map((name) => [name, {
        type: "log",
        path: `${folder}/${name}.log`,
        regex: "ERROR",
        within: "1h",
        ...name === "olddir" && { olddir: `${folder}/old` },
      }]);
      Deno.writeTextFileSync(`${folder}/checks.json`, JSON.stringify(Object.fromEntries(checks)));
      write();
      {
        await using _daemon = await start();
        await gcheck("schedule", "add", "logs", "-every=1h", `-file=${folder}/checks.json`);
        assertEquals(new Set(Object.values((await run()).outcomes)), new Set(["pass"]));
        write();
        await rotate();
        write();
        await assertCounted(2);
      }
      for (let round = 0; round < 2; round++) {
        await rotate();
        write();
      }
      await using _daemon = await start();
      await gcheck("schedule", "add", "logs", "-every=2h", `-file=${folder}/checks.json`);
      await assertCounted(written);
    }),
});

containerTest("log reads the journal, and it and succeeded outlast a reboot", async (container) => {
  const { gcheck, startUnit, run } = logDaemon("/var/lib/node", (line) => container.inside(line));
  const say = (text) =>
    container.sh(`printf '${text}\\n' >/said; systemctl start app; journalctl --sync`);
  const checks = {
    words: { type: "log", unit: "app", regex: "ERROR" },
    priority: { type: "log", unit: "alias", priority: "err" },
    typo: { type: "log", unit: "ap" },
    job: { type: "service", name: "app", succeeded: "<1h" },
  };
  await container.sh(`
    printf '%s\\n' '[Service]' Type=oneshot 'ExecStart=sh -c "cat /said; sleep 0.3"' >/etc/systemd/system/app.service
    ln -s app.service /etc/systemd/system/alias.service; systemctl daemon-reload
    mkdir -p /var/log/journal; journalctl --flush
    echo '${JSON.stringify(checks)}' >/checks.json
  `);
  await say("<3>ERROR old");
  await startUnit();
  await gcheck("schedule", "add", "logs", "-every=1h", "-file=/checks.json");
  const pass = "pass";
  const typo = "fail: the journal of ap does not exist";
  assertEquals((await run()).outcomes, { words: pass, priority: pass, typo, job: pass });
  await say("ERROR first\\n<2>on fire");
  const before = (await run()).outcomes;
  assertMatch(before.words, /^fail: 1 line within 15m in the journal of app: "ERROR first"$/);
  assertMatch(before.priority, /^fail: 1 line .*: "on fire"$/);
  await container.sh("systemctl kill -s KILL node");
  await say("ERROR second");
  await container.reboot();
  await startUnit();
  const { words, priority, job } = (await run()).outcomes;
  assertMatch(words, /^fail: 2 lines .*: "ERROR second", "ERROR first"$/);
  assertMatch(priority, /^fail: 1 line .*: "on fire"$/);
  assertEquals(job, "pass");
  await container.sh("journalctl --rotate; sleep 1; journalctl --rotate --vacuum-time=1s");
  const after = (await run()).outcomes;
  assertMatch(after.words, /; lines may be lost: the journal has dropped/);
  assertEquals(after.job, "pass");
}, { boot: true });
