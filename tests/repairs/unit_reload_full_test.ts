/** What a changed unit file does to sockets, timers and links, with the systemd of Debian 12 and 13. */
import { assertEquals, assertMatch, assertNotEquals } from "@std/assert";
import { assertRows, containerTest } from "../support/hosts/container_checks.ts";
import { debianRoot } from "../support/hosts/debian_root.ts";
import { debian13Root } from "../support/hosts/distribution_roots.ts";
import { assertRole, startDaemon } from "../support/hosts/roles.ts";
import { eventually } from "../support/process.ts";
import { commandOf } from "../support/programs.ts";

const UNITS = "/etc/systemd/system";
const file = (name, content, more = {}) => (
  { type: "file_equals", path: `${UNITS}/${name}`, content: `${content}\n`, mode: "0644", ...more }
);
const service = (name, fields = {}) => ({ type: "service", name, recheck: "1s", ...fields });
const listen = (port, accept = "yes") =>
  `[Socket]\nListenStream=\nListenStream=127.0.0.1:${port}\nAccept=${accept}`;
const SLEEP = "[Service]\nExecStart=/bin/sleep 1d";

const SETUP = `cd ${UNITS}
  put() { printf '%s\\n' "$2" >"$1"; }
  put hello.socket '${listen(7001)}'; put hello@.service '[Service]\nExecStart=/bin/true'
  put client.service '[Unit]\nRequires=hello.socket\n${SLEEP}'
  put held.socket '${listen(7101, "no")}'; put held.service '${SLEEP}'
  for name in job once; do put $name.service "[Service]\nType=oneshot\nExecStart=/bin/touch /$name"; done
  put job.timer '[Timer]\nOnCalendar=2020-01-01'; put once.timer '[Timer]\nOnBootSec=1ms\nAccuracySec=1ms'
  put worker.service '${SLEEP}\n[Install]\nWantedBy=graphical.target'
  mkdir hello.socket.d; systemctl daemon-reload; systemctl enable -q worker
  systemctl start client held.socket held.service job.timer once.timer
  until rm /once 2>/dev/null; do sleep 0.1; done`;

/** Kills the daemon and its writer in place of the next reload. */
const CRASH =
  `printf '%s\\n' '#!/bin/sh' 'case $* in *daemon-reload*) ;; *) exec /usr/bin/systemctl "$@" ;; esac' \\
  'rm $0; kill -s KILL $(cat /daemon.pid) 0' | install /dev/stdin /usr/local/bin/systemctl`;

for (const [name, root] of Object.entries({ "Debian 12": debianRoot, "Debian 13": debian13Root })) {
  containerTest(`a reload leaves no unit dead: ${name}`, async (host, test) => {
    await host.sh(SETUP);
    await startDaemon(host);
    const show = (property, unit) => host.sh(`systemctl show -P ${property} ${unit}`);
    const assertPorts = async (hundred, expected) => {
      const table = await host.sh("cat /proc/net/tcp");
      const ports = table.matchAll(/:(\w{4}) 0+:0000 0A/g).map(([, port]) => parseInt(port, 16));
      assertEquals([...ports].filter((port) => Math.floor(port / 100) === hundred), expected);
    };

    await test.step("a socket listens where its file says", async () => {
      const client = await show("MainPID", "client");
      const port = file("hello.socket", listen(7002));
      await assertRole(host, { port }, /, then restart hello.socket$/, ["-dry-run"]);
      await assertRole(host, { port }, /^repaired/);
      await assertPorts(70, [7002]);
      const dropIn = file("hello.socket.d/port.conf", listen(7003), { action: "true" });
      await assertRole(host, { dropIn }, /^repaired/);
      await assertPorts(70, [7003]);
      const removal = { type: "file_exists", path: dropIn.path, absent: true };
      await assertRole(host, { removal }, /^repaired/);
      await assertPorts(70, [7002]);
      const start = await show("InvocationID", "hello.socket");
      await assertRole(host, { port: file("hello.socket", `# a\n${listen(7002)}`) }, /^repaired/);
      assertEquals(await show("InvocationID", "hello.socket"), start);
      assertEquals(await show("MainPID", "client"), client);
    });

    await test.step("a rollback restores the old address", async () => {
      const failing = [
        file("hello.socket", listen(7101)),
        file("hello.socket", "[Socket]\nAccept=yes"),
        file("hello.socket", listen(7004), { action: "false" }),
      ];
      for (const port of failing) {
        await assertRole(host, { port }, /^fail.*rolled back/);
        await assertPorts(70, [7002]);
      }
      await assertRole(
        host,
        {
          port: file("hello.socket", listen(7101)),
          runs: service("held", { restart_after: "port" }),
        },
        { port: /^fail/, runs: "pass" },
      );
      await assertPorts(70, [7002]);
    });

    await test.step("a crash before the reload is made up for", async () => {
      const port = { ...file("hello.socket", listen(7005)), repair: true };
      await host.sh(CRASH);
      await host.run(
        commandOf("gcheck", ["-file=-", "-no-wait", "check"]),
        JSON.stringify({ port }),
      );
      await eventually(() => host.sh("[ ! -e /usr/local/bin/systemctl ]"), { timeoutMs: 60_000 });
      // Somebody else's reload closes the old port meanwhile.
      await host.sh(`grep 7005 ${port.path}; systemctl daemon-reload`);
      await startDaemon(host);
      await assertRole(host, { port }, "would reload the units of systemd", ["-dry-run"]);
      await assertRole(host, { port }, /^repaired/);
      await assertPorts(70, [7005]);
      await assertRole(host, { port }, "pass");
    });

    await test.step("a running service restarts only for restart_after", async () => {
      const pid = await show("MainPID", "held");
      const port = file("held.socket", listen(7102, "no"));
      await assertRole(host, { port }, /^refused: .*"name: held.socket".*"restart_after"/);
      const REFUSED = /^refused: held.socket cannot get other addresses/;
      await host.sh(`mkdir -p /units/held.socket.d
        printf '%s\\n' '${listen(7102, "no")}' | tee /units/held.socket.d/a.conf >/held.socket`);
      const link = (name, target) => (
        { type: "file_exists", path: `${UNITS}/${name}`, linked_to: target }
      );
      const folder = (path, source) => ({ type: "directory_equals", path, source });
      for (
        const other of [
          folder(UNITS, "/units"),
          folder(`${UNITS}/held.socket.d`, "/units/held.socket.d"),
          link("held.socket.d", "/units/held.socket.d"),
          { type: "file_lines", path: port.path, lines: "ListenStream=7104", format: "plain" },
        ]
      ) await assertRole(host, { other }, REFUSED);
      for (const runs of [{ restart_after: "port", name: "client" }, { reload_after: "port" }]) {
        await assertRole(
          host,
          { port, runs: service("held", runs) },
          { port: REFUSED, runs: "pass" },
        );
      }
      // systemd has not loaded this edit, so taking it back changes no address.
      await host.sh(`cp /held.socket ${UNITS}`);
      await assertRole(host, { port: file("held.socket", `# a\n${listen(7101, "no")}`) }, /^rep/);
      assertEquals(await show("MainPID", "held"), pid);
      for (const [number, unit] of [[7102, "held.socket"], [7103, "held.service"]]) {
        await assertRole(
          host,
          {
            port: file("held.socket", listen(number, "no")),
            runs: service(unit, { restart_after: "port" }),
          },
          { port: /^repaired/, runs: "pass" },
        );
        await assertPorts(71, [number]);
      }
      assertNotEquals(await show("MainPID", "held"), pid);
    });

    await test.step("systemd starts no socket while its service runs", async () => {
      await host.sh(`systemctl --job-mode=ignore-dependencies restart held.socket && exit 1
        systemctl stop held.service; systemctl start held.socket; systemctl start held`);
    });

    await test.step("a socket that somebody has left dead fails", async () => {
      await host.sh(`cd ${UNITS}; sed -i s/7005/7006/ hello.socket
        sed -i s,127.0.0.1:7103,/run/held, held.socket; systemctl daemon-reload`);
      await assertRows(host, [[
        { type: "service", name: "hello.socket" },
        /nothing listens on 127.0.0.1:7006/,
      ]]);
      const role = { hello: service("hello.socket"), held: service("held.socket") };
      const lines = await assertRole(host, role, { hello: /^repaired/, held: /^refused: / });
      await host.sh(/run "(.*)"/.exec(lines.held)[1]);
      await assertRole(host, role, "pass");
    });

    await test.step("a timer fires again if it should", async () => {
      await assertRole(host, {
        job: file("job.timer", "[Timer]\nOnCalendar=*:*:*\nAccuracySec=1ms"),
        once: file("once.timer", "[Timer]\nOnBootSec=2ms\nOnCalendar=2020-01-01\nAccuracySec=1ms"),
      }, /^repaired/);
      await eventually(() => host.sh("test -e /job"), { timeoutMs: 30_000 });
      await host.sh("test ! -e /once; systemctl stop job.timer");
      await assertRole(host, { once: service("once.timer") }, "pass");
      await host.sh(`sed -i s/2020-01-01/yearly/ ${UNITS}/once.timer; systemctl daemon-reload`);
      await assertRole(host, { once: service("once.timer") }, "repaired: restarted once.timer");
    });

    await test.step("enabled means the links of the present [Install]", async () => {
      const role = {
        unit: file(
          "worker.service",
          `${SLEEP}\n[Install]\nWantedBy=multi-user.target\nAlias=w.service`,
        ),
        worker: service("worker", { enabled: true, depends_on: "unit" }),
      };
      await assertRole(host, role, /^repaired/);
      assertEquals(
        await host.sh(`cd ${UNITS}; echo */worker.service w.*`),
        "multi-user.target.wants/worker.service w.service",
      );
      await host.sh("systemctl add-wants timers.target worker");
      await assertRole(host, role, "pass");
    });

    await test.step("a mask that is not the name's own is not reported as removed", async () => {
      await host.sh(`cd /usr/lib/systemd/system; printf '%s\\n' '${SLEEP}' >real.service
        ln -s real.service other.service; ln -s /dev/null vendor.service
        systemctl start real; systemctl mask -q real`);
      const unmask = (name) => ({ unit: service(name, { masked: false }) });
      await assertRole(host, unmask("vendor"), /^refused: .*vendor.service.*install a unit file/);
      await assertRole(
        host,
        {
          file: file("vendor.service", SLEEP),
          unit: service("vendor", { masked: false, depends_on: "file" }),
        },
        { file: /^repaired/, unit: "pass" },
      );
      // systemd does not resolve a link to a masked unit that is running.
      await assertRole(host, unmask("other"), /^refused: .*write "name: real.service"/);
      await assertRole(host, unmask("real.service"), "repaired: unmasked real.service");
      await assertRole(host, unmask("other"), "pass");
    });

    await test.step("an alias is masked as the alias", async () => {
      const masks = { masked: true };
      const role = { keys: service("ctrl-alt-del.target", masks), w: service("w", masks) };
      await host.sh("systemctl start worker");
      await assertRole(host, role, /^repaired: masked/);
      await assertRole(host, { ...role, worker: service("worker", { enabled: true }) }, "pass");
      await host.sh(`cd /usr/lib/systemd/system; ln -s real.service vendor-alias.service
        systemctl mask -q vendor-alias; systemctl is-active real`);
      const off = { ...masks, running: false };
      await assertRows(host, [
        [{ type: "service", name: "w", ...off }, /running is true/],
        [{ type: "service", name: "w", enabled: false }, /enabled is true/],
      ]);
      const stopped = {
        w: service("w", { ...off, enabled: false }),
        v: service("vendor-alias", off),
      };
      await assertRole(host, stopped, {
        w: /^repaired: disabled w, stopped w$/,
        v: /^repaired: stopped/,
      });
      await assertRole(host, stopped, "pass");
      assertEquals(await host.sh("systemctl is-active worker real || :"), "inactive\ninactive");
      assertMatch(
        await host.sh("systemctl is-enabled reboot.target || :"),
        /^(?:dis|en)abled|static/,
      );
      await assertRole(
        host,
        { keys: service("ctrl-alt-del.target", { masked: false }) },
        /^repaired/,
      );
    });
  }, { root, boot: true });
}
