/**
 * The whole example of docs/guide/patch.md replaces a library and four kernels under steady
 * requests.
 */
import { assert, assertEquals, assertGreater } from "@std/assert";
import { setTimeout as delay } from "node:timers/promises";
import { Haproxy, hasHaproxy } from "../support/haproxy.ts";
import { missingForContainer } from "../support/hosts/container.ts";
import { unpack } from "../support/hosts/debian_root.ts";
import { stepsOf } from "../support/hosts/document.ts";
import { MAKE_DEBS } from "../support/hosts/packages.ts";
import { KERNELS, makeKernel, makeLibrary, OLD_CODE, preload } from "../support/hosts/patching.ts";
import { awaitMembers, bootHosts, connect, WAIT } from "../support/hosts/service_hosts.ts";
import { eventually } from "../support/process.ts";
import { PROJECT } from "../support/programs.ts";

const NAMES = ["web-1", "web-2", "web-3"];
const PAGE = Deno.readTextFileSync(`${PROJECT}docs/guide/patch.md`);
const FILES = Object.fromEntries(stepsOf(PAGE).map(({ name, content }) => [name, content]));
const documented = (words) => PAGE.match(new RegExp(`^[$] (gcheck ${words}.*)`, "m"))[1];

const SETUP = `
  cp ${PROJECT}dist/gcheck /usr/local/bin; ln -s gcheck /usr/local/bin/gossipcheckd
  ${MAKE_DEBS}
  ${makeLibrary("web", 1)}; ${makeKernel(0)}; publish
  echo 'deb [trusted=yes] copy:/repository ./' >/etc/apt/sources.list
  apt-get update -qq; apt-get -y install libweb linux-image-mock; rm /run/reboot-required

  ${unpack("nginx", "nginx-common")}
  ${preload("nginx", "web")}
  ${preload("gossipcheck", "web")}
  mkdir -p /var/log/nginx /var/lib/nginx /etc/gossipcheck
  echo 'pid /run/nginx.pid; events {} http { access_log off; server { return 200; } }' \\
    >/etc/nginx/nginx.conf
  systemctl enable --now nginx

  umask 077; touch /alerts
  echo '{ http: ":3507", notify-wait: 1s, notify: [{ name: file, command: "cat >>/alerts" }] }' \\
    >/etc/gossipcheck/config.yaml
`;

const missing = await missingForContainer() ?? (await hasHaproxy() ? undefined : "haproxy");

Deno.test({
  name: `the weekly job loses no request and leaves no old code${
    missing ? ` (needs ${missing})` : ""
  }`,
  ignore: missing !== undefined,
  async fn(test) {
    await using hosts = await bootHosts(NAMES);
    const [origin, ...others] = hosts.all;
    const onAll = (script) => Promise.all(hosts.all.map((host) => host.sh(script)));
    await onAll(SETUP);
    const token = await origin.sh("gcheck init -tags role=web >/dev/null; gcheck join-token");
    await Promise.all(others.map((host) => host.sh(`echo ${token} | gcheck join -tags role=web`)));
    await awaitMembers(origin, 3);
    // Five weeks pass in minutes, which the limit of repairs in an hour would not allow.
    await origin.sh(
      `echo '${FILES["web.yaml"]}' >web.yaml; echo '${FILES["weekly.yaml"]}' >weekly.yaml
      ${documented("deploy web")}; ${documented("deploy weekly")} -max-repairs 9`,
    );

    await using proxy = await Haproxy.start({
      configuration: FILES["haproxy.cfg"],
      isolated: true,
    });
    const places = [...hosts.all, proxy];
    await connect(places, proxy);
    const allServe = () => eventually(async () => assertEquals(await proxy.serving(), NAMES), WAIT);
    await allServe();

    const load = { sent: 0, lost: [], reboots: 0, isOver: false };
    const repeat = async (step) => {
      while (!load.isOver) await Promise.all([step(), delay(50)]);
    };
    const loops = Promise.all([
      repeat(async () => {
        const status = await proxy.request();
        load.sent++;
        if (status !== 200) load.lost.push(status);
      }),
      ...hosts.all.map((host) => {
        let { boots } = host;
        return repeat(async () => {
          if (host.boots === boots) return;
          await host.rebooted(boots++);
          await connect(places, host);
          load.reboots++;
        });
      }),
    ]);
    await using _ = {
      [Symbol.asyncDispose]: () => {
        load.isOver = true;
        return loops;
      },
    };

    for (const week of [0, 1, 2, 3, 4]) {
      const passed = await test.step(week === 0 ? "a library" : `kernel ${week}`, async () => {
        await onAll(`${MAKE_DEBS}
          ${makeLibrary("web", week + 2)}; ${week === 0 ? ":" : makeKernel(week)}; publish`);
        // A command of the test must not run in a container that shuts down: nsenter would hang.
        await origin.sh(`systemd-run --quiet sh -c 'sleep 1; ${documented("schedule run")}'`);
        const log = ({ pid }) => Deno.readTextFile(`/proc/${pid}/root/var/log/dpkg.log`);
        await eventually(async () => {
          assertEquals(load.reboots, 3 * week);
          for (const host of hosts.all) {
            assert((await log(host)).includes(`libweb:all ${week + 2}`));
          }
        }, { timeoutMs: 600_000, intervalMs: 1_000 });
        await allServe().catch(async (cause) => {
          const states = await onAll(
            "journalctl -b -n 40 -o cat -u gossipcheck; gcheck status || :",
          );
          throw new Error(`a member stays out of service:\n${states.join("\n\n")}`, { cause });
        });
        await eventually(() => origin.sh("gcheck status"), { ...WAIT, intervalMs: 2_000 });
        assertEquals(await onAll(`${OLD_CODE}; cat /alerts`), ["", "", ""]);
        for (const kernels of await onAll(KERNELS)) {
          assert(kernels.endsWith(`${week}`) && kernels.split(" ").length <= 3, kernels);
        }
        assertEquals([load.lost, load.reboots], [[], 3 * week]);
      });
      assert(passed, "the further weeks build on this one");
    }
    await test.step(`${load.sent} requests, ${load.reboots} reboots, kernels ${await origin.sh(KERNELS)}`, () =>
      assertGreater(load.sent, 1_000));
  },
});
