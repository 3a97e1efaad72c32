/** Restarts and reboots after a patch, with the systemd of Debian 12 and 13. */
import { assertEquals, assertMatch, assertNotEquals } from "@std/assert";
import { assertRows, containerTest } from "../support/hosts/container_checks.ts";
import { debianRoot } from "../support/hosts/debian_root.ts";
import { debian13Root } from "../support/hosts/distribution_roots.ts";
import { MAKE_DEBS } from "../support/hosts/packages.ts";
import { makeLibrary, OLD_CODE, preload } from "../support/hosts/patching.ts";
import { eventually } from "../support/process.ts";
import { commandOf, PROJECT } from "../support/programs.ts";

const WAIT = { timeoutMs: 90_000, intervalMs: 500 };
const SERVICES = ["shop", "docker", "gossipcheck"];
const { program, args } = commandOf("gossipcheckd", ["-insecure", "-name", "host"]);

const SETUP = `${MAKE_DEBS}
  ${makeLibrary("web", 1)}; ${makeLibrary("core", 1)}; dpkg -i /repository/*.deb
  echo 'deb [trusted=yes] file:/repository ./' >/etc/apt/sources.list
  cd /etc/systemd/system
  printf '%s\\n' '[Service]' 'ExecStart=/bin/sleep 1d' '[Install]' WantedBy=multi-user.target |
    tee shop.service >docker.service
  printf '%s\\n' '[Service]' Type=oneshot 'ExecStart=/bin/sleep 1d' >backup.service
  sed 's,^ExecStart=.*,ExecStart=${[program, ...args].join(" ")},' \\
    ${PROJECT}packaging/gossipcheck.service >gossipcheck.service
  ${["shop", "backup", "gossipcheck"].map((service) => preload(service, "web")).join("\n")}
  ${preload("docker", "core")}
  systemctl daemon-reload; systemctl enable --now ${SERVICES.join(" ")}
  systemctl start --no-block backup
`;

for (const [name, root] of Object.entries({ "Debian 12": debianRoot, "Debian 13": debian13Root })) {
  containerTest(`services get the new code: ${name}`, async (container) => {
    const gcheck = async (line, expected = 0) => {
      const { code, stdout, stderr } = await container.run(commandOf("gcheck", line.split(" ")));
      assertEquals(code, expected, stdout + stderr);
      return stdout;
    };
    const publish = (library, version) =>
      container.sh(`${MAKE_DEBS} ${makeLibrary(library, version)}; publish`);
    const pid = (service) => container.sh(`systemctl show -P MainPID ${service}`);
    await container.sh(SETUP);
    const check = { type: "restart_required" };
    await assertRows(container, [[check, "pass"]]);

    await publish("web", 2);
    const [backup, docker, shop] = await Promise.all(["backup", "docker", "shop"].map(pid));
    assertMatch(
      await gcheck("patch -nodes=*"),
      /libweb 1 -> 2\n[^]*until a restart: gossipcheck, shop\n/,
    );
    assertMatch(await gcheck("patch -nodes=*"), /until a restart: gossipcheck, shop\n/);
    assertEquals(await pid("shop"), shop);
    await assertRows(container, [
      [check, /^fail: a restart is required by gossipcheck \(libweb.so\), shop \(libweb.so\)$/],
      [{ ...check, except: ["shop", "gossipcheck.service"] }, "pass"],
    ]);
    assertMatch(
      await gcheck("patch -nodes=* -restart -dry-run", 1),
      /restart shop, restart gossipcheck/,
    );

    await publish("core", 2);
    const restarted = await gcheck("patch -nodes=* -restart", 1);
    assertMatch(restarted, /warning +a reboot is required by docker \(libcore.so\)/);
    assertMatch(restarted, /restarted shop, restarted gossipcheck/);
    assertNotEquals(await pid("shop"), shop);
    assertEquals([await pid("backup"), await pid("docker"), container.boots], [backup, docker, 1]);

    await container.sh(`cp /bin/sleep /opt/app; cd /etc/systemd/system
      printf '%s\\n' '[Service]' 'ExecStart=/opt/app 1d' >app.service
      systemctl start app; sleep 1; rm /opt/app; cp /bin/false /opt/app`);
    assertMatch(await gcheck("patch -nodes=* -restart", 1), /failed after the restart: app/);

    // A command of the test must not run in a container that shuts down: nsenter would hang.
    const send = async (line) => {
      const { boots } = container;
      const { program, args } = commandOf("gcheck", line.split(" "));
      await container.sh(
        `systemd-run --quiet sh -c 'sleep 1; ${program} -no-wait ${args.join(" ")} >/id'`,
      );
      await container.rebooted(boots);
      const id = await container.sh("cat /id");
      assertMatch(await eventually(() => gcheck(`results ${id}`), WAIT), /PASS/);
    };
    await send("patch -nodes=* -restart -reboot");
    assertEquals(await container.sh(OLD_CODE), "");

    await container.sh(`systemd-run --quiet systemd-inhibit --what=shutdown --who=APT sleep 1d
      until systemd-inhibit --list | grep -q APT; do sleep 0.1; done`);
    await send("reboot -nodes=* -force");
  }, { root, boot: true });
}
