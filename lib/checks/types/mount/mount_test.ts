import { assertEquals, assertMatch } from "@std/assert";
import { FakeHost } from "../../../../tests/support/fakes/fake_host.ts";
import { plan, probeOn, table } from "../../../../tests/support/plan_tables.ts";
import { checkType } from "../../registry.ts";
import { judgeMount } from "./state.ts";
import { nameMountUnit } from "./units.ts";

const MOUNTED = { source: "/dev/b", filesystem: "ext4", own: ["rw", "nodev"], shared: ["rw"] };
const ENTRY = "/dev/b /a ext4 nodev 0 2\n";
const memory = (options: string, ...shared: string[]) => ({
  fstab: `tmpfs /a tmpfs ${options} 0 0\n`,
  mount: { source: "tmpfs", filesystem: "tmpfs", own: ["rw"], shared },
  top: { type: "directory", mode: 0o755, userId: 0, groupId: 0 },
});
const remount = (options: string) => [`mount -o remount,${options} --source tmpfs --target /a`];
const FSTAB = ["write /etc/fstab", "reload-units"];

table("mount", { path: "/a/" }, { fstab: "" }, [
  [{ source: "/dev/b" }, {}, [
    "directory /a",
    "mount -t auto -o defaults --source /dev/b --target /a",
    ...FSTAB,
  ]],
  [{}, { fstab: ENTRY, hasFiles: true }, ["directory /a", "mount --target /a"]],
  [{ source: "/dev/c" }, { fstab: "/dev/b /a ext4 nodev,nofail" }, [
    "directory /a",
    "mount -t ext4 -o nodev --source /dev/c --target /a",
    ...FSTAB,
    "mount-again /a",
  ]],
  [{}, { fstab: "s:/b /a nfs bg,nofail" }, [
    "directory /a",
    "mount -t nfs -o defaults --source s:/b --target /a",
  ]],
  [{ source: "/swap", filesystem: "swap" }, {}, /write "path: none"/],
  [{}, { fstab: "x /a ext4 ro nodev 0 0" }, /ignores line 1 .* expected two numbers/],
  [{ source: "/dev/b" }, { hasFiles: true }, /would hide/],
  [{}, {}, /add "source"/],
  [{ source: "/a", options: "bind" }, { hasFiles: true }, [
    "directory /a",
    "mount -t none -o bind --source /a --target /a",
    ...FSTAB,
  ]],
  [{ options: "defaults" }, { fstab: ENTRY, mount: MOUNTED }, [
    "mount -o remount,rw,dev --source /dev/b --target /a",
    ...FSTAB,
  ]],
  [{ options: ["nodev"] }, { fstab: ENTRY, mount: MOUNTED }, []],
  [{ options: ["nofail"] }, { fstab: ENTRY, mount: MOUNTED }, FSTAB],
  [{ options: ["ro"] }, { fstab: ENTRY, mount: MOUNTED }, [
    "mount -o remount,nodev,ro --source /dev/b --target /a",
    ...FSTAB,
  ]],
  [{ options: "size=10m" }, memory("size=10m", "size=51200k"), remount("rw,size=10m")],
  [{ options: "size=10m" }, memory("size=10m"), remount("rw,size=10m")],
  [{ options: "size=10M" }, memory("size=10M", "size=10240k"), []],
  [{ options: "size=5000" }, memory("size=5000", "size=8k"), []],
  [{ options: "size=10%" }, memory("size=10%", "size=8k"), []],
  [{ options: "nr_inodes=1k" }, memory("nr_inodes=1k", "nr_inodes=9"), remount("rw,nr_inodes=1k")],
  [{ options: ["mode=0700", "uid=1", "gid=0"] }, memory("rw"), /takes mode=0700,uid=1 only when/],
  [{ options: "mode=0755" }, memory("rw"), FSTAB],
  [{ options: "defaults" }, memory("defaults", "ro"), remount("rw")],
  [{ options: ["defaults", "ro"] }, memory("defaults,ro", "ro"), []],
  [{ source: "/b", options: ["bind", "noexce"] }, {}, /bind mount has no option "noexce"/],
  [{ options: "read-only" }, { fstab: "/b /a none bind" }, /no option "read-only"/],
  [{ source: "/dev/c" }, { mount: MOUNTED, isOther: true }, /does not replace/],
  [{ absent: true }, { fstab: ENTRY, mount: MOUNTED }, ["umount -- /a", ...FSTAB]],
  [{ absent: true, path: "/var" }, { mount: MOUNTED }, /system directory/],
]);

Deno.test("the repair of mount changes one entry of fstab, and keeps the rest", () => {
  const rows = [
    [
      "# \xe9\nx /b auto ro 0 0",
      { source: "é b" },
      "# \xe9\nx /b auto ro 0 0\n\xc3\xa9\\040b /a auto defaults 0 0\n",
    ],
    [
      "x\t/a/  ext4 noexec,size=1,noauto,nofail 0 2 # db\n",
      { options: ["exec", "size=2"] },
      "x /a ext4 nofail,exec,size=2 0 2 # db\n",
    ],
    ["#x /a\nx /a ext4 ro\ny /a xfs ro\n", {}, "#x /a\nx /a ext4 ro 0 0\n"],
    ["x /a tmpfs size=1\n", { source: "y", filesystem: "xfs" }, "y /a xfs defaults 0 0\n"],
    [
      "x /a/b ext4 ro\n",
      { source: "y", options: ["bind"] },
      "y /a none bind 0 0\nx /a/b ext4 ro\n",
    ],
    ["x /a ext4 ro, nodev ,sync 0 2 # db\n", {}, "x /a ext4 ro,nodev,sync 0 2 # db\n"],
    ["x /a ext4 ro # db\n", {}, "x /a ext4 ro 0 0 # db\n"],
    ["", { source: "LABEL=a", filesystem: "ext4" }, "LABEL=a /a ext4 defaults 0 2\n"],
    ["x /a ext4 ro\ny none swap sw\n", { absent: true }, "y none swap sw\n"],
  ];
  for (const [fstab, fields, after] of rows) {
    const { operations } = checkType("mount")!.repair!.plan({ path: "/a", ...fields }, { fstab });
    assertEquals(atob(operations.find(({ kind }) => kind === "write").content.base64), after);
  }
});

/** A host with a mount at /a, as `OPTIONS - TYPE SOURCE OPTIONS`, and with files. */
function hostWith(mount: string, files: Record<string, string> = {}): FakeHost {
  const host = new FakeHost();
  const table = ["1 0 8:1 / / rw - ext4 /dev/a rw", ...mount ? [`2 1 0:9 / /a ${mount}`] : []];
  host.kernelTexts.set("/proc/self/mountinfo", table.join("\n"));
  for (const [path, text] of Object.entries(files)) {
    host.files.set(path, text).set(path.replace(/\/[^/]*$/, ""), { kind: "directory" });
  }
  return host;
}

/** The outcome of a check with `repair`, its plan, and the new /etc/fstab. */
async function repair(host: FakeHost, given: object) {
  const fields = { path: "/a", repair: true, ...given };
  const { outcome, seen } = await probeOn(host, "mount", fields);
  const steps = plan("mount", fields, seen);
  const write = typeof steps === "string"
    ? undefined
    : checkType("mount")!.repair!.plan(fields, seen).operations.find(({ kind }) =>
      kind === "write"
    );
  return { ...outcome, steps, fstab: write && atob(write.content.base64) };
}

Deno.test("the first entry of a mount keeps the options that the mount has", async () => {
  const shm = hostWith("rw,nosuid,nodev - tmpfs tmpfs rw,size=64k,inode64");
  const wanted = { source: "tmpfs", options: ["noexec", "dev"] };
  assertEquals(
    (await repair(shm, wanted)).fstab,
    "tmpfs /a tmpfs nosuid,size=64k,noexec,dev 0 0\n",
  );
  const exact = { source: "tmpfs", options: ["defaults"] };
  assertEquals((await repair(shm, exact)).fstab, "tmpfs /a tmpfs defaults 0 0\n");
  const data = hostWith("rw,noatime - btrfs /dev/b rw,subvolid=256,subvol=/one");
  assertEquals(
    (await repair(data, { source: "/dev/b" })).fstab,
    "/dev/b /a btrfs noatime,subvol=/one 0 0\n",
  );
});

Deno.test("a mount that the next boot would not repeat fails, as a correction", async () => {
  const UNIT = "/etc/systemd/system/a.mount";
  const check = (options: string, files = {}) => {
    const mount = "rw,nodev - btrfs /dev/b rw,subvolid=256,subvol=/one";
    const host = hostWith(mount, { "/etc/fstab": `/dev/b /a btrfs ${options}\n`, ...files });
    return repair(host, { options: ["nodev"] });
  };
  const passing = [
    ["nodev,subvol=one/,subvolid=256 0 0 # ours"],
    ["nodev", { [UNIT]: "[Mount]\nWhat=/dev/b\nOptions=ro,nodev\n" }],
    ["nodev", { [`${UNIT}.d/a.conf`]: "[Mount]\nTimeoutSec=5\n" }],
  ];
  for (const row of passing) assertEquals((await check(...row)).status, "pass", `${row}`);
  const failing = [
    [/has subvol=.one, not subvol=two/, /does not replace/, "nodev,subvol=two"],
    [/has subvolid=256, not subvolid=257/, /does not replace/, "nodev,subvolid=257"],
    [/mount ignores line 1/, /write .etc.fstab/, "nodev, subvol=one 0 0"],
    [/mount ignores line 1/, /write .etc.fstab/, "nodev 0 # ours"],
    [/a.mount overrides its source/, /remove that unit/, "nodev", { [UNIT]: "What=/dev/c" }],
    [/a.mount drops nodev/, /remove that unit/, "nodev", { [UNIT]: "What=/dev/b" }],
    [/a.conf drops nodev/, /remove that unit/, "nodev", { [`${UNIT}.d/a.conf`]: "Options=ro" }],
  ];
  for (const [reason, steps, ...row] of failing) {
    const found = await check(...row);
    assertMatch(found.reason, reason);
    assertMatch(String(found.steps), steps);
  }
});

Deno.test("absent disables the unit of a mount", async () => {
  const host = hostWith("", { "/etc/systemd/system/local-fs.target.wants/a.mount": "" });
  const { reason, steps } = await repair(host, { absent: true });
  assertEquals(
    [reason, steps],
    ["mount /a: a.mount is enabled", [
      "systemctl --no-ask-password --quiet disable -- a.mount",
    ]],
  );
  assertEquals(["/", "/a-b/é c"].map(nameMountUnit), ["-.mount", "a\\x2db-\\xc3\\xa9\\x20c.mount"]);
});

Deno.test("swap is found under any of its names, and turned on before it gets its entry", async () => {
  const host = hostWith("", { "/etc/fstab": "UUID=1 none swap sw 0 0\n" });
  host.kernelTexts.set("/proc/swaps", "Filename\n/dev/b partition 8 0 -2\n");
  host.inspections.set("/dev/b UUID=1", "/dev/b\n/dev/b\n").set("/swap UUID=1", "/swap\n/dev/b\n");
  const swap = (fields: object) => repair(host, { path: "none", filesystem: "swap", ...fields });
  assertEquals((await swap({ source: "/dev/b" })).status, "pass");
  assertMatch((await swap({ source: "/dev/b", options: "pri=5" })).steps, /the priority -2/);
  const added = await swap({ source: "/swap", options: ["nofail", "pri=5"] });
  assertEquals(
    [added.steps, added.fstab],
    [
      ["swapon -o pri=5 -- /swap", ...FSTAB],
      "UUID=1 none swap sw 0 0\n/swap none swap nofail,pri=5 0 0\n",
    ],
  );
  assertEquals((await swap({ source: "/swap", absent: true })).status, "pass");
  const removed = await swap({ absent: true });
  assertEquals([removed.steps, removed.fstab], [["swapoff -- /dev/b", ...FSTAB], ""]);
});

Deno.test("an option that a remount of XFS ignores does not pass by its entry alone", () => {
  const shared = ["rw", "logbufs=8", "logbsize=32k", "usrquota", "discard"];
  const see = (option: string) => ({
    fstab: `/dev/b /a xfs ${option} 0 0\n`,
    mount: { source: "/dev/b", filesystem: "xfs", own: ["rw"], shared },
  });
  const judge = (option: string) => judgeMount({ path: "/a", options: [option] }, see(option));
  for (const option of ["uquota", "logbsize=32768", "discard", "nolargeio", "attr2"]) {
    assertEquals(judge(option).status, "pass", option);
  }
  for (const option of ["pquota", "noquota", "logbsize=64k", "allocsize=1m", "nodiscard"]) {
    assertEquals(judge(option).status, "fail", option);
    assertMatch(
      plan("mount", { path: "/a", options: [option] }, see(option)),
      /reboot, or unmount/,
    );
  }
});
