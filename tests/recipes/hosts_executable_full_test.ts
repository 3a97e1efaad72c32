/** The recipes of docs/guide/host-recipes.md, with the real programs. */
import { assertEquals, assertMatch } from "@std/assert";
import { INSTALL_PODMAN } from "../roles/profiles.ts";
import { assertPasses, run, save, startMember } from "../roles/role_runs.ts";
import { containerTest, succeeds } from "../support/hosts/container_checks.ts";
import { stepsOf } from "../support/hosts/document.ts";
import { extendedRoot } from "../support/hosts/extended_root.ts";
import { commandOf, PROJECT } from "../support/programs.ts";

const BARE = {
  boot: true,
  root: () =>
    extendedRoot("chores", {
      installed: ["podman", "crun", "iproute2"],
      offered: ["locales", "kmod", "python3-venv", "python3-wheel-whl"],
    }),
};
const RECIPES = stepsOf(Deno.readTextFileSync(`${PROJECT}docs/guide/host-recipes.md`));

/** Copies the files of the page to /recipe, and installs the executable. */
async function prepare(host) {
  for (const { name, content } of RECIPES) await save(host, `/recipe/${name}`, content);
  await host.sh(
    `for name in gcheck gossipcheckd; do ln -s ${
      commandOf("gcheck", []).program
    } /usr/local/bin/$name; done`,
  );
}

async function assertConverges(host, name, parameters = {}) {
  await assertPasses(host, `/recipe/${name}`, parameters);
  assertEquals(Object.keys(await assertPasses(host, `/recipe/${name}`, parameters)), ["pass"]);
}

containerTest("the recipes set up a host, and correct it", async (host, test) => {
  await prepare(host);
  await startMember(host, "-name", "web-1");

  await test.step("time zone, locale and host name", async () => {
    await assertConverges(host, "basics.yaml");
    const ask =
      "date -d @0 +%Z; . /etc/default/locale; LC_ALL=$LANG locale int_curr_symbol; hostname; hostname -i";
    assertEquals((await host.sh(ask)).split(/\s+/), ["CET", "GBP", "web-1", "127.0.1.1"]);
    const wrong = await run(host, "/recipe/basics.yaml", [{
      zone: "Mars/Base",
      locale: "xx_XX.UTF-8",
    }]);
    assertEquals(wrong.ends.fail.sort(), ["locale", "time zone"]);
    assertEquals(await succeeds(host, "grep xx_XX /etc/locale.gen /etc/default/locale"), false);
  });

  await test.step("kernel modules", async () => {
    // A container must load no module. The real modprobe decides from a made-up kernel, in which only the
    // loading is imitated.
    await host.sh(`apt-get install -qy kmod; mount -t tmpfs kernel /sys; mkdir /sys/module
      mkdir -p /lib/modules/$(uname -r); cd /lib/modules/$(uname -r)
      echo kernel/overlay.ko >modules.builtin; cp /bin/true br_netfilter.ko; depmod
      echo 'install br_netfilter mkdir /sys/module/br_netfilter && echo live >/sys/module/br_netfilter/initstate' >/etc/modprobe.d/test.conf`);
    await assertConverges(host, "modules.yaml");
    assertEquals(
      await host.sh("ls /sys/module; cat /etc/modules-load.d/[bo]*"),
      "br_netfilter\nbr_netfilter\noverlay",
    );
    const { ends } = await run(host, "/recipe/modules.yaml", [{ modules: ["typo"] }]);
    await host.sh("umount /sys");
    assertEquals([ends.fail, ends.skipped], [["typo is loaded"], ["typo at boot"]]);
  });

  await test.step("a virtual environment", async () => {
    await host.sh(
      `apt-get install -qy python3-wheel-whl; echo wheel==0.38.4 >/recipe/requirements.txt
      printf '[global]\\nno-index=1\\nfind-links=/usr/share/python-wheels\\n' >/etc/pip.conf`,
    );
    for (
      const damage of [":", "/opt/shop/venv/bin/pip uninstall -y wheel", "rm -r /opt/shop/venv/lib"]
    ) {
      await host.sh(damage);
      await assertConverges(host, "venv.yaml");
      assertEquals(await host.sh("/opt/shop/venv/bin/wheel version"), "wheel 0.38.4");
    }
    await host.sh("echo wheel==99 >/recipe/requirements.txt");
    assertEquals((await run(host, "/recipe/venv.yaml", [{}])).ends.fail, ["libraries"]);
  });
}, BARE);

const SHOP = {
  user: { type: "user", name: "shop", repair: true },
  unit: {
    type: "file_equals",
    path: "/etc/systemd/system/shop.service",
    content: "[Service]\nExecStart=sleep infinity\n[Install]\nWantedBy=multi-user.target\n",
    mode: "0644",
    repair: true,
  },
  runs: {
    type: "service",
    name: "shop",
    running: true,
    enabled: true,
    restart_after: "unit",
    repair: true,
  },
};

containerTest("a retired host keeps what the page says", async (host) => {
  await prepare(host);
  const key = {
    type: "file_equals",
    path: "/etc/shop.key",
    content: "{{secrets.shop}}",
    mode: "0600",
    repair: true,
  };
  await save(host, "/shop.json", JSON.stringify({ ...SHOP, key }));
  await host.sh(`gcheck init -node-name web-1 -advertise 127.0.0.1:3505
    install -Dm600 /dev/null /etc/gossipcheck/secrets/own
    printf Zq81-marker | gcheck secret set shop -nodes web-1
    gcheck schedule add shop -file /shop.json -every 1h -wait
    sh -e /recipe/retire.sh`);
  assertEquals(
    await host.sh("systemctl is-active gossipcheck shop || systemctl is-enabled gossipcheck || :"),
    "inactive\ninactive\ndisabled",
  );
  assertEquals(await host.sh("grep -rl Zq81-marker /etc /var/lib/gossipcheck"), "/etc/shop.key");
  await host.sh("id shop; ls /var/lib/gossipcheck/*/state.db /var/lib/gossipcheck/*/audit.log");
  assertEquals(
    await host.sh("find /etc/gossipcheck -type f"),
    "/etc/gossipcheck/secrets/own",
  );
}, BARE);

containerTest("a trial in a container judges a role, and leaves nothing", async (host) => {
  await prepare(host);
  // The test has no registry, so the base image is a copy of this root.
  await host.sh(`${INSTALL_PODMAN}
    printf 'netns="host"\\ncgroups="disabled"\\ncgroupns="private"\\n' >>containers.conf
    tar c -C / --one-file-system --anchored --exclude=./var/lib/containers --exclude=./usr/local/bin/* \\
      --exclude=./root/* --exclude=./opt/*/*.deb --exclude=./usr/bin/podman --exclude=./usr/lib/python3* . |
      podman import -q - debian:12`);
  const attempt = async (role) => {
    await save(host, "/recipe/web.json", JSON.stringify(role));
    // The inner systemd manages the cgroup in which it starts, so that must be a unit of this container.
    const unit = [
      "--quiet",
      "--wait",
      "--pipe",
      "--same-dir",
      "-pDelegate=yes",
      "-EBUILDAH_ISOLATION=chroot",
    ];
    const { code, stdout, stderr } = await host.run({
      program: "systemd-run",
      args: [...unit, "sh", "try-role.sh", "web.json"],
      directory: "/recipe",
    });
    assertEquals(await host.sh("podman ps -aq; getent passwd shop || :"), "");
    return `${code} ${stdout}${stderr}`;
  };
  assertMatch(await attempt(SHOP), /^0 .*repaired/s);
  const unit = { ...SHOP.unit, content: SHOP.unit.content.replace("sleep", "false") };
  assertMatch(await attempt({ ...SHOP, unit }), /^1 .*FAIL/s);
}, BARE);
