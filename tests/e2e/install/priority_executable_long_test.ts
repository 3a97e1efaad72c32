/** The unit protects the daemon, but not what the daemon starts, on real systemd. */
import { assertEquals } from "@std/assert";
import { RESET_OOM_SCORE } from "../../../lib/base/deno/process/oom_score.ts";
import { print } from "../../../scripts/print.ts";
import { Container, missingForContainer } from "../../support/hosts/container.ts";
import { commandOf, elsewhere } from "../../support/programs.ts";

const missing = await missingForContainer();
if (missing !== undefined) print(`the test of the daemon's priority needs ${missing}`);

Deno.test(
  "commands do not inherit the daemon's priority",
  { ignore: missing !== undefined },
  async () => {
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
    const unit = await Deno.readTextFile(
      new URL("../../../packaging/gossipcheck.service", import.meta.url),
    );
    await host.sh(`cat >/etc/systemd/system/gossipcheck.service <<'END'
${unit}
[Service]
Environment=GOSSIPCHECK_BIND=127.0.0.1:3505
TimeoutStartSec=infinity
Nice=0
END
    systemctl start gossipcheck || { journalctl -u gossipcheck >&2; exit 1; }
    gcheck run -timeout 2m 'nice >/root/nice; cat /proc/self/oom_score_adj >/root/score'`);
    const daemon = "/proc/$(systemctl show -P MainPID gossipcheck)";
    assertEquals(await host.sh(`echo $(cut -d" " -f19 ${daemon}/stat) $(cat /root/nice)`), "-5 0");
    assertEquals(await host.sh("grep -c -e -900 /root/score || :"), "0");

    // A negative score needs CAP_SYS_RESOURCE, which a container may lack. So test the reset with a positive one.
    const reset = RESET_OOM_SCORE.replace(/^OOMScoreAdjust=(.*)/m.exec(unit)[1], "900");
    const after = (score) =>
      host.sh(`echo ${score} >/proc/self/oom_score_adj; ${reset} cat /proc/self/oom_score_adj`);
    assertEquals([await after(900), await after(800)], ["0", "800"]);
  },
);
