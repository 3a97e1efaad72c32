/** Rollbacks of timers, sockets, `PartOf=` units and hanging reloads, with the real systemd. */
import { assertEquals, assertMatch } from "@std/assert";
import { containerTest } from "../support/hosts/container_checks.ts";
import { logDaemon } from "../support/log_daemon.ts";

const UNITS = "/etc/systemd/system";

containerTest("a rollback leaves each kind of unit working", async (container) => {
  await container.sh(`cd ${UNITS}
    unit() { file=$1; shift; printf '%s\\n' "$@" >"$file"; }
    for name in lazy part; do echo 'exec sleep 600' >/$name.sh; done
    echo true >/stuck.sh
    unit job.service [Service] ExecStart=true
    unit job.timer [Timer] OnCalendar=daily
    unit lazy.service [Service] 'ExecStart=sh /lazy.sh' Restart=on-failure
    unit lazy.socket [Socket] ListenStream=/run/lazy
    unit whole.service [Service] 'ExecStart=sleep 600'
    unit part.service [Unit] PartOf=whole.service [Service] 'ExecStart=sh /part.sh'
    unit stuck.service [Service] 'ExecStart=sleep 600' 'ExecReload=sleep 600' TimeoutStartSec=2
    systemctl start job.timer lazy.socket whole part stuck`);
  const { gcheck, startUnit } = logDaemon("/var/lib/node", (line) => container.inside(line));
  await startUnit();
  const show = (unit, property) => container.sh(`systemctl show --value -p ${property} ${unit}`);
  const assertRolledBack = async (name, path, content, verb = "restart") => {
    const checks = JSON.stringify({
      conf: { type: "file_equals", path, content, mode: "0644", repair: true },
      runs: { type: "service", name, repair: true, [`${verb}_after`]: "conf", recheck: "1s" },
    });
    const before = await container.sh(`printf %s '${checks}' >/checks.json; cat ${path}`);
    assertMatch((await gcheck("check", "/checks.json", "-v")).stdout, /was undone/);
    assertEquals(await container.sh(`cat ${path}`), before);
  };

  await assertRolledBack("job.timer", `${UNITS}/job.timer`, "[Timer]\nOnCalendar=dialy\n");
  assertMatch(await show("job.timer", "NextElapseUSecRealtime"), /\d/);

  await assertRolledBack("lazy", "/lazy.sh", "exit 1");
  assertEquals(await show("lazy.socket", "ActiveState"), "active");

  await assertRolledBack("whole", "/part.sh", "sleep 1; exit 1");
  assertEquals(await show("part", "ActiveState"), "active");

  await assertRolledBack("stuck", "/stuck.sh", "false", "reload");
  assertEquals(await show("stuck", "ActiveState"), "active");
}, { boot: true });
