/** The check types that look at the machine, on a fake host. */
import {
  assertOutcomes,
  assertRefused,
  type BadValue,
  type Case,
} from "../../../tests/support/samples/check_cases.ts";
import { FakeHost } from "../../../tests/support/fakes/fake_host.ts";
import { HostError } from "../../base/errors.ts";

const NO_MATCHER = 'a matcher needs exactly one name, such as {"not": 5}; this has 0 of them';

const BAD_VALUES: readonly BadValue[] = [
  ["disk", "path", "", "must not be empty"],
  ["disk", "free", 10, 'is "10"; expected a comparison such as ">10%" or ">=2G"'],
  ["disk", "used", "90 percent", 'is "90 percent"; expected a comparison such as ">10%" or ">=2G"'],
  ["disk", "size", "5%", 'is "5%"; expected a comparison such as ">=2G"'],
  ["disk", "inodes_free", "x", 'is "x"; expected a comparison such as ">10%" or ">=5"'],
  ["disk", "inodes_used", true, "must be a comparison, not a boolean"],
  ["disk", "mount", {}, NO_MATCHER],
  ["memory", "available", "2", 'is "2"; expected a comparison such as ">10%" or ">=2G"'],
  ["memory", "used", "<x", 'is "<x"; expected a comparison such as ">10%" or ">=2G"'],
  ["memory", "size", "4 apples", 'is "4 apples"; expected a comparison such as ">=2G"'],
  ["swap", "used", [], "must be a comparison, not an array"],
  ["swap", "free", "5%", 'is "5%"; expected a comparison such as ">=2G"'],
  ["swap", "size", "", 'is ""; expected a comparison such as ">=2G", in quotes'],
  ["load", "load1", "2x", 'is "2x"; expected a comparison such as ">=5"'],
  ["load", "load5", "<50%", 'is "<50%"; expected a comparison such as ">=5"'],
  ["load", "load15", null, "must be a comparison, not null"],
  ["load", "per_core", "yes", "must be true or false, not a string"],
  ["uptime", "time", "<90", 'is "<90"; expected a comparison such as "<30s"'],
  [
    "kernel_param",
    "name",
    "ip_forward",
    'is "ip_forward"; expected a name such as "net.ipv4.ip_forward"',
  ],
  ["kernel_param", "name", "a/../b", 'is "a/../b"; expected a name such as "net.ipv4.ip_forward"'],
  [
    "kernel_param",
    "value",
    {},
    NO_MATCHER,
  ],
  ["mount", "path", "", "must not be empty"],
  ["mount", "source", {}, NO_MATCHER],
  ["mount", "filesystem", {}, NO_MATCHER],
  ["mount", "options", {}, NO_MATCHER],
  ["mount", "absent", 1, "must be true or false, not a number"],
  ["user", "name", " ", "must not be blank"],
  ["user", "uid", {}, NO_MATCHER],
  ["user", "gid", {}, NO_MATCHER],
  ["user", "groups", {}, NO_MATCHER],
  ["user", "home", {}, NO_MATCHER],
  ["user", "shell", {}, NO_MATCHER],
  ["user", "absent", "no", "must be true or false, not a string"],
  ["group", "name", "a\nb", "contains a control character, which is not allowed in a name"],
  ["group", "gid", {}, NO_MATCHER],
  ["group", "members", {}, NO_MATCHER],
  ["group", "absent", "no", "must be true or false, not a string"],
  ["package", "name", "", "must not be empty"],
  ["package", "name", "php[8", 'is "php[8"; expected a set such as [0-9] after "["'],
  ["package", "version", 1.2, 'must be a string such as ">=1.2", not 1.2'],
  ["package", "version", ">=1 2", 'is ">=1 2"; expected a version such as "1.2-3" or ">=1.2,<2"'],
  ["package", "version", "$(id)", 'is "$(id)"; expected a version such as "1.2-3" or ">=1.2,<2"'],
  ["package", "absent", "no", "must be true or false, not a string"],
  ["service", "name", "ssh*", 'is "ssh*"; expected a name such as "sshd" or "fstrim.timer"'],
  ["service", "name", "../x", 'is "../x"; expected a name such as "sshd" or "fstrim.timer"'],
  ["service", "running", "yes", "must be true or false, not a string"],
  ["service", "failed", "no", "must be true or false, not a string"],
  ["service", "enabled", 1, "must be true or false, not a number"],
  ["service", "absent", 1, "must be true or false, not a number"],
  ["failed_units", "except", "a b", 'is "a b"; expected a name such as "sshd" or "fstrim.timer"'],
  ["listening", "port", 0, "is 0; expected a whole number from 1 to 65535"],
  [
    "listening",
    "protocol",
    "sctp",
    'is "sctp"; expected "tcp" or "udp" or "tcp4" or "tcp6" or "udp4" or "udp6"',
  ],
  ["listening", "address", {}, NO_MATCHER],
  ["listening", "process", {}, NO_MATCHER],
  ["listening", "absent", 1, "must be true or false, not a number"],
  [
    "interface",
    "name",
    "eth0/x",
    'is "eth0/x"; expected a name of at most 15 bytes such as "eth0"',
  ],
  ["interface", "up", "yes", "must be true or false, not a string"],
  ["interface", "mtu", {}, NO_MATCHER],
  ["interface", "addresses", {}, NO_MATCHER],
  ["interface", "absent", 1, "must be true or false, not a number"],
  ["reboot_required", "required", "no", "must be true or false, not a string"],
];

Deno.test("bad values of fields are refused with their place and what was expected", () =>
  assertRefused(BAD_VALUES));

Deno.test("disk compares space and inodes as df shows them", async () => {
  const host = new FakeHost();
  const GiB = 2 ** 30;
  const data = {
    mountPoint: "/data",
    totalBytes: 100 * GiB,
    freeBytes: 25 * GiB,
    availableBytes: 20 * GiB,
    totalInodes: 1_000,
    freeInodes: 30,
  };
  host.fileSystems.set("/data/db", data).set("/data", data)
    .set("/btrfs", { ...data, totalInodes: 0, freeInodes: 0 });
  await assertOutcomes("disk", {
    host,
    cases: [
      [{ path: "/data/db", free: ">=20G", used: "<79%", size: "100G" }, "pass"],
      [{ path: "/data", free: { gt: 21 }, mount: "/data" }, "pass"],
      [{ path: "/data", free: ">25%,<30G" }, "/data: free is 20G (21.1%), expected >25%,<30G"],
      [
        { path: "/data/db", mount: "/data/db", inodes_free: ">5%", inodes_used: "<900" },
        '/data/db on /data: mount is "/data", expected "/data/db"; inodes_free is 30 (3%), ' +
        "expected >5%; inodes_used is 970 (97%), expected <900",
      ],
      [{ path: "/btrfs", inodes_free: ">5%", inodes_used: "<90%" }, "pass"],
      [{ path: "/nope", free: ">5%" }, "/nope does not exist"],
    ],
  });
});

const MEMINFO = `MemTotal:        8388608 kB
MemFree:          524288 kB
MemAvailable:    2097152 kB
SwapTotal:       1048576 kB
SwapFree:         943718 kB
`;

Deno.test("memory counts what caches can give back", async () => {
  const host = new FakeHost();
  host.kernelTexts.set("/proc/meminfo", MEMINFO);
  await assertOutcomes("memory", {
    host,
    cases: [
      [{ available: ">=25%,<=2G", used: "<=75%", size: "8G" }, "pass"],
      [{ available: ">50%" }, "memory: available is 2G (25%), expected >50%"],
      [{ size: ">=16G" }, "memory: size is 8G, expected >=16G"],
    ],
  });
  host.kernelTexts.set("/proc/meminfo", "MemTotal: 8388608 kB\n");
  const old = "error: /proc/meminfo has no MemAvailable; this type needs Linux 3.14 or later";
  await assertOutcomes("memory", { host, cases: [[{ available: ">1%" }, old]] });
});

Deno.test("swap: what is used of it, and none at all", async () => {
  const host = new FakeHost();
  host.kernelTexts.set("/proc/meminfo", MEMINFO);
  await assertOutcomes("swap", {
    host,
    cases: [
      [{ used: "<20%", free: ">900M", size: "1G" }, "pass"],
      [{ used: "<5%" }, "swap: used is 102.4M (10%), expected <5%"],
      [{ size: 0 }, "swap: size is 1G, expected 0"],
    ],
  });
  host.kernelTexts.set("/proc/meminfo", "SwapTotal: 0 kB\nSwapFree: 0 kB\n");
  await assertOutcomes("swap", { host, cases: [[{ used: "<5%", size: 0 }, "pass"]] });
});

Deno.test("load is that of a core, or of the whole machine", async () => {
  const host = new FakeHost();
  host.kernelTexts.set("/proc/loadavg", "6.00 3.00 0.50 2/345 6789")
    .set("/proc/stat", "cpu  1 2 3\ncpu0 1 2 3\ncpu1 1 2 3\nintr 5\n");
  await assertOutcomes("load", {
    host,
    cases: [
      [{ load1: "<=3", load5: 1.5, load15: "<1" }, "pass"],
      [
        { load1: "<2", load5: "<1" },
        "load per core: load1 is 3.00, expected <2; load5 is 1.50, expected <1",
      ],
      [{ load1: "<6", per_core: false }, "load: load1 is 6.00, expected <6"],
    ],
  });
});

Deno.test("uptime is compared in every unit", async () => {
  const host = new FakeHost();
  const cases = (reason: string): Case[] => [[{ time: ">=10m,<1d" }, reason]];
  host.kernelTexts.set("/proc/uptime", "600.95 1000.00");
  await assertOutcomes("uptime", { host, cases: cases("pass") });
  host.kernelTexts.set("/proc/uptime", "59.99 100.00");
  await assertOutcomes("uptime", { host, cases: cases("uptime: time is 59s, expected >=10m,<1d") });
  host.kernelTexts.set("/proc/uptime", "86400.00 100.00");
  await assertOutcomes("uptime", { host, cases: cases("uptime: time is 24h, expected >=10m,<1d") });
  host.kernelTexts.set("/proc/uptime", "864000.00 100.00");
  await assertOutcomes("uptime", { host, cases: cases("uptime: time is 10d, expected >=10m,<1d") });
});

Deno.test("kernel_param reads what sysctl shows", async () => {
  const host = new FakeHost();
  host.kernelTexts.set("/proc/sys/net/ipv4/tcp_rmem", "4096\t131072\t6291456\n")
    .set("/proc/sys/net/ipv4/conf/eth0.1/forwarding", "1\n")
    .set("/proc/sys/kernel/ostype", "Linux\n")
    .set("/proc/sys/net/secret", new HostError("permission denied"));
  await assertOutcomes("kernel_param", {
    host,
    cases: [
      [{ name: "net.ipv4.tcp_rmem", value: "4096 131072 6291456" }, "pass"],
      [{ name: "net/ipv4/conf/eth0.1/forwarding", value: { gt: 0 } }, "pass"],
      [{ name: "net.ipv4.conf.eth0/1.forwarding", value: 1 }, "pass"],
      [
        { name: "net.ipv4.tcp_rmem", value: { "have-prefix": "8" } },
        'kernel parameter net.ipv4.tcp_rmem: value is "4096 131072 6291456", expected a string that begins with "8"',
      ],
      [{ name: "net.none", value: 1 }, "kernel parameter net.none does not exist"],
      [
        { name: "net.secret", value: 1 },
        "error: permission denied",
      ],
    ],
  });
});

Deno.test("mount finds what is visible at a path", async () => {
  const host = new FakeHost();
  host.kernelTexts.set(
    "/proc/self/mountinfo",
    `29 1 8:1 / / rw,relatime shared:1 - ext4 /dev/sda1 rw,errors=remount-ro
30 29 0:5 / /a\\040b\\134c rw - proc proc rw
31 29 8:17 / /data rw,relatime shared:2 master:1 - xfs /dev/sdb1 rw
33 29 0:41 / /data/old rw - tmpfs old rw,context="a:c1,c2"
34 29 0:42 / /new rw - tmpfs new rw,context="a:c1,c2"
32 31 0:40 / /data ro,noexec shared:3 - nfs4 nas:/vol/data rw,vers=4.2
`,
  );
  const space = { totalBytes: 1_000, freeBytes: 254, availableBytes: 200 };
  host.fileSystems.set("/", { mountPoint: "/", ...space, totalInodes: 0, freeInodes: 0 });
  await assertOutcomes("mount", {
    host,
    cases: [
      [{ path: "/", source: "/dev/sda1", filesystem: "ext4", options: ["relatime"] }, "pass"],
      [{ path: "/data/", source: "nas:/vol/data", options: ["noexec", "vers=4.2"] }, "pass"],
      [{ path: "/data", options: ["ro", { not: "rw" }], vfs_options: ["ro", "noexec"] }, "pass"],
      [{ path: "/data", fs_options: { "consist-of": ["rw", "vers=4.2"] } }, "pass"],
      [
        { path: "/data", vfs_options: "vers=4.2" },
        'mount /data: vfs_options is ["ro","noexec"], expected a list with "vers=4.2"',
      ],
      [{ path: "/", usage: 75 }, "pass"],
      [{ path: "/", usage: { lt: 75 } }, "mount /: usage is 75, expected a number less than 75"],
      [{ path: "/a b\\\\c", filesystem: "proc" }, "pass"],
      [{ path: "/data/old", absent: true }, "pass"],
      [{ path: "/new", options: 'context="a:c1,c2"' }, "pass"],
      [{ path: "/dat" }, "mount /dat does not exist"],
      [{ path: "/dat", absent: true }, "pass"],
      [{ path: "/data", absent: true }, "mount /data exists"],
      [
        { path: "/", filesystem: "xfs", options: { not: { "contain-element": "rw" } } },
        'mount /: filesystem is "ext4", expected "xfs"; options is ["rw","relatime","errors=remount-ro"], ' +
        'expected anything but a list with "rw"',
      ],
    ],
  });
});

Deno.test("user and group compare accounts", async () => {
  const host = new FakeHost();
  host.passwd += "\nsync:x:4:999::/bin:/bin/sync";
  await assertOutcomes("user", {
    host,
    cases: [
      [{ name: "www", uid: 33, gid: 33, home: "/srv", shell: "/bin/false" }, "pass"],
      [{ name: "www", groups: ["adm"] }, "pass"],
      [{ name: "www", groups: "adm" }, "pass"],
      [{ name: "www", groups: { "consist-of": ["www", "adm"] } }, "pass"],
      [{ name: "sync", groups: "999" }, "pass"],
      [{ name: "www", shell: "/bin/sh" }, 'user "www": shell is "/bin/false", expected "/bin/sh"'],
      [{ name: "eve" }, 'user "eve" does not exist'],
      [{ name: "eve", absent: true }, "pass"],
      [{ name: "www", absent: true }, 'user "www" exists'],
    ],
  });
  await assertOutcomes("group", {
    host,
    cases: [
      [{ name: "adm", gid: 4, members: ["root"] }, "pass"],
      [
        { name: "adm", members: { "consist-of": ["root"] } },
        'group "adm": members is ["www","root"], expected a list of just "root"',
      ],
      [{ name: "wheel" }, 'group "wheel" does not exist'],
      [{ name: "wheel", absent: true }, "pass"],
    ],
  });
});

Deno.test("package asks the package manager which version is the newer one", async () => {
  const host = new FakeHost();
  const packages = "vim 9.0-1\nlinux 6.1-1\nlinux 6.12-1\n" +
    "apache 1:2.4.57+dfsg-2ubuntu1\nnext 3.0~rc2-1\nssh 1:9.2p1-2\n";
  host.inspections.set("", `dpkg\n${packages}`).set("dpkg 9.0-1 9-1", ">")
    .set("dpkg 9.0-1 10-1", "<").set("dpkg 9.0-1 11-1", { code: 2, output: "" })
    .set("dpkg 6.1-1 6.5-1", "<").set("dpkg 6.12-1 6.5-1", ">");
  const cases: Case[] = [
    [{ name: "vim" }, "pass"],
    [{ name: "vim", version: ">=9,<10" }, "pass"],
    [{ name: "vim", version: "<9,<10" }, 'package "vim": version is 9.0-1, expected <9,<10'],
    [{ name: "linux", version: "> 6.5" }, "pass"],
    [
      { name: "linux", version: "6.5" },
      'package "linux": version is 6.1-1 and 6.12-1, expected 6.5',
    ],
    [
      { name: "linux", version: { "match-regexp": "^7" } },
      'package "linux": version is 6.1-1 and 6.12-1, expected a string that matches /^7/',
    ],
    [{ name: "apache", version: { "semver-constraint": "2.4.x" } }, "pass"],
    [{ name: "apache", version: { "semver-constraint": ">=2.4.57 <2.4.58" } }, "pass"],
    [
      { name: "apache", version: { not: { "semver-constraint": "<=2.4.57" } } },
      'package "apache": version is 1:2.4.57+dfsg-2ubuntu1, expected anything but a version of ' +
      "the range <=2.4.57",
    ],
    [
      { name: "next", version: { "semver-constraint": ">=3.0.0" } },
      'package "next": version is 3.0~rc2-1, expected a version of the range >=3.0.0',
    ],
    [{ name: "next", version: { "semver-constraint": ">3.0.0-rc.1 <3.0.0" } }, "pass"],
    [
      { name: "ssh", version: { "semver-constraint": ">=9.0.0" } },
      'error: the version "1:9.2p1-2" contains no semantic version such as 1.2.3; let the package ' +
      'manager compare it: "version": ">=1.2,<2"',
    ],
    [{ name: "linux", versions: { "consist-of": ["6.12-1", "6.1-1"] } }, "pass"],
    [
      { name: "vim", versions: { "have-len": 2 }, version: ">=10" },
      'package "vim": versions is ["9.0-1"], expected a length of 2',
    ],
    [{ name: "vi" }, 'package "vi" does not exist'],
    [{ name: "vi", absent: true, version: ">1" }, "pass"],
    [{ name: "vim", absent: true }, 'package "vim" exists'],
    [{ name: "vim", absent: true, version: ">=10" }, "pass"],
    [{ name: "vim", absent: true, versions: "8.0-1" }, "pass"],
    [{ name: "*i?u*", absent: true }, 'package "*i?u*" exists: linux 6.1-1, linux 6.12-1'],
    [{ name: "v[!i]m" }, 'package "v[!i]m" does not exist'],
    [
      { name: "vim", version: "11" },
      "error: dpkg cannot compare the versions 9.0-1 and 11: exit code 2",
    ],
  ];
  await assertOutcomes("package", { host, cases });
  const none = "error: this host has no package manager; expected dpkg, rpm, apk or pacman";
  host.inspections.set("", "\n");
  await assertOutcomes("package", { host, cases: [[{ name: "vim" }, none]] });
  host.inspections.set("", "rpm\n");
  const failed = "error: the database of rpm has no packages";
  await assertOutcomes("package", { host, cases: [[{ name: "vim" }, failed]] });
});

Deno.test("service: running unless only enabled is asked for", async () => {
  const host = new FakeHost();
  const answers = {
    sshd: "ActiveState=active\nUnitFileState=enabled\n",
    cups: "ActiveState=failed\nUnitFileState=enabled\n",
    nfs: "ActiveState=inactive\nUnitFileState=disabled\n",
    ntp: "OpenRC=0\nLink=/etc/runlevels/default/ntp\n",
    halt: "Script=3\nLink=/etc/rc0.d/S90halt\nLink=/etc/rc.d/rc6.d/S90halt\n",
    none: { code: 3, output: "" },
  };
  for (const [name, answer] of Object.entries(answers)) {
    const args = `${name} ${name}.service`;
    host.inspections.set(args, answer).set(`${args} unless-active`, answer);
  }
  await assertOutcomes("service", {
    host,
    cases: [
      [{ name: "sshd" }, "pass"],
      [{ name: "sshd", running: true, enabled: true }, "pass"],
      [{ name: "cups", enabled: true }, "pass"],
      [{ name: "cups" }, "service cups: running is false (failed), expected true"],
      [{ name: "nfs", running: false, enabled: false }, "pass"],
      [
        { name: "sshd", running: false, enabled: false },
        "service sshd: running is true (active), expected false; enabled is true, expected false",
      ],
      [{ name: "none" }, "service none does not exist"],
      [{ name: "none", running: false, enabled: false, optional: true }, "pass"],
      [
        { name: "none", optional: true },
        "service none: running is false (does not exist), expected true",
      ],
      [{ name: "none", absent: true, optional: true }, "pass"],
      [{ name: "ntp", enabled: true, runlevels: { equal: ["default"] } }, "pass"],
      [{ name: "halt", enabled: false, runlevels: ["0", "6"] }, "pass"],
      [{ name: "nfs", runlevels: "3" }, 'service nfs: runlevels is [], expected a list with "3"'],
      [{ name: "none", absent: true }, "pass"],
      [{ name: "sshd", absent: true }, "service sshd exists"],
      [{ name: "odd" }, "error: the state of odd is not known: exit code 1"],
    ],
  });
});

Deno.test("disk: a device stands for the file system on it", async () => {
  const host = new FakeHost();
  const space = (freeBytes: number) => ({ totalBytes: 100, freeBytes, availableBytes: freeBytes });
  host.kernelTexts.set("/sys/class/block/sda1/dev", "8:1\n").set(
    "/proc/self/mountinfo",
    "1 0 8:1 / / rw - ext4 /dev/root rw\n2 1 0:40 / /data rw - btrfs /dev/mapper/data rw",
  );
  host.links.set("/dev/mapper/data", "/dev/dm-0");
  host.links.set("/srv/disk", "/dev/dm-0");
  for (const path of ["/dev/sda1", "/dev/dm-0", "/dev/sdc", "/srv/disk"]) {
    host.files.set(path, "");
    host.statuses.set(path, { type: "block-device" });
    host.fileSystems.set(path, { mountPoint: "/dev", ...space(100) });
  }
  host.fileSystems.set("/", { mountPoint: "/", ...space(50) });
  host.fileSystems.set("/data", { mountPoint: "/data", ...space(0) });
  await assertOutcomes("disk", {
    host,
    cases: [
      [{ path: "/dev/sda1", used: "=50%" }, "pass"],
      [{ path: "/dev/dm-0", used: "=100%" }, "pass"],
      [{ path: "/srv/disk", used: "=100%" }, "pass"],
      [{ path: "/dev/sdc", free: ">10%" }, "/dev/sdc is not mounted"],
    ],
  });
});
