/**
 * The steps of the test on a real kernel, in their order. They share one machine, since boots are slow.
 * @module
 */
import { assertEquals, assertMatch, assertNotEquals } from "@std/assert";
import { assertRole, sshKey } from "../support/hosts/roles.ts";
import type { VirtualMachine } from "./machine.ts";

/** Makes SELinux enforce its policy, now and in each boot before the daemon starts. */
const ENFORCE = `
  printf '%s\\n' '[Unit]' Before=gossipcheck.service '[Service]' Type=oneshot \\
    'ExecStart=setsebool allow_execmem 1' 'ExecStart=setenforce 1' '[Install]' WantedBy=multi-user.target \\
    >/etc/systemd/system/enforce.service
  systemctl -q enable --now enforce`;

const DISKS = `
  mkfs.ext4 -q -F -L backup /dev/vda; mkfs.btrfs -q /dev/vdb; mkswap -q -L spare /dev/vdc
  mkfs.xfs -q -f /dev/vdd
  mkdir -p /srv/data /srv/cache /srv/unit /srv/quota; mount /dev/vdd /srv/quota
  mount /dev/vdb /srv/data; btrfs -q subvolume create /srv/data/one /srv/data/two; umount /srv/data
  mount -o subvol=one,noatime /dev/vdb /srv/data
  printf '%s\\n' 'LABEL=backup /srv/backup ext4 noatime,nofail 0 2' \\
    'tmpfs /srv/cache tmpfs size=1m, nosuid 0 0' 'tmpfs /srv/unit tmpfs noexec 0 0' >>/etc/fstab
  printf '%s\\n' '[Mount]' What=tmpfs Where=/srv/unit Type=tmpfs >/etc/systemd/system/srv-unit.mount
  systemctl daemon-reload`;

const mount = (path: string, fields: object) => ({ type: "mount", path, ...fields });
const parameter = (name: string, value: number) => ({ type: "kernel_param", name, value });
const file = (path: string, content: string) => ({
  type: "file_equals",
  path,
  content,
  mode: "0644",
});

const ROLE = {
  backup: mount("/srv/backup", { options: ["nodev"] }),
  shm: mount("/dev/shm", { source: "tmpfs", options: ["noexec"] }),
  data: mount("/srv/data", { source: "/dev/vdb", options: ["nosuid"] }),
  cache: mount("/srv/cache", { options: ["nodev"] }),
  swap: mount("none", { source: "LABEL=spare", filesystem: "swap", options: ["pri=5"] }),
  swappiness: parameter("vm.swappiness", 7),
  // Forwarding resets the next parameter.
  forward: parameter("net.ipv4.ip_forward", 1),
  redirects: { ...parameter("net.ipv4.conf.all.accept_redirects", 1), depends_on: "forward" },
};
const QUOTA = mount("/srv/quota", { source: "/dev/vdd", options: ["pquota"] });

/** Prints what the kernel says of all that the role manages. */
const SHOW = `
  for path in /srv/backup /dev/shm /srv/data /srv/cache; do
    echo "$(findmnt -rno SOURCE $path) $(findmnt -no OPTIONS $path | tr , '\\n' | grep -E '^(no|size=)' | xargs)"
  done
  awk 'NR > 1 { print $1, $5 }' /proc/swaps
  sysctl -n vm.swappiness net.ipv4.ip_forward net.ipv4.conf.all.accept_redirects | xargs`;

const WANTED = [
  "/dev/vda nodev noatime",
  "tmpfs nosuid nodev noexec",
  "/dev/vdb[/one] nosuid noatime",
  "tmpfs nosuid nodev size=1024k",
  "/dev/vdc 5",
  "7 1 1",
].join("\n");

/** A service that copies its two files to /run at its start. While /run/hold exists, its start waits. */
const SHOP = `
  mkdir /etc/shop; echo old | tee /etc/shop/a >/etc/shop/b
  printf '%s\\n' '[Service]' 'ExecStart=sleep infinity' \\
    "ExecStartPre=sh -c 'cat /etc/shop/a /etc/shop/b >/run/shop; while [ -e /run/hold ]; do sleep 1; done'" \\
    '[Install]' WantedBy=multi-user.target >/etc/systemd/system/shop.service
  systemctl -q enable --now shop; sync`;

const SHOP_CHANGE = {
  a: file("/etc/shop/a", "new\n"),
  b: file("/etc/shop/b", "new\n"),
  shop: { type: "service", name: "shop", running: true, restart_after: ["a", "b"] },
};

/** Waits for a condition for five minutes of the guest's clock. */
const until = (condition: string) =>
  `for _ in $(seq 150); do if ${condition}; then exit; fi; sleep 2; done; exit 1`;
/** No boot waits for a mount with nofail. */
const BOOTED = until('[ -z "$(systemctl list-jobs --no-legend)" ]');

/** By their names. */
export const STEPS: Readonly<Record<string, (machine: VirtualMachine) => Promise<void>>> = {
  async "the installer names the boolean of SELinux, with which it works"(machine) {
    const install = "GOSSIPCHECK_BUILD=/root/gossipcheck sh /root/install.sh 2>&1";
    assertMatch(
      await machine.sh(`setenforce 1; if ${install}; then exit 1; fi`),
      /^install.sh: .* SELinux denies .* run "setsebool -P allow_execmem 1": nothing was installed$/,
    );
    await machine.sh(`setsebool allow_execmem 1; ${install}`);
  },

  async "init names that boolean while SELinux is permissive"(machine) {
    assertMatch(
      await machine.sh("setenforce 0; setsebool allow_execmem 0; gcheck init 2>&1"),
      /warning: .* run "setsebool -P allow_execmem 1"/,
    );
  },

  async "with SELinux enforcing, the daemon starts and labels new files"(machine) {
    await machine.sh(`${ENFORCE}; systemctl restart gossipcheck; rm /etc/exports`);
    await assertRole(machine, {
      exports: file("/etc/exports", "/export 127.0.0.1(rw,root_squash,fsid=0,no_subtree_check)\n"),
      anna: { type: "user", name: "anna", ssh_keys: sshKey(1) },
    }, /^repaired/);
    assertEquals(
      await machine.sh(`getenforce
        stat -c %C /etc/exports /etc/shadow ~anna/.ssh/authorized_keys | cut -d : -f 3`),
      "Enforcing\nexports_t\nshadow_t\nssh_home_t",
    );
  },

  async "files are written to NFS with root_squash"(machine) {
    await machine.sh(`install -d -m 777 /export /share; modprobe nfsd
      mkdir -p /etc/nfs.conf.d; printf '%s\\n' '[nfsd]' grace-time=10 lease-time=10 >/etc/nfs.conf.d/a.conf
      systemctl start nfs-server; mount -t nfs4 127.0.0.1:/ /share; echo old >/share/old`);
    const role = { fresh: file("/share/fresh", "1\n"), old: file("/share/old", "2\n") };
    await assertRole(machine, role, /^repaired/);
    assertEquals(
      await machine.sh("umount /share; cd /export; ls -A; cat *; stat -c %U *"),
      "fresh\nold\n1\n2\nnobody\nnobody",
    );
  },

  async "a wrong mount does not pass, and leaves /etc/fstab alone"(machine) {
    const before = await machine.sh(`${DISKS}; cat /etc/fstab`);
    await assertRole(machine, {
      device: mount("/srv/backup", { source: "LABEL=bakcup", recheck: "1s" }),
      subvolume: mount("/srv/data", { source: "/dev/vdb", options: ["subvol=two"] }),
      unit: mount("/srv/unit", { options: ["noexec"] }),
    }, {
      device: /^fail: mount: .*LABEL=.?bakcup/,
      subvolume: /^refused: .* has subvol=.one, not subvol=two/,
      unit: /^refused: .*srv-unit.mount drops noexec at the next boot/,
    });
    assertEquals(await machine.sh("cat /etc/fstab"), before);
  },

  async "the repairs of mounts, swap and kernel parameters take effect"(machine) {
    await assertRole(machine, ROLE, /^repaired/);
    assertEquals(await machine.sh(SHOW), WANTED);
  },

  async "a quota of XFS does not pass before it is in force"(machine) {
    await assertRole(machine, { quota: { ...QUOTA, recheck: "1s" } }, /^fail: .*\/etc\/fstab/);
    await assertRole(machine, { quota: QUOTA }, /^refused: .* reboot, or unmount it/);
  },

  async "patch installs a kernel, and reboots into it"(machine) {
    const old = await machine.sh("uname -r");
    // apt would keep the kernel back, since the repository lacks what it recommends.
    const sent = await machine.sh(`echo 'APT::Install-Recommends false;' >/etc/apt/apt.conf.d/lean
      gcheck patch -nodes '*' -reboot -no-wait`);
    await machine.rebootDuring(`gcheck results -v -timeout 30m ${sent} || :; sleep 300`);
    await machine.sh(BOOTED);
    assertNotEquals(await machine.sh("uname -r"), old);
    assertMatch(await machine.sh(`gcheck results -timeout 10m ${sent}`), /linux-image-[^]*PASS/);
  },

  async "after that boot, the kernel has all that has passed"(machine) {
    assertEquals(await machine.sh(SHOW), WANTED);
    assertMatch(
      await machine.sh("getenforce; findmnt -no OPTIONS /srv/quota"),
      /^Enforcing\n.*prjquota/,
    );
    await assertRole(machine, { ...ROLE, quota: QUOTA }, "pass");
  },

  async "a power cut keeps a finished repair, and rolls an unfinished change back"(machine) {
    await machine.sh(SHOP);
    await assertRole(machine, { done: file("/etc/done", "whole\n") }, /^repaired/);
    const checks = Object.entries(SHOP_CHANGE).map((
      [name, each],
    ) => [name, { ...each, repair: true }]);
    const batch = await machine.sh(`touch /run/hold; gcheck check - -format json -no-wait <<'END'
${JSON.stringify(Object.fromEntries(checks))}
END`);
    await machine.sh(until("grep -q new /run/shop"));
    await machine.cutPower();
    await machine.sh(BOOTED);
    await machine.sh(until('[ "$(cat /etc/shop/* /run/shop | xargs)" = "old old old old" ]'));
    assertMatch(await machine.sh(`! gcheck results -timeout 10m ${batch}`), /interrupted/);
    assertEquals(await machine.sh("cat /etc/done; ls -A /etc/shop"), "whole\na\nb");
    await assertRole(machine, SHOP_CHANGE, { a: /^repaired/, b: /^repaired/, shop: "pass" });
    assertEquals(await machine.sh("cat /run/shop"), "new\nnew");
  },
};
