/** The real systemd has the unit files that repairs have written, although no service subscribes to them. */
import { assertEquals } from "@std/assert";
import { containerTest } from "../support/hosts/container_checks.ts";
import { assertRole, startDaemon } from "../support/hosts/roles.ts";

const UNIT = "/etc/systemd/system/job.service";
const DROP_IN = `${UNIT}.d/own.conf`;

function describedAs(path, text) {
  const service = path === UNIT ? "[Service]\nExecStart=/bin/sleep 900\n" : "";
  const content = `[Unit]\nDescription=${text}\n${service}`;
  return { type: "file_equals", path, content, mode: "0644" };
}

containerTest(
  "systemd loads a written or removed unit file, and restarts nothing",
  async (host) => {
    await startDaemon(host);
    await assertRole(host, { file: describedAs(UNIT, "first") }, /^repaired/);
    const pid = await host.sh(
      `mkdir ${UNIT}.d; systemctl start job; systemctl show -P MainPID job`,
    );
    const assertLoads = async (file, description) => {
      await assertRole(host, { file }, /^repaired/);
      assertEquals(await host.sh("systemctl show -P Description job"), description);
    };
    await assertLoads(describedAs(DROP_IN, "own"), "own");
    await assertLoads({ type: "file_exists", path: DROP_IN, absent: true }, "first");

    await host.sh("mount --bind /bin/false /bin/systemctl");
    await assertRole(host, { file: describedAs(UNIT, "second") }, /^fail: .*rolled back/);
    await host.sh("umount /bin/systemctl");
    await assertLoads(describedAs(UNIT, "second"), "second");
    assertEquals(await host.sh("systemctl show -P MainPID job"), pid);
  },
  { boot: true },
);
