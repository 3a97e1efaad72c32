/** Each kind of rollback of a socket whose service is running, with real systemd. */
import { assertEquals, assertMatch, assertNotEquals, assertStringIncludes } from "@std/assert";
import { containerTest } from "../support/hosts/container_checks.ts";
import { startDaemon } from "../support/hosts/roles.ts";
import { eventually } from "../support/process.ts";
import { commandOf } from "../support/programs.ts";

const UNITS = "/etc/systemd/system";
const SLEEP = "[Service]\\nExecStart=/bin/sleep 1d\\n";
const listen = (port) => `[Socket]\nListenStream=\nListenStream=127.0.0.1:${port}\n`;
const file = (port, more = {}) => ({
  type: "file_equals",
  path: `${UNITS}/held.socket`,
  content: listen(port),
  mode: "0644",
  repair: true,
  ...more,
});
const service = (name, more) => ({ type: "service", name, repair: true, recheck: "1s", ...more });

containerTest("a rollback restores a busy socket without restart_after", async (host, test) => {
  await host.sh(`cd ${UNITS}; printf '${SLEEP}' | tee held.service >other.service
    printf '[Unit]\\nRequires=held.socket\\n${SLEEP}' >client.service
    printf '${listen(7001)}' >held.socket; systemctl start client other`);
  await startDaemon(host);
  const gcheck = async (line, expected = 0) => {
    const { code, stdout, stderr } = await host.run(commandOf("gcheck", line.split(" ")));
    assertEquals(code, expected, stdout + stderr);
    return stdout + stderr;
  };
  const write = (role) => host.run({ program: "tee", args: ["/held.json"] }, JSON.stringify(role));
  const deploy = async (role, expected = 0) => {
    await write(role);
    return await gcheck("deploy /held.json -nodes * -yes -stage-delay 0s", expected);
  };
  const readPid = (unit = "held") => host.sh(`systemctl show -P MainPID ${unit}`);
  const assertPort = async (port) => {
    const table = await host.sh("cat /proc/net/tcp");
    const ports = table.matchAll(/:(\w{4}) 0+:0000 0A/g).map(([, port]) => parseInt(port, 16));
    assertEquals([...ports].filter((each) => each > 7000 && each < 7010), [port]);
  };
  const rollBack = async () => {
    await host.sh("systemctl start held");
    const output = await gcheck("rollback held -yes -stage-delay 0s");
    await assertPort(7001);
    assertNotEquals(await readPid(), "0");
    return output;
  };
  const RESTART = "then restart held.socket with held.service";
  const client = await readPid("client");

  await test.step("if the service has started after the change", async () => {
    for (const more of [{ serial: "a" }, { detach: true }, {}]) {
      await host.sh("systemctl stop held.service");
      await deploy({ port: file(7001, more) });
      assertMatch(await deploy({ port: file(7002, more) }), /then restart held.socket$/m);
      assertStringIncludes(await rollBack(), RESTART);
    }
    assertEquals(await readPid("client"), client);
  });

  await test.step("after the rollback, no other repair restarts the service", async () => {
    await deploy({ port: file(7002) }, 1);
    await host.sh(`systemctl stop held.service; sed -i s/7001/7005/ ${UNITS}/held.socket
      systemctl daemon-reload; systemctl restart held.socket; systemctl start held`);
    const pid = await readPid();
    await gcheck("schedule run held");
    await eventually(async () => {
      const { stdout } = await host.run(commandOf("gcheck", ["status", "-o", "json"]));
      assertMatch(stdout, /cannot get other addresses/);
    }, { timeoutMs: 60_000, intervalMs: 1_000 });
    assertEquals(await readPid(), pid);
    await host.sh("systemctl stop held.service");
    await gcheck("schedule run held -retry");
    await eventually(() => assertPort(7001), { timeoutMs: 60_000 });
  });

  await test.step("if only the newer version has restart_after", async () => {
    await host.sh("systemctl start held");
    await deploy({ port: file(7003), socket: service("held.socket", { restart_after: "port" }) });
    assertStringIncludes(await rollBack(), RESTART);
  });

  await test.step("the same addresses need no restart", async () => {
    const pid = await readPid();
    await deploy({ port: file(7001, { content: `# a\n${listen(7001)}` }) });
    await rollBack();
    assertEquals(await readPid(), pid);
  });

  await test.step("if a failed health check has started the service", async () => {
    const command = `systemctl start held; grep 7001 ${UNITS}/held.socket`;
    const works = { type: "command", command, depends_on: "port" };
    await host.sh("systemctl stop held.service");
    await deploy({ port: file(7004), works }, 1);
    await assertPort(7001);
    // Here the change of another service rolls the file back.
    await host.sh("systemctl stop held.service");
    await write({
      port: file(7004),
      other: service("other", { restart_after: "port" }),
      works: {
        ...works,
        command: `! grep 7004 ${UNITS}/held.socket || { ${command}; }`,
        depends_on: "other",
      },
    });
    assertMatch(await gcheck("check /held.json", 1), /undone/);
    await assertPort(7001);
    assertNotEquals(await readPid(), "0");
  });

  await test.step("a drop-in in a folder", async () => {
    const path = `${UNITS}/held.socket.d`;
    const folder = { type: "directory_equals", path, source: "/drop-ins", repair: true };
    for (const port of [7001, 7006]) {
      await host.sh(`systemctl stop held.service
        mkdir -p /drop-ins; printf '${listen(port)}' >/drop-ins/port.conf`);
      await deploy({ folder });
      await assertPort(port);
    }
    assertStringIncludes(await rollBack(), RESTART);
    await gcheck("schedule remove held");
    await host.sh(`rm -r ${path}; systemctl daemon-reload`);
  });

  await test.step("schedule rollback, also of a job with -cron", async () => {
    for (const timing of ["-every 1h", "-cron @yearly -job"]) {
      const run = () => timing.includes("cron") && gcheck("schedule run port");
      await host.sh("systemctl stop held.service");
      for (const port of [7001, 7007]) {
        await write({ port: file(port) });
        await gcheck(`schedule add port -file /held.json -nodes * ${timing}`);
        await run();
        await eventually(() => assertPort(port), { timeoutMs: 30_000 });
      }
      await host.sh("systemctl start held");
      await gcheck("schedule rollback port");
      await run();
      await eventually(() => assertPort(7001), { timeoutMs: 30_000 });
      await eventually(async () => assertNotEquals(await readPid(), "0"), { timeoutMs: 30_000 });
      await gcheck("schedule remove port");
    }
  });
}, { boot: true });
