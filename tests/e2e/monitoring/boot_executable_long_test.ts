/** The repairs of a schedule wait for the end of a boot, on real systemd. */
import { assertEquals, assertMatch } from "@std/assert";
import { print } from "../../../scripts/print.ts";
import { Container, missingForContainer } from "../../support/hosts/container.ts";
import { eventually } from "../../support/process.ts";
import { commandOf, elsewhere } from "../../support/programs.ts";

const missing = await missingForContainer();
if (missing !== undefined) print(`the test of a boot needs ${missing}`);

Deno.test("a repair waits for systemd", { ignore: missing !== undefined }, async () => {
  await using host = await Container.start({ boot: true });
  for (const name of ["gossipcheckd", "gcheck"] as const) {
    const { program, args } = elsewhere(commandOf(name, []), "/");
    const words = [program, ...args].map((word) => `'${word}'`).join(" ");
    await host.sh(`cat >/usr/local/bin/${name} <<'END'
#!/bin/sh
HOME=/root DENO_DIR=/var/cache/deno exec ${words} "$@"
END
      chmod +x /usr/local/bin/${name}`);
  }
  // The unit "slow" keeps the boot from finishing until the status shows the hold.
  await host.sh(`
    cd /etc/systemd/system
    unit() { name=$1; shift; printf '%s\\n' [Service] "$@" [Install] WantedBy=multi-user.target >$name.service; }
    unit gossipcheck Type=notify TimeoutStartSec=infinity 'ExecStart=gossipcheckd -bind 127.0.0.1:3505'
    unit slow Type=oneshot 'ExecStart=sh -c "until gcheck status -v | grep booting >/root/seen; do sleep 1; done"'
    systemctl enable --quiet gossipcheck slow
    systemctl start gossipcheck || { journalctl -u gossipcheck >&2; exit 1; }
    echo '{"app": {"type": "file_exists", "path": "/run/app",
      "action": "systemctl is-system-running >>/root/states; touch /run/app"}}' >/root/app.json
    touch /run/app
    gcheck schedule add web -file /root/app.json -every 24h`);
  await eventually(() => host.sh("gcheck status"));
  await host.reboot();
  assertMatch(await host.sh("cat /root/seen"), /held: the machine is still booting/);
  await eventually(() => host.sh("gcheck status"));
  assertEquals((await host.sh("cat /root/states")).replace("degraded", "running"), "running");
});
