/** Types the README's section on alerts on a new Debian server, first without and then with containers. */
import { assertEquals, assertMatch, assertStringIncludes } from "@std/assert";
import {
  bootDockerHost,
  dockerTest,
  makeImage,
  tryShell,
  writeFile,
} from "../support/hosts/docker_host.ts";
import { isOutput, stepsOf } from "../support/hosts/document.ts";
import { startWebhook, WEBHOOK_URL } from "../support/hosts/webhook.ts";
import { eventually } from "../support/process.ts";
import { PROJECT } from "../support/programs.ts";

const README = Deno.readTextFileSync(`${PROJECT}README.md`);
const RECEIVER = stepsOf(README).find(({ name }) => name === "alerts.yaml");
/** Without the last one, which makes a unit fail. */
const COMMANDS = stepsOf(/```console\n\$ gcheck notify set[^`]*```/.exec(README)[0]).slice(0, -1);
const WAIT = { timeoutMs: 120_000, intervalMs: 1_000 };

/** Shell commands that publish a repository of security updates with these package records. */
const publish = (
  packages,
) => `${writeFile("/security/dists/trixie-security/main/binary-all/Packages", packages)}
  cd /security/dists/trixie-security
  file=main/binary-all/Packages
  printf '%s\\n' 'Origin: Debian' 'Label: Debian-Security' 'Codename: trixie-security' \\
    'Components: main' 'Architectures: all' "Date: $(date -Ru)" SHA256: \\
    " $(sha256sum <$file | cut -d ' ' -f 1) $(stat -c %s $file) $file" >Release
  echo 'deb [trusted=yes arch=all] copy:/security trixie-security main' >/etc/apt/sources.list
  apt-get update -qq`;

const describePackage = (name) =>
  `Package: ${name}\nVersion: 99:1\nArchitecture: all\nFilename: a.deb\nSize: 1\n`;

// The load, the memory and the uptime of the machine are not those of a new server.
const SETUP = `echo '0.10 0.10 0.10 1/100 100' >/loadavg
  printf '%s\\n' 'MemTotal: 4000000 kB' 'MemFree: 3000000 kB' 'MemAvailable: 3000000 kB' >/meminfo
  echo '9000.00 9000.00' >/uptime
  for name in loadavg meminfo uptime; do mount --bind /$name /proc/$name; done
  mkdir -p /etc/gossipcheck/config.d /clone
  cp -r ${PROJECT}examples/roles /clone
  systemd-run --quiet --unit gossipcheck -p 'ExecReload=kill -HUP $MAINPID' \\
    gossipcheckd -encrypt ${new Uint8Array(32).fill(1).toBase64()} \\
    -name web-1 -bind 127.0.0.1:3505 -state-dir /var/lib/member`;

dockerTest(
  "the README's monitoring is quiet on a new server, and reports its problems",
  async () => {
    await using host = await bootDockerHost([`${PROJECT}examples`]);
    const receiver = RECEIVER.content.replace(/https:[^\s"]+/, WEBHOOK_URL);
    await startWebhook(host);
    await host.sh(`${SETUP}\n${writeFile("/clone/alerts.yaml", receiver)}`);
    await host.sh(publish(describePackage("other")));
    await eventually(() => host.sh("gcheck list-members"), WAIT);
    assertEquals(COMMANDS.length, 2);
    for (const { command, output } of COMMANDS) {
      const { code, stdout, stderr } = await tryShell(host, `cd /clone; ${command}`);
      assertEquals(code, 0, stdout + stderr);
      if (output.length > 0) {
        assertEquals(
          isOutput(stdout.trim().split("\n"), output),
          true,
          stdout,
        );
      }
    }
    assertStringIncludes(await host.sh("cat /received; : >/received"), "test");
    /** The checks that do not pass in a new run. */
    const listFindings = async () => {
      await tryShell(host, "gcheck schedule run monitoring");
      const line = "gcheck -output jsonl check /clone/roles/monitoring.yaml";
      const { stdout } = await tryShell(host, line);
      const results = stdout.trim().split("\n").map((line) => JSON.parse(line));
      return results.filter(({ check, status }) =>
        check && !check.includes(":") && status !== "pass"
      )
        .map(({ check, status, reason }) => `${check} ${status}: ${reason}`).join("\n");
    };
    assertMatch(await listFindings(), /^clock skipped.*$/);
    await host.sh(`${makeImage("shop")}\ndocker run -d -p 8080:80 -v data:/data shop`);
    assertMatch(await listFindings(), /^clock skipped.*$/);
    assertEquals(await host.sh("cat /received"), "");

    await host.sh(`${publish(describePackage("base-files"))}
    systemd-run --quiet --unit backup false
    echo '999.0 999.0 999.0 1/100 100' >/loadavg
    printf '%s\\n' 'MemTotal: 4000000 kB' 'MemFree: 1000 kB' 'MemAvailable: 1000 kB' >/meminfo
    rm /run/systemd/container
    printf '#!/bin/sh\\necho no\\n' | install /dev/stdin /usr/local/bin/timedatectl`);
    await listFindings();
    const findings = await listFindings();
    for (
      const start of [
        "memory fail",
        "load fail",
        "units fail",
        "clock warning",
        "security_updates warning",
      ]
    ) {
      assertStringIncludes(findings, start);
    }
    await eventually(
      async () => assertStringIncludes(await host.sh("cat /received"), "backup.service"),
      WAIT,
    );
  },
);
