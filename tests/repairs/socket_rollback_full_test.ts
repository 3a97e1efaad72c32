/** `gcheck rollback` of a socket whose service is running, with real systemd. */
import { assertEquals, assertNotEquals, assertStringIncludes } from "@std/assert";
import { containerTest } from "../support/hosts/container_checks.ts";
import { startDaemon } from "../support/hosts/roles.ts";
import { commandOf } from "../support/programs.ts";

const UNITS = "/etc/systemd/system";

containerTest("a rollback restores a busy socket without restart_after", async (host, test) => {
  await host.sh(`printf '[Service]\\nExecStart=/bin/sleep 1d\\n' >${UNITS}/held.service`);
  await startDaemon(host);
  const change = async (...args) => {
    const command = commandOf("gcheck", [...args, "-yes", "-stage-delay", "1s"]);
    const { code, stdout, stderr } = await host.run(command);
    assertEquals(code, 0, stdout + stderr);
    return stdout + stderr;
  };
  const deploy = async (port, link, comment = "") => {
    const content = `${comment}[Socket]\nListenStream=127.0.0.1:${port}\n`;
    const role = {
      port: {
        type: "file_equals",
        path: `${UNITS}/held.socket`,
        content,
        mode: "0644",
        repair: true,
      },
      socket: { type: "service", name: "held.socket", repair: true, [link]: "port" },
    };
    await host.run({ program: "tee", args: ["/held.json"] }, JSON.stringify(role));
    await change("deploy", "/held.json", "-nodes", "*");
  };
  const readPid = () => host.sh("systemctl show -P MainPID held");
  const rollBack = async () => {
    const output = await change("rollback", "held");
    const table = await host.sh("cat /proc/net/tcp");
    const ports = table.matchAll(/:(\w{4}) 0+:0000 0A/g).map(([, port]) => parseInt(port, 16));
    assertEquals([...ports].filter((port) => port > 7000 && port < 7010), [7001]);
    assertNotEquals(await readPid(), "0");
    return output;
  };
  await deploy(7001, "depends_on");

  await test.step("if the service has started after the change", async () => {
    await deploy(7002, "depends_on");
    await host.sh("systemctl start held");
    assertStringIncludes(await rollBack(), "then restart held.socket with held.service");
  });

  await test.step("if only the newer version has restart_after", async () => {
    await deploy(7003, "restart_after");
    assertStringIncludes(await rollBack(), "then restart held.socket with held.service");
  });

  await test.step("the same addresses need no restart", async () => {
    const pid = await readPid();
    await deploy(7001, "depends_on", "# a\n");
    await rollBack();
    assertEquals(await readPid(), pid);
  });
}, { boot: true });
