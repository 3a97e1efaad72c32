/** Each plan as a table: the fields of a check, what was seen of the host, and the operations. */
import { assert, assertEquals, assertMatch, assertRejects, assertThrows } from "@std/assert";
import { SeededRandom } from "../../../tests/sim/simulator/time.ts";
import { FakeHost } from "../../../tests/support/fakes/fake_host.ts";
import { HostError, UsageError } from "../../base/errors.ts";
import { Confinement } from "../confined_host.ts";
import { readBootLines } from "../probes/boot_parameters.ts";
import { describeLogin, findLogin } from "../probes/logins.ts";
import { findOtherOwner } from "../probes/owners_below.ts";
import { checkType } from "../registry.ts";
import { cutAtLack, PRESENT } from "./outlook.ts";
import { describeCall, describePlan } from "./plan_text.ts";
import { RepairRefusal } from "./repair.ts";

/** A line for each operation, with what it lacks; or why there is no plan. */
function plan(type: string, fields: object, seen: object): string[] | string {
  try {
    return checkType(type)!.repair!.plan(fields, seen).operations.map((each) =>
      [
        describeCall(each).replaceAll("'", ""),
        ...each.lacks?.map(({ kind, name }) => `${kind} ${name}`) ?? [],
      ]
        .join(" after ")
    );
  } catch (error) {
    if (error instanceof RepairRefusal) return error.message;
    throw error;
  }
}

/** A row has what differs from the common fields and from what is commonly seen. */
function table(
  type: string,
  common: object,
  seen: object,
  rows: [object, object, string[] | RegExp][],
) {
  Deno.test(`the plans of ${type}`, () => {
    for (const [fields, differing, expected] of rows) {
      const found = plan(type, { ...common, ...fields }, { ...seen, ...differing });
      if (expected instanceof RegExp) {
        assertMatch(typeof found === "string" ? found : "a plan", expected);
      } else assertEquals(found, expected, JSON.stringify(fields));
    }
  });
}

const status = (type: string, mode = 0o644, more = {}) => ({
  type,
  mode,
  userId: 0,
  groupId: 0,
  ...more,
});
const APP = { name: "app", id: 1500, groupId: 1500, home: "/home/app", shell: "/bin/sh" };
const NO_KEYS = { missing: [], unwanted: [], unusable: [] };
const NOTE = "note-owners app /home/app";
const OPEN = { hash: "$6$a" };
const LOCKED = { ...OPEN, hasExpired: true, isPasswordLocked: true };
const HOME = ["directory /home/app", "directory /home/app/.ssh"];

table("user", { name: "app" }, {
  user: APP,
  ownIds: [7],
  home: "/home/app",
  groups: ["app"],
  knownGroups: ["adm"],
}, [
  [{}, { user: undefined }, ["useradd -m -p * -U -- app", NOTE]],
  [{}, { user: undefined, knownGroups: ["app"] }, ["useradd -m -p * -g app -- app", NOTE]],
  [{ gid: 4, groups: ["ops"] }, { user: undefined }, [
    "useradd -m -p * -g 4 -G ops -- app after group ops",
    NOTE,
  ]],
  [{ groups: ["app", "adm"] }, {}, ["usermod -a -G adm -- app"]],
  [{ uid: 1500, shell: "/bin/bash" }, {}, ["usermod -s /bin/bash -- app"]],
  [{ shell: "/bin/bsah" }, { lacksShell: true }, [
    "usermod -s /bin/bsah -- app after path /bin/bsah",
  ]],
  [{ locked: false }, { login: { ...OPEN, inactiveOnDay: 20000 } }, ["chage -d 20000 -- app"]],
  [{ password_hash: "$6$a" }, { login: { ...OPEN, inactiveOnDay: 20000 } }, /is inactive/],
  [{ uid: 9 }, { ownIds: [1500] }, /never renumbers the daemon's own user/],
  [{ absent: true }, {}, ["usermod -e 1 -- app", "userdel -- app"]],
  [{ home: "/nonexistent" }, { user: undefined, home: "/nonexistent" }, [
    "useradd -M -p * -U -d /nonexistent -- app",
    "note-owners app /nonexistent",
  ]],
  [{ system: true, create_home: false, group: "adm", locked: true }, { user: undefined }, [
    "useradd -M -r -p !* -e 1 -g adm -- app",
    NOTE,
  ]],
  [{ group: "app" }, { user: undefined, formerId: 1200 }, [
    "useradd -m -p * -U -u 1200 -- app",
    NOTE,
  ]],
  [{ group: "ops" }, { primary: "app" }, ["usermod -g ops -- app after group ops"]],
  [{ home: "/home/app" }, { lacksHome: true }, ["directory /home/app"]],
  [{ locked: true, shell: "/bin/false", uid: 9, groups: ["ops"] }, {
    login: OPEN,
    otherGroups: ["sudo"],
  }, [
    "usermod -L -e 1 -- app",
    "usermod -s /bin/false -- app",
    "gpasswd -d app -- sudo",
    "usermod -u 9 -a -G ops -- app after group ops",
  ]],
  [{}, { otherGroups: ["sudo"], obstacle: "no" }, [
    "gpasswd -d app -- sudo",
    "refuse removed app from group sudo, but no",
  ]],
  [{ locked: true }, { login: OPEN, user: { ...APP, id: 0 } }, /never locks root/],
  [{ locked: true }, { login: OPEN, ownIds: [1500] }, /never locks the daemon's own user/],
  [{ locked: false }, { login: LOCKED }, ["chpasswd -e", "usermod -e  -- app"]],
  [{ password_hash: "$6$a" }, { login: LOCKED }, /has expired, so it cannot log in/],
  [{ absent: true, end_processes: true }, { processes: ["sleep 5"] }, [
    "usermod -e 1 -- app",
    "end-processes app 1500",
    "userdel -- app",
  ]],
  [{ absent: true, end_processes: true }, { processes: ["sleep 5"], namesake: "twin" }, [
    "usermod -e 1 -- app",
    "userdel -- app",
  ]],
  [{}, { keys: NO_KEYS, home: "/nonexistent" }, /cannot hold keys/],
  [{}, { keys: { ...NO_KEYS, badHome: "it is bert's" } }, /it is bert's; a repair does not change/],
  [{ absent: true }, { user: { ...APP, id: 0 } }, /never removes a user with the id of root/],
  [{}, { keys: NO_KEYS }, []],
  [{}, { keys: { ...NO_KEYS, missing: [{ line: "key", comment: "" }] } }, [
    ...HOME,
    "write /home/app/.ssh/authorized_keys key",
  ]],
  [{}, { keys: { ...NO_KEYS, unusable: [".ssh", ".ssh/authorized_keys"] } }, [
    ...HOME,
    "attributes /home/app/.ssh mode=700 owner=app groupOf=app",
    "write /home/app/.ssh/authorized_keys mode=600 owner=app groupOf=app",
  ]],
  [{}, { keys: { ...NO_KEYS, unwanted: [{ file: "authorized_keys2", comment: "" }] } }, [
    ...HOME,
    "write /home/app/.ssh/authorized_keys2",
    "write /home/app/.ssh/authorized_keys",
  ]],
]);

Deno.test("new keys belong to their user, and no link in the home leads to them", () => {
  const seen = {
    user: APP,
    home: "/h",
    groups: [],
    keys: { ...NO_KEYS, missing: [{ line: "k" }] },
  };
  const { operations } = checkType("user")!.repair!.plan({ name: "app" }, seen);
  assertEquals(
    operations.map(({ below, ifNew: { owner, groupOf, mode } }) => [below, owner, groupOf, mode]),
    [[undefined, "app", "app", 0o755], ["/h", "app", "app", 0o700], ["/h", "app", "app", 0o600]],
  );
});

table("group", { name: "ops" }, {
  group: { name: "ops", id: 50, members: ["a", "b"] },
  ownIds: [7],
  unknownUsers: [],
}, [
  [{ gid: 60 }, { group: undefined }, ["groupadd -g 60 -- ops"]],
  [{ system: true }, { group: undefined }, ["groupadd -r -- ops"]],
  [{ members: { "consist-of": ["a", "c"] } }, { unknownUsers: ["c"] }, [
    "gpasswd -d b -- ops",
    "gpasswd -a c -- ops after user c",
  ]],
  [{ gid: 60 }, {}, ["groupmod -g 60 -- ops"]],
  [{ gid: 60 }, { ownIds: [50] }, /never renumbers the daemon's own group/],
  [{ members: ["a", "c"] }, { unknownUsers: ["c"] }, ["gpasswd -a c -- ops after user c"]],
  [{ members: { "consist-of": ["a"] } }, {}, ["gpasswd -d b -- ops"]],
  [{ absent: true }, {}, ["groupdel -- ops"]],
]);

const [DIRECTORY, FILE, LINK] = [
  status("directory", 0o755),
  status("file"),
  status("symlink", 0o777, { linkTarget: "b" }),
];
const both = (own: object) => ({ own, file: own });

table("file_exists", { path: "/a" }, { path: "/a", owner: "root" }, [
  [{ filetype: "directory", mode: "750", uid: 5 }, {}, [
    "directory /a",
    "attributes /a mode=750 owner=5",
  ]],
  [{ filetype: "directory" }, both(FILE), ["directory /a after removal /a"]],
  [{ filetype: "file" }, both(DIRECTORY), /does not replace/],
  [{ linked_to: "c" }, both(LINK), ["link /a target=c"]],
  [{ mode: "0644", owner: "root" }, both(FILE), []],
  [{ mode: "0600" }, {}, ["attributes /a mode=600 after path /a"]],
  [{}, {}, /creates only/],
  [{ create: true, mode: "0640" }, {}, ["write /a", "attributes /a mode=640"]],
  [{ create: true }, both(FILE), []],
  [{ owner: "root", recursive: true }, { ...both(DIRECTORY), mixedFolder: "/a" }, [
    "attributes /a owner=root recursive=true",
  ]],
  [
    { owner: "app", recursive: true },
    { ...both(DIRECTORY), mixedFolder: "/usr" },
    /folder of the system/,
  ],
  [
    { owner: "app", recursive: true },
    { ...both(DIRECTORY), mixedFolder: "/a", hasOwnFiles: true },
    /holds files of the daemon/,
  ],
  [{ mode: "0600" }, { own: LINK }, /leads nowhere/],
  [{ owner: "app" }, both(status("file", 0o4755)), /would clear its set-ID bits/],
  [{ absent: true }, both(FILE), ["remove /a"]],
  [{ absent: true }, { ...both(DIRECTORY), names: ["x"] }, ["remove /a after removal /a/x"]],
  [{ absent: true }, { ...both(FILE), isOwnProgram: true }, /never removes gossipcheck/],
]);

table("file_equals", { path: "/a", content: "x", mode: "0644" }, {
  content: Uint8Array.of(1),
  other: {},
}, [
  [{ owner: "app" }, { difference: {} }, ["write /a mode=644 owner=app"]],
  [{}, { file: FILE }, []],
  [{ mode: "0600" }, { file: FILE }, ["write /a mode=600"]],
  [{}, { file: LINK, difference: {} }, ["write /a mode=644 after removal /a"]],
]);

const FOUND = { counts: { add: 1, change: 0, remove: 0 }, lines: [] };

table("directory_equals", { path: "/a/" }, { realPath: "/a", parts: [], found: FOUND }, [
  [{}, {}, []],
  [{ owner: "app" }, { found: { ...FOUND, changes: {} } }, ["folder /a owner=app"]],
  [{}, { found: { ...FOUND, changes: {}, obstacle: "x is a directory" } }, /x is a directory/],
  [{}, { obstacle: "it is a link" }, /it is a link/],
]);

const bootLine = (file: string, name: string, value: string) => ({
  file: `/etc/sysctl.d/${file}.conf`,
  path: name.replaceAll(".", "/"),
  value,
});
const LO = "net.ipv4.conf.lo.forwarding";
const ROUTER = bootLine("zz-gossipcheck-net.ipv4.ip_forward", "net.ipv4.ip_forward", "1");
const KEPT = "write /etc/sysctl.d/zz-gossipcheck-net.a.conf";

table("kernel_param", { name: "net.a", value: 1 }, { now: "1\n", lines: [] }, [
  [{}, {}, [KEPT]],
  [{}, { now: "0", lines: [bootLine("a", "net/a", "1")] }, ["set-parameter /proc/sys/net/a 1"]],
  [{}, { now: undefined }, ["set-parameter /proc/sys/net/a 1 after path /proc/sys/net/a", KEPT]],
  [{}, { lines: [bootLine("zzz", "net/a", "0")] }, /zzz.conf sets it to "0" at the next boot/],
  [
    { name: LO, value: 0 },
    { now: "0", lines: [bootLine(`zz-gossipcheck-${LO}`, LO, "0"), ROUTER] },
    [
      `write /etc/sysctl.d/zz-gossipcheck_${LO}.conf`,
      `remove /etc/sysctl.d/zz-gossipcheck-${LO}.conf`,
    ],
  ],
  [{ name: LO, value: 0 }, { now: "0", lines: [ROUTER, bootLine("zzz", LO, "0")] }, []],
  [
    { name: LO, value: 0 },
    { now: "0", lines: [bootLine("10", LO, "0"), ROUTER] },
    /ip_forward in .* earlier line .*10.conf/,
  ],
]);

const systemctl = (verb: string) => `systemctl --no-ask-password --quiet ${verb} -- a.service`;
const unit = (state: string, more = {}) => ({ status: { state, isEnabled: false, ...more } });

table("service", { name: "a" }, { unit: "a.service", isBooted: true }, [
  [{}, unit("active"), []],
  [{ running: true, enabled: true }, unit("failed"), [systemctl("enable"), "start-unit a.service"]],
  [{}, {}, ["start-unit a.service after unit a.service"]],
  [{ running: false }, unit("active", { unit: { NeedDaemonReload: "yes" } }), [
    "systemctl --no-ask-password daemon-reload",
    systemctl("stop"),
  ]],
  [{ running: false }, { ...unit("active"), isOwn: true }, /never stops or disables gossipcheck/],
  [{}, unit("inactive", { unitFileState: "masked" }), /is masked/],
  [{ enabled: true }, unit("active", { unitFileState: "static" }), /is static/],
  [{ running: false }, {}, /there is no unit a.service/],
  [{ masked: true }, unit("active"), [systemctl("mask")]],
  [{ masked: true }, {}, [`${systemctl("mask")} after unit a.service`]],
  [{ masked: true, optional: true }, {}, [systemctl("mask")]],
  [{ masked: true }, { ...unit("active"), isInEtc: true }, /its own file is in/],
  [{ masked: true }, { ...unit("active"), isOwn: true }, /never stops/],
  [{ masked: false, enabled: false }, unit("inactive", { unitFileState: "masked" }), [
    systemctl("unmask"),
    "disable-unit a.service",
  ]],
  [{ running: false }, unit("activating"), [systemctl("stop")]],
  [{ running: false }, { ...unit("inactive"), triggers: "a.socket can start it" }, /a.socket/],
  [
    { running: false },
    { ...unit("active"), relations: { stopped: ["g"] }, ownUnits: ["g"] },
    /g would stop/,
  ],
]);

const MOUNTED = { source: "/dev/b", filesystem: "ext4", own: ["rw", "nodev"], shared: ["rw"] };
const ENTRY = "/dev/b /a ext4 nodev 0 2\n";
const memory = (options: string, ...shared: string[]) => ({
  fstab: `tmpfs /a tmpfs ${options} 0 0\n`,
  mount: { source: "tmpfs", filesystem: "tmpfs", own: ["rw"], shared },
  top: DIRECTORY,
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
  [{ absent: true, path: "/var" }, { mount: MOUNTED }, /folder of the system/],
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
    ["x /a ext4 ro\ny none swap sw\n", { absent: true }, "y none swap sw\n"],
  ];
  for (const [fstab, fields, after] of rows) {
    const { operations } = checkType("mount")!.repair!.plan({ path: "/a", ...fields }, { fstab });
    assertEquals(atob(operations.at(-2).content.base64), after);
  }
});

Deno.test("the words of a plan name what else it changes, and what cannot work", () => {
  const words = (type: string, fields: object, seen: object, before = PRESENT) =>
    describePlan(cutAtLack(checkType(type)!.repair!.plan(fields, seen), before), undefined);
  const user = (fields: object, seen: object, before = PRESENT) =>
    words("user", { name: "app", ...fields }, {
      user: APP,
      ownIds: [],
      groups: [],
      knownGroups: [],
      ...seen,
    }, before);
  const fstab = "x /a ext4 noauto,ro\ny /a xfs rw\n";
  const typo = [{ groups: ["sudoo"] }, { otherGroups: ["sudo"] }] as const;
  assertEquals([
    words("mount", { path: "/a", source: "z", options: "nodev" }, { fstab, mount: MOUNTED }),
    words("group", { name: "ops", gid: 6 }, { group: { id: 5 }, ownIds: [] }),
    user({ locked: true }, { login: { ...OPEN, expiryDate: "2030-01-01" } }),
    user({ password_hash: "*" }, { login: OPEN }),
    user(...typo),
    user(...typo, { expected: [{ kind: "group", name: "sudoo" }], isOpen: false }),
  ], [
    'keep /a in /etc/fstab (source x -> z; adds nodev; drops noauto; drops the further entry "y xfs rw")',
    "change group ops (gid 6, files keep the id 5)",
    "lock the account app (which erases its expiry date 2030-01-01)",
    "disable the login by password of app",
    "remove app from group sudo, and then fail: no such group: sudoo",
    "remove app from group sudo, change user app (in group sudoo)",
  ]);
});

Deno.test("an account whose password expired too long ago is not unlocked", async () => {
  const [host, wanted] = [new FakeHost(), { name: "app", locked: false }];
  host.services.clock.wallMs = () => Date.UTC(2026, 0);
  const rows = {
    "1:0:1:7:1:": 1,
    "0:0:1:7:1:": 0,
    "1:0:1:7::": 0,
    "1:0::7:1:": 0,
    "1:0:99999:7:1:": 0,
  };
  for (const [days, count] of Object.entries(rows)) {
    host.files.set("/etc/shadow", new TextEncoder().encode(`app:$6$a:${days}:\n`));
    const login = await findLogin(wanted, { host, signal: new AbortController().signal });
    assertEquals(describeLogin(wanted, login!).length, count, days);
  }
});

const offer = (version: string, name = "a") => ({
  name,
  version,
  architecture: "all",
  isCandidate: true,
});
const one = (more: object) => ({ name: "a", installed: [], right: [], ...more });
const choice = (more: object, name = "a") => one({ name, choice: { offers: [], ...more } });
const installed = (...all: object[]) => one({ installed: all, right: all.slice(0, 1) });
const seen = (...packages: object[]) => ({ packages });
const [ABSENT, I386] = [{ absent: true }, { ...offer("1"), architecture: "i386" }];

table("package", {}, { tool: "apt", hasNewLists: true }, [
  [{}, seen(choice({ chosen: offer("2") })), ["packages install a=2"]],
  [{ recommends: false }, seen(choice({ chosen: offer("2") })), [
    "packages install --recommends=0 a=2",
  ]],
  [{}, seen(installed(offer("1")), choice({ chosen: offer("2", "b") }, "b")), [
    "packages install b=2",
  ]],
  [{}, seen(choice({ offers: [offer("1")] }), choice({}, "b")), /offers a, only 1; .* offers b$/],
  [{}, seen(choice({ chosen: offer("1"), present: offer("2"), isDowngrade: true })), /downgrade/],
  [{}, seen(installed(offer("1"))), []],
  [{ manual: true }, seen(one({ automatic: [offer("1")] })), ["packages install --manual=a"]],
  [{}, seen(choice({ providers: ["c", "b"] })), /a is no package, but a name provided by b, c;/],
  [ABSENT, seen(installed(offer("1"))), ["packages remove a"]],
  [ABSENT, seen(one({ installed: [offer("1"), I386], right: [offer("1"), I386] })), [
    "packages remove a:all a:i386",
  ]],
  [{ ...ABSENT, purge: true }, seen(one({ leftovers: [offer("1")] })), ["packages purge a"]],
  [ABSENT, seen(installed(offer("1"), offer("2"))), /other versions/],
  [ABSENT, seen(installed(offer("1", "gossipcheck"))), /never removes/],
]);

table("updates", {}, {}, [
  [{ security: 0 }, {}, ["patch security"]],
  [{ pending: 0, exclude: "a*", autoremove: true }, {}, ["patch all --exclude=a* --autoremove"]],
]);

Deno.test("the plan of restart_required spares what needs a reboot, and restarts the daemon last", () => {
  const seen = [{ unit: "own.service", isOwn: true }, { unit: "a.service", isOwn: false }];
  assertEquals(
    plan("restart_required", {}, [...seen, { unit: "dbus.service", needsReboot: true }]),
    [
      "restart-units systemctl try-restart -- a.service",
      "systemctl try-restart -- own.service",
    ],
  );
});

/** The file after the repair of `file_lines`, with one character for each byte; undefined if it passes. */
async function editLines(bytes: string, lines: unknown[]): Promise<string | undefined> {
  const [host, type, fields] = [new FakeHost(), checkType("file_lines")!, { path: "/a", lines }];
  host.files.set("/a", Uint8Array.from(bytes, (each) => each.charCodeAt(0)));
  let seen;
  const { signal } = new AbortController();
  const { status } = await type.probe(fields, { host, signal, keepSeen: (each) => seen = each });
  const [write] = type.repair!.plan(fields, seen).operations;
  assertEquals(status === "pass", write === undefined);
  return write && atob(write.content.base64);
}

Deno.test("the plans of file_lines", async () => {
  const a = { line: "a 2", replaces: "^#?a " };
  const rows = [
    ["#a 0\nb\na 1\n", [a], "a 2\nb\n"],
    ["b\n", [a], "b\na 2\n"],
    ["b", [a], "b\na 2\n"],
    ["", ["a"], "a\n"],
    ["b\nMatch x\nMatch y\n", [{ ...a, before: "^Match" }], "b\na 2\nMatch x\nMatch y\n"],
    ["b\n", [{ ...a, before: "^Match" }], "b\na 2\n"],
    ["Match x\na 1\n", [{ ...a, before: "^Match" }], "a 2\nMatch x\n"],
    ["Match x\na\n", [{ line: "a", before: "^Match" }], "a\nMatch x\na\n"],
    ["b\r\na 1\r\n", [a, "c"], "b\r\na 2\r\nc\r\n"],
    ["\xef\xbb\xbfa 1\n\xe9\xff", [a], "\xef\xbb\xbfa 2\n\xe9\xff"],
    ["x\n", [{ line: "$& \\1 é", replaces: "(x)" }], "$& \\1 \xc3\xa9\n"],
    ["a\nb\na\n", [{ absent: "^a$" }], "b\n"],
    ["#x\ny\n", [{ line: "y", replaces: "^#x" }], "y\n"],
    ["a\nb\na", ["a", { absent: "c" }], undefined],
    ["a.b\n", ["a*b"], "a.b\na*b\n"],
  ];
  for (const [before, lines, after] of rows) assertEquals(await editLines(before, lines), after);
});

Deno.test("after file_lines has edited any file, it has the lines and passes", async () => {
  for (let seed = 0; seed < 200; seed++) {
    const random = new SeededRandom(seed);
    const pieces = ["a 1", "#a", "b", "c", " ", "\n", "\n", "\r\n", "\xe9"];
    const before = Array.from({ length: random.below(12) }, () => random.pick(pieces)).join("");
    const rules = [{ line: "a 2", replaces: "^#a", before: "c" }, { line: "b", replaces: "b" }, {
      absent: "^c",
    }]
      .filter((_, index) => index === seed % 3 || random.chance(0.5));
    const after = await editLines(before, rules) ?? before;
    assertEquals(await editLines(after, rules), undefined, `${seed}`);
    assert(rules.every(({ line }) => !line || after.split(/\r?\n/).includes(line)), `${seed}`);
  }
});

Deno.test("file_lines refuses items that cannot hold", () => {
  const { kind } = checkType("file_lines")!.fields.lines;
  const wrong = [
    ["a\nb"],
    [{ line: 5 }],
    [{ line: "a", regexp: "a" }],
    [{ line: "a", absent: "a" }],
    [{ replaces: "a" }],
    [{ absent: "/^a/" }],
    [{ absent: "#*" }],
    [{ line: "a", replaces: "(" }],
    ["Port 22", { absent: "^Port" }],
    [{ line: "Port 22", replaces: "^Port" }, "PortForward no"],
  ];
  for (const lines of wrong) {
    assertThrows(() => kind.read(lines), UsageError, undefined, JSON.stringify(lines));
  }
});

Deno.test("a confined check learns nothing of the files that these fields would read", async () => {
  const whole = new FakeHost();
  whole.files.set("/open/a/b", Uint8Array.of());
  const host = new Confinement(whole, () => []).hostFor(["/open"]);
  const context = {
    host,
    wholeHost: whole,
    isConfined: true,
    signal: new AbortController().signal,
  };
  const looks = [
    () => findLogin({ name: "root", locked: true }, context),
    () => readBootLines(context),
    () => checkType("mount")!.probe({ path: "/open/a", repair: true }, context),
    () => findOtherOwner("/open", { owner: "0" }, context),
  ];
  for (const look of looks) {
    assertMatch((await assertRejects(look, HostError)).message, /outside the paths|role admin/);
  }
});
