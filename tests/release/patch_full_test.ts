/** Three hosts with nginx behind HAProxy are patched and rebooted under steady requests. */
import { assert, assertEquals, assertMatch, assertStringIncludes } from "@std/assert";
import { setTimeout as delay } from "node:timers/promises";
import { Haproxy, hasHaproxy } from "../support/haproxy.ts";
import type { Container } from "../support/hosts/container.ts";
import { unpack } from "../support/hosts/debian_root.ts";
import { stepsOf } from "../support/hosts/document.ts";
import { MAKE_DEBS } from "../support/hosts/packages.ts";
import {
  awaitMembers,
  bootHosts,
  connect,
  gcheck,
  testRelease,
  WAIT,
} from "../support/hosts/service_hosts.ts";
import { eventually } from "../support/process.ts";
import { PROJECT } from "../support/programs.ts";

const NAMES = ["web-1", "web-2", "web-3"] as const;
const GUARD = "-target role=web -drain 4s -healthy web";
const NGINX = { type: "http", url: "http://127.0.0.1/" };

const PAGE = Deno.readTextFileSync(`${PROJECT}docs/guide/patch.md`);

/** The command of the manual with these words; its drain is shorter, to save time. */
function documented(words: string): string {
  const commands = Array.from(PAGE.matchAll(/^\$ (.*)/gm), ([, command]) => command!);
  return commands.find((command) => command.includes(words))!.replace("-drain 10s", "-drain 4s");
}

/**
 * Publishes a kernel, which asks for a reboot, and a version of `site`. That stops nginx for a second,
 * restarts the daemon as the package of gossipcheck does, and waits while /hold exists.
 */
function newVersions(version: number): string {
  return `${MAKE_DEBS}
    echo ${version} >/packages/site/etc/site.conf
    make_deb linux-image ${version} 'Depends: linux-image-${version}'
    postinst='touch /run/reboot-required'; make_deb linux-image-${version} 1
    postinst='systemctl stop nginx; sleep 1; systemctl start nginx; systemctl restart gossipcheck
      touch /upgrading; while [ -e /hold ]; do sleep 0.2; done'
    make_deb site ${version}; publish`;
}

const SETUP = `
  cp ${PROJECT}dist/gcheck /usr/local/bin; ln -s gcheck /usr/local/bin/gossipcheckd
  ${unpack("nginx", "nginx-common")}
  mkdir -p /var/log/nginx /var/lib/nginx /etc/systemd/system/nginx.service.d /etc/gossipcheck
  echo 'pid /run/nginx.pid; events {} http { access_log off; server { return 200; } }' \\
    >/etc/nginx/nginx.conf
  printf '[Service]\\nExecStartPre=test ! -e /broken\\n' >/etc/systemd/system/nginx.service.d/a.conf
  systemctl enable --now nginx

  ${MAKE_DEBS}
  mkdir -p /packages/site/etc /packages/site/DEBIAN
  echo 1 >/packages/site/etc/site.conf; echo /etc/site.conf >/packages/site/DEBIAN/conffiles
  make_deb site 1; make_deb linux-image 1; dpkg --install /repository/*.deb; publish
  echo edited >/etc/site.conf
  echo 'deb [trusted=yes] file:/repository ./' >/etc/apt/sources.list
  apt-get update -qq

  umask 077; touch /alerts
  echo '{ http: "0.0.0.0:3507", alert-left-after: 12s, notify-wait: 1s,
    notify: [{ name: file, command: "cat >>/alerts" }] }' >/etc/gossipcheck/config.yaml
`;

testRelease("hosts behind HAProxy are patched and rebooted without an outage", async (test) => {
  await using hosts = await bootHosts(NAMES);
  const [origin, ...others] = hosts.all;
  const onAll = (script: string) => Promise.all(hosts.all.map((host) => host.sh(script)));
  const nameOf = (host: Container) => NAMES[hosts.all.indexOf(host)];
  await onAll(SETUP);
  const token = await origin.sh("gcheck init -tags role=web >/dev/null; gcheck join-token");
  await Promise.all(others.map((host) => host.sh(`echo ${token} | gcheck join -tags role=web`)));
  await awaitMembers(origin, 3);
  const schedule = (line: string, checks: object) =>
    origin.sh(`echo '${JSON.stringify(checks)}' | gcheck schedule add ${line} -file -`);
  await schedule("web -every 1h", { nginx: NGINX });

  await using proxy = await Haproxy.start({
    servers: Object.fromEntries(
      NAMES.map((name, index) => [name, { address: `192.0.2.${index + 1}:80`, healthPort: 3507 }]),
    ),
    healthPath: "/healthz/web",
    // It takes a server out after 1.5 s, and in again after 2.5 s.
    checking: "inter 500ms fall 3 rise 5",
    isolated: true,
  });
  const places = [...hosts.all, proxy];
  await connect(places, proxy);
  const serving = (...expected: Container[]) =>
    eventually(async () => assertEquals(await proxy.serving(), expected.map(nameOf)), WAIT);
  const allBut = (host: Container) => hosts.all.filter((each) => each !== host);
  await serving(...hosts.all);

  /** The hosts in the order of their reboots. */
  const rebooted: Container[] = [];
  /** A host that boots gets its network when this has resolved. */
  let cable: PromiseWithResolvers<void> | undefined;
  const load = { sent: 0, lost: [] as number[], retries: false, isOver: false };
  const repeat = async (step: () => Promise<void>) => {
    while (!load.isOver) await Promise.all([step(), delay(50)]);
  };
  const loops = Promise.all([
    repeat(async () => {
      const status = await proxy.request(load);
      load.sent++;
      if (status !== 200) load.lost.push(status);
    }),
    ...hosts.all.map((host) => {
      let { boots } = host;
      return repeat(async () => {
        if (host.boots === boots) return;
        await host.rebooted(boots++);
        rebooted.push(host);
        await cable?.promise;
        if (!load.isOver) await connect(places, host);
      });
    }),
  ]);
  await using _ = {
    async [Symbol.asyncDispose]() {
      load.isOver = true;
      cable?.resolve();
      await loops;
    },
  };

  /** A step in which no request may be lost. Its failure ends the test. */
  const step = async (name: string, body: () => Promise<void>) =>
    assert(
      await test.step(name, async () => {
        Object.assign(load, { sent: 0, lost: [] });
        rebooted.length = 0;
        await onAll(": >/alerts");
        await body();
        assertEquals(load.lost, []);
        assert(load.sent > 20);
      }),
      "the further steps build on this one",
    );
  const nextRebooted = () =>
    eventually(() => {
      assert(rebooted[0]);
      return rebooted[0];
    }, WAIT);
  /** Waits for an alert. A host without a network misses the others, which does not count. */
  const alerted = (about: Container, text: string) =>
    eventually(async () => {
      const sent = await Promise.all(
        hosts.all.map(({ pid }) => Deno.readTextFile(`/proc/${pid}/root/alerts`)),
      );
      const name = nameOf(about);
      const from = text === "has left" ? sent.toSpliced(hosts.all.indexOf(about), 1) : sent;
      assertMatch(from.join(), new RegExp(`${text}[^"]*${name}|${name}[^"]* ${text}`));
    }, WAIT);

  const assertPatched = async (version: number) => {
    const state = `dpkg-query -W -f '\${Version} ' site linux-image-${version}; cat /etc/site.conf`;
    assertEquals(await onAll(state), NAMES.map(() => `1 ${version} edited`));
  };

  await step("patch loses no request, and a reboot in the middle waits", async () => {
    await onAll(newVersions(2));
    const listed = await origin.sh(`${documented("-dry-run")} || [ $? = 1 ]`);
    assertMatch(listed, /\nweb-.*3.*:\n.* linux-image\n.* site\n/);

    await Promise.all(others.map((host) => host.sh("touch /hold")));
    // A command of the test must not run in a container that shuts down: nsenter would hang.
    await origin.sh(`systemd-run --quiet sh -c '${documented("-reboot")} >/sent'`);
    const first = await eventually(
      () => Promise.any(others.map((host) => host.sh("test -e /upgrading").then(() => host))),
      WAIT,
    );
    const results = `results ${/^batch (\w+)/.exec(await origin.sh("cat /sent"))?.[1]}`;
    const shows = (command: string, text: RegExp) =>
      eventually(async () => assertMatch((await gcheck(origin, command)).stdout, text), WAIT);
    const reboot = `results ${await origin.sh(`gcheck reboot -no-wait -nodes ${nameOf(first)}`)}`;
    await shows(reboot, /waiting for the change "updates" of batch/);
    const second = others.find((host) => host !== first)!;
    await second.sh(`systemd-run --quiet --unit backup \\
      systemd-inhibit --what=shutdown --who=backup --why=copying sleep infinity`);
    assertEquals(rebooted.length, 0);
    await onAll("rm -f /hold");
    await shows(reboot, /PASS {2}1 node/);
    await shows(results, /waiting for the inhibitor of backup \(pid \d+\): copying/);
    await second.sh("systemctl stop backup");

    await eventually(() => assertEquals(rebooted.length, 3), WAIT);
    await serving(...hosts.all);
    await shows(results, /PASS {2}3 nodes/);
    await shows(
      results,
      /\nweb-.*3.*:\n.*\n.* linux-image-2 1 \(new\)\n.* site 1 -> 2\n.* kept the/,
    );
    assertEquals(rebooted.map(nameOf), [first, second, origin].map(nameOf));
    await assertPatched(2);
  });

  await step("a host whose nginx does not come back stops the roll-out", async () => {
    await onAll("touch /broken");
    const { code, stdout } = await gcheck(origin, `${GUARD} -healthy-timeout 2s reboot`);
    assertStringIncludes(stdout, "schedule web did not pass within 2s: nginx: ");
    assertStringIncludes(stdout, "roll-out stopped at stage 1 of 3");
    const broken = await nextRebooted();
    await alerted(broken, "stays drained");
    await serving(...allBut(broken));
    assertEquals([code, rebooted.length], [1, 1]);
    await onAll("rm /broken");
    await origin.sh(documented("restart nginx").replace("web-2", nameOf(broken)!));
    await serving(...hosts.all);
  });

  await step("a host that does not come back alerts", async () => {
    cable = Promise.withResolvers();
    const { stdout } = await gcheck(origin, `${GUARD} reboot -boot-timeout 10s`);
    assertStringIncludes(stdout, "roll-out stopped at stage 1 of 3");
    const missing = await nextRebooted();
    await alerted(missing, "has left");
    await serving(...allBut(missing));
    cable.resolve();
    await serving(...hosts.all);
    await awaitMembers(origin, 3);
    assertEquals(rebooted.length, 1);
  });

  await step("a weekly schedule patches and reboots, and loses no request", async () => {
    await onAll(newVersions(3));
    const file = stepsOf(PAGE).find((step) => step.name === "weekly.yaml")!;
    await origin.sh(`echo '${file.content}' >${file.name}; ${documented("deploy weekly")}`);
    await origin.sh(`systemd-run --quiet ${documented("schedule run")}`);
    await eventually(() => assertEquals(new Set(rebooted).size, 3), { timeoutMs: 300_000 });
    await serving(...hosts.all);
    await eventually(() => origin.sh("gcheck status"), WAIT);
    assertEquals(rebooted.length, 3);
    await assertPatched(3);
  });

  // This schedule does not drain: the load balancer must try another host.
  load.retries = true;
  await schedule("reboots -every 2s -max-repairing 1 -max-repairs 9", {
    nginx: NGINX,
    kernel: { type: "reboot_required", action: "reboot", recheck: "100ms" },
  });

  await step("a schedule waits for a broken nginx, and for a host that stays away", async () => {
    // logind delays the shutdown by five seconds, long after the end of the repair.
    await onAll(`systemd-run --quiet systemd-inhibit --what=shutdown --mode=delay sleep infinity
      until systemd-inhibit --list | grep -q 'sleep infinity'; do sleep 0.1; done`);
    await Promise.all(others.map((host) => host.sh("touch /broken /run/reboot-required")));
    const broken = await nextRebooted();
    await eventually(() => broken.sh("systemctl is-failed nginx"), WAIT);
    await alerted(broken, "reboots/nginx fails on");
    await serving(...allBut(broken));
    assertEquals(rebooted.length, 1);

    cable = Promise.withResolvers();
    await broken.sh("rm /broken; systemctl start nginx; gcheck schedule run web");
    await eventually(() => assertEquals(rebooted.length, 2), WAIT);
    await origin.sh("touch /run/reboot-required");
    await alerted(rebooted[1], "has left");
    await serving(...allBut(rebooted[1]));
    assertEquals(rebooted.length, 2);
  });
}, await hasHaproxy() ? undefined : "the Debian package haproxy");
