import { assertEquals } from "@std/assert";
import { FakeHost } from "../../../../tests/support/fakes/fake_host.ts";
import { probeOn, table } from "../../../../tests/support/plan_tables.ts";
import { checkType } from "../../registry.ts";
import { describeLogin, findLogin } from "./logins.ts";

const APP = { name: "app", id: 1500, groupId: 1500, home: "/home/app", shell: "/bin/sh" };
const NO_KEYS = { missing: [], unwanted: [], unusable: [] };
const LAST_KEY = { ...NO_KEYS, unwanted: [{ comment: "" }], losesLastKey: true };
const NOTE = "note-owners app /home/app";
const OPEN = { hash: "$6$a" };
const LOCKED = { ...OPEN, hasExpired: true, isPasswordLocked: true };
const HOME = ["directory /home/app", "directory /home/app/.ssh"];

table(
  "user",
  { name: "app" },
  { user: APP, ownIds: [7], home: "/home/app", groups: ["app"], knownGroups: ["adm"] },
  [
    [{}, { user: undefined }, ["useradd -m -p * -K PASS_MAX_DAYS=-1 -U -- app", NOTE]],
    [{}, { user: undefined, knownGroups: ["app"] }, [
      "useradd -m -p * -K PASS_MAX_DAYS=-1 -g app -- app",
      NOTE,
    ]],
    [{ gid: 4, groups: ["ops"] }, { user: undefined }, [
      "useradd -m -p * -K PASS_MAX_DAYS=-1 -g 4 -G ops -- app after group ops",
      NOTE,
    ]],
    [{ password_hash: "$6$a" }, { user: undefined }, [
      "useradd -m -p * -U -- app",
      NOTE,
      "chpasswd -e",
    ]],
    [{ password_hash: "*" }, { login: { ...OPEN, ages: true } }, [
      "chpasswd -e",
      "chage -M -1 -- app",
    ]],
    [{}, { login: { hash: "*", blockedOnDay: 20000 } }, ["chage -M -1 -d 20000 -- app"]],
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
      "useradd -M -p * -K PASS_MAX_DAYS=-1 -U -d /nonexistent -- app",
      "note-owners app /nonexistent",
    ]],
    [{ system: true, create_home: false, group: "adm", locked: true }, { user: undefined }, [
      "useradd -M -r -p !* -e 1 -g adm -- app",
      "usermod -e 1 -- app",
      NOTE,
    ]],
    [{ group: "app" }, { user: undefined, formerId: 1200 }, [
      "useradd -m -p * -K PASS_MAX_DAYS=-1 -U -u 1200 -- app",
      NOTE,
    ]],
    [{ group: "ops" }, { primary: "app" }, ["usermod -g ops -- app after group ops"]],
    [{ home: "/home/app" }, { lacksHome: true }, ["directory /home/app"]],
    [
      { locked: true, shell: "/bin/false", uid: 9, groups: ["ops"] },
      { login: OPEN, otherGroups: ["sudo"] },
      [
        "usermod -L -e 1 -- app",
        "usermod -s /bin/false -- app",
        "gpasswd -d app -- sudo",
        "usermod -u 9 -a -G ops -- app after group ops",
      ],
    ],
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
    [{}, { keys: NO_KEYS, home: "/nonexistent" }, /cannot contain keys/],
    [
      {},
      { keys: { ...NO_KEYS, badHome: "it is bert's" } },
      /it is bert's; a repair does not change/,
    ],
    [{ absent: true }, { user: { ...APP, id: 0 } }, /never removes a user with the id of root/],
    [{}, { keys: NO_KEYS }, []],
    [{ ssh_keys: [] }, { keys: NO_KEYS, home: "/nonexistent" }, []],
    [{ ssh_keys: [] }, { keys: LAST_KEY }, [...HOME, "write /home/app/.ssh/authorized_keys"]],
    [{ ssh_keys: [] }, { keys: LAST_KEY, user: { ...APP, id: 0 } }, /last key of .* id of root/],
    [{ ssh_keys: [] }, { keys: LAST_KEY, ownIds: [1500] }, /last key of the daemon's own user/],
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
  ],
);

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

const KEY = "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIAEBAQEBAQEBAQEBAQEBAQEBAQEBAQEBAQEBAQEBAQEB";

/** The status of a check of the key of `www`, and the release that has corrected it. */
async function checkKey(keys: string, shadow = "*:1:0:99999:7::") {
  const host = new FakeHost();
  host.services.clock.wallMs = () => 1000 * 86_400_000;
  host.files.set("/srv/.ssh", { kind: "directory" }).set("/srv/.ssh/authorized_keys", keys);
  host.statuses.set("/srv/.ssh", { mode: 0o755 });
  host.files.set("/etc/shadow", `www:${shadow}:\n`);
  const { outcome } = await probeOn(host, "user", { name: "www", ssh_keys: KEY, repair: true });
  return outcome.status;
}

Deno.test("a key counts only if sshd skips what stands beside it", async () => {
  assertEquals(await checkKey(` \t${KEY} \r\n`), "pass");
  for (const line of [`\ufeff${KEY}`, `\u00a0${KEY}`, `${KEY}\u00a0`]) {
    assertEquals(await checkKey(line), "fail");
  }
  assertEquals(await checkKey(`>${KEY}`), "fail");
});

Deno.test("keys do not pass if a password that does not exist has expired", async () => {
  const rows = {
    "*:909:0:90:7::": "fail",
    "!:909:0:90:7::": "fail",
    "*:0:0::7::": "fail",
    "*:911:0:90:7::": "pass",
    "*:1:0::7::": "pass",
    "$6$a:909:0:90:7::": "pass",
  };
  for (const [shadow, status] of Object.entries(rows)) {
    assertEquals(await checkKey(KEY, shadow), status, shadow);
  }
});
