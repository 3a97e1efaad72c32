/** A new port of an sshd that `ssh.socket` starts, with and without Ubuntu's generator. */
import { assertEquals, assertMatch } from "@std/assert";
import { containerTest } from "../support/hosts/container_checks.ts";
import { install, PROFILES } from "./profiles.ts";
import { run, save, startMember } from "./role_runs.ts";
import { rolesRoot } from "./roles_root.ts";

containerTest("a new port of sshd takes effect, or is rolled back", async (host, test) => {
  await host.sh(`${PROFILES.Ubuntu}${install("openssh-server")}`);
  await startMember(host);
  /** Resolves with the output, the port of sshd_config, and the port that is open. */
  const setPort = async (port, name, more = {}) => {
    const lines = [{ line: `Port ${port}`, replaces: "^#?Port " }];
    const role = {
      port: {
        type: "file_lines",
        path: "/etc/ssh/sshd_config",
        format: "plain",
        lines,
        repair: true,
      },
      runs: { type: "service", name, repair: true, restart_after: "port", recheck: "1s" },
      ...more,
    };
    await save(host, "/ssh.json", JSON.stringify(role));
    const { printed } = await run(host, "/ssh.json", [{}]);
    const ports = await host.sh(`sed -n 's/^Port //p' /etc/ssh/sshd_config
      ss -Hltn4 'sport >= 22 and sport < 3000' | grep -oP ':\\K\\d+'`);
    return { printed, ports: ports.split("\n") };
  };

  for (const [port, name] of [["2201", "ssh"], ["2202", "ssh.socket"]]) {
    await test.step(`with the generator, a restart of ${name} opens it`, async () => {
      const { printed, ports } = await setPort(port, name);
      assertEquals(ports, [port, port], printed);
    });
  }

  await test.step("with the generator, another action that names the socket changes nothing", async () => {
    const other = { type: "command", command: "true", action: "systemctl restart ssh.socket" };
    for (const port of ["2205", "2202"]) {
      const { printed, ports } = await setPort(port, "ssh", { other });
      assertEquals(ports, [port, port], printed);
    }
  });

  await test.step("with the generator, a rollback closes it", async () => {
    const old = {
      type: "command",
      command: "ss -Hltn 'sport = 2202' | grep .",
      depends_on: "runs",
    };
    const { printed, ports } = await setPort(2203, "ssh", { old });
    assertEquals(ports, ["2202", "2202"], printed);
  });

  await host.sh(`cp -r /run/systemd/generator/ssh.socket.d /etc/systemd/system
    rm /lib/systemd/system-generators/sshd-socket-generator; systemctl daemon-reload`);
  const reader = { unit: { type: "file_exists", path: "/lib/systemd/system/ssh.socket" } };
  for (const [name, more] of [["ssh", reader], ["ssh.socket"], ["sshd"]]) {
    await test.step(`without it, a restart of ${name} is rolled back`, async () => {
      const { printed, ports } = await setPort(2204, name, more);
      assertMatch(printed, /ssh.socket still listens on \*:2202/);
      assertEquals(ports, ["2202", "2202"], printed);
    });
  }
}, { boot: true, root: rolesRoot });
