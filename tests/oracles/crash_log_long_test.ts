/** How a crash is explained from a real journal. Before systemd 254, `--since` with `-n` prints the oldest lines. */
import { assertMatch, assertNotMatch, assertStringIncludes } from "@std/assert";
import { containerTest } from "../support/hosts/container_checks.ts";
import { logDaemon } from "../support/log_daemon.ts";

/** How the service fails after 30 lines, and what every token learns of that. */
const CRASHES = {
  "ExecStart=/bin/sh /serve.sh 'exit 3'": "app.service ended with exit 3",
  "ExecStart=/bin/sh /serve.sh 'kill -KILL 0'\nRestart=always":
    "app.service ended with signal SIGKILL",
  "ExecStartPre=/bin/sh /serve.sh 'exit 4'\nExecStart=/bin/sleep 600":
    "app.service ended with exit 4",
};

containerTest(
  "admin gets the last lines of a crash, and other tokens its exit code",
  async (container) => {
    const { gcheck, startUnit } = logDaemon("/var/lib/node", (line) => container.inside(line));
    await startUnit();
    await gcheck("token", "create", "viewer", "-role=view", "-out=/view.token");
    const runs = { type: "service", name: "app", repair: true, recheck: "1s" };
    const conf = {
      type: "file_equals",
      path: "/etc/app",
      content: "dies",
      mode: "0644",
      repair: true,
    };
    const assertExplained = async (checks: object, words: string) => {
      await container.sh(`printf %s '${JSON.stringify(checks)}' >/role.json`);
      const { stdout } = await gcheck("check", "/role.json", "-output=json");
      const { batch } = JSON.parse(stdout);
      assertMatch((await gcheck("results", batch)).stdout, /error: correct-horse is wrong/);
      const viewed = await gcheck("results", batch, "-output=json", "-token-file=/view.token");
      assertStringIncludes(viewed.stdout, words);
      assertNotMatch(viewed.stdout, /correct-horse/);
    };
    // journald loses the unit of a line whose process has already ended, so the script waits.
    await container.sh(`cat >/serve.sh <<'END'
grep -q dies /etc/app || { [ "$1" = 'exit 4' ] && exit; exec sleep 600; }
for n in $(seq 30); do echo "loaded module $n"; done
echo 'error: correct-horse is wrong'; sleep 0.3; eval "$1"
END`);
    for (const [settings, words] of Object.entries(CRASHES)) {
      await container.sh(`echo "[Service]\n${settings}" >/etc/systemd/system/app.service
      echo works >/etc/app; systemctl daemon-reload; systemctl reset-failed; systemctl restart app`);
      await assertExplained({ conf, runs: { ...runs, restart_after: "conf" } }, words);
    }
    await container.sh("systemctl stop app; echo dies >/etc/app");
    await assertExplained({ runs }, '"code": 1');
  },
  { boot: true },
);
