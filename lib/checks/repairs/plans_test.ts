/** Each plan as a table: the fields of a check, what was seen of the host, and the operations. */
import { assertEquals, assertMatch, assertRejects } from "@std/assert";
import { FakeHost } from "../../../tests/support/fakes/fake_host.ts";
import { plan, table } from "../../../tests/support/plan_tables.ts";
import { HostError } from "../../base/errors.ts";
import { Confinement } from "../confined_host.ts";
import { readBootLines } from "../types/kernel_param/boot_parameters.ts";
import { findLogin } from "../types/user/logins.ts";
import { findOtherOwner } from "../probes/owners_below.ts";
import { checkType } from "../registry.ts";
import { PRESENT, reduceToRevocation } from "./projection.ts";
import { describePlan } from "./plan_text.ts";

const status = (type: string, mode = 0o644, more = {}) => ({
  type,
  mode,
  userId: 0,
  groupId: 0,
  ...more,
});
const APP = { name: "app", id: 1500, groupId: 1500, home: "/home/app", shell: "/bin/sh" };
const OPEN = { hash: "$6$a" };
const MOUNTED = { source: "/dev/b", filesystem: "ext4", own: ["rw", "nodev"], shared: ["rw"] };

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
    /system directory/,
  ],
  [
    { owner: "app", recursive: true },
    { ...both(DIRECTORY), mixedFolder: "/a", hasOwnFiles: true },
    /contains files of the daemon/,
  ],
  [{ mode: "0600" }, { own: LINK }, /dangling symbolic link/],
  [{ owner: "app" }, both(status("file", 0o4755)), /would clear its set-ID bits/],
  [{ absent: true }, both(FILE), ["remove /a"]],
  [{ absent: true }, { ...both(DIRECTORY), names: ["x"] }, ["remove /a after removal /a/x"]],
  [{ absent: true }, { ...both(FILE), isOwnProgram: true }, /never removes gossipcheck/],
]);

table(
  "file_equals",
  { path: "/a", content: "x", mode: "0644" },
  { content: Uint8Array.of(1), other: {} },
  [
    [{ owner: "app" }, { difference: {} }, ["write /a mode=644 owner=app"]],
    [{}, { file: FILE }, []],
    [{ mode: "0600" }, { file: FILE }, ["write /a mode=600"]],
    [{}, { file: LINK, difference: {} }, ["write /a mode=644 after removal /a"]],
  ],
);

const FOUND = { counts: { add: 1, change: 0, remove: 0 }, lines: [] };

table("directory_equals", { path: "/a/" }, { realPath: "/a", parts: [], found: FOUND }, [
  [{}, {}, []],
  [{ owner: "app" }, { found: { ...FOUND, changes: {} } }, ["folder /a owner=app"]],
  [{}, { found: { ...FOUND, changes: {}, obstacle: "x is a directory" } }, /x is a directory/],
  [{}, { obstacle: "it is a link" }, /it is a link/],
]);

const systemctl = (verb: string) => `systemctl --no-ask-password --quiet ${verb} -- a.service`;
const unit = (state: string, more = {}) => ({ status: { state, isEnabled: false, ...more } });

table("service", { name: "a" }, { unit: "a.service", isBooted: true }, [
  [{}, unit("active"), []],
  [{ running: true, enabled: true }, unit("failed"), [systemctl("enable"), "start-unit a.service"]],
  [{}, {}, ["start-unit a.service after unit a.service"]],
  [{ running: false }, unit("active", { unit: { NeedDaemonReload: "yes" } }), [
    "reload-units",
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
  [{ name: "b", masked: true }, { ...unit("active"), isInEtc: true }, [
    "systemctl --no-ask-password --quiet --force mask -- b.service",
  ]],
  [
    { enabled: true },
    {
      ...unit("active", { isEnabled: true }),
      links: { missing: ["new.wants/a.service"], outdated: ["old.wants/a.service"] },
    },
    ["relink-unit a.service old.wants/a.service"],
  ],
  [{}, { ...unit("active"), dead: { holder: "b.service" } }, /while b.service runs/],
  [{ running: false }, unit("activating"), [systemctl("stop")]],
  [{ running: false }, { ...unit("inactive"), triggers: "a.socket can start it" }, /a.socket/],
  [
    { running: false },
    { ...unit("active"), relations: { stopped: ["g"] }, ownUnits: ["g"] },
    /g would stop/,
  ],
]);

Deno.test("the words of a plan name what else it changes, and what cannot work", () => {
  const words = (type: string, fields: object, seen: object, before = PRESENT) =>
    describePlan(
      reduceToRevocation(checkType(type)!.repair!.plan(fields, seen), before),
      undefined,
    );
  const user = (fields: object, seen: object, before = PRESENT) =>
    words(
      "user",
      { name: "app", ...fields },
      { user: APP, ownIds: [], groups: [], knownGroups: [], ...seen },
      before,
    );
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
  const probes = [
    () => findLogin({ name: "root", locked: true }, context),
    () => readBootLines(context),
    () => checkType("mount")!.probe({ path: "/open/a", repair: true }, context),
    () => findOtherOwner("/open", { owner: "0" }, context),
  ];
  for (const probe of probes) {
    assertMatch((await assertRejects(probe, HostError)).message, /outside the paths|role admin/);
  }
});
