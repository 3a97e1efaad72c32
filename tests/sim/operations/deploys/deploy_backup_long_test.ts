/** A rollback of `gcheck deploy` restores the files that only the failed version has managed. */
import { assertEquals, assertMatch, assertNotMatch, assertStringIncludes } from "@std/assert";
import { check } from "../../simulator/daemons.ts";
import { shopRole } from "../../simulator/service.ts";
import {
  fleetOf,
  listRetained,
  managed,
  OLD,
  shop,
  startHosts,
  states,
  withSecret,
} from "./deploy_lab.ts";

const bytes = (text) => new TextEncoder().encode(text);
const exists = (path, fields) => ({ type: "file_exists", path, repair: true, ...fields });
const lines = (line) => ({ type: "file_lines", path: "/srv/app/own", lines: [line], repair: true });
const folder = (fields) => (
  { type: "directory_equals", path: "/srv/app", source: "/site", repair: true, ...fields }
);
const OWN = managed("/srv/app/own", "first\n", { mode: "0600" });

/** The check of the old version, if it has one, and that of the failed version. */
const CHANGES = {
  "a file that it has taken over": [undefined, managed("/srv/app/own", "new", { owner: "9" })],
  "a file that it has removed": [undefined, exists("/srv/app/own", { absent: true })],
  "a link that it has removed": [undefined, exists("/srv/app/link", { absent: true })],
  "a link with another target": [undefined, exists("/srv/app/link", { linked_to: "inner" })],
  "the mode of a directory": [undefined, exists("/srv/app/inner", { mode: "0777" })],
  "a file with one more line": [lines("first"), lines("second")],
  "a file of which the old version has a line": [lines("first"), managed("/srv/app/own", "new")],
  "a file of which the old version has the mode": [exists("/srv/app/own", { mode: "0600" }), {
    ...OWN,
    content: "new",
  }],
  "an owner that the old version does not name": [OWN, { ...OWN, owner: "9" }],
  "a folder that it has taken over": [undefined, folder({ delete: true })],
};

function describe({ machine: { folders } }) {
  const owners = folders.entries.keys().filter((path) => path.startsWith("/srv/")).toArray().sort()
    .map((path) => `${path} ${folders.status(path).userId}`);
  return [folders.describe("/srv"), owners];
}

async function startWithFiles() {
  const lab = await startHosts(1);
  const { folders } = lab.world.daemons[0].machine;
  folders.put("/srv/app/own", { type: "file", mode: 0o600, userId: 7, bytes: bytes("first\n") });
  folders.put("/srv/app/inner", { type: "directory", mode: 0o750 });
  folders.put("/srv/app/inner/deep", "deep");
  folders.put("/srv/app/link", { type: "symlink", mode: 0o777, linkTarget: "own" });
  lab.folders.put("/site/own", "from the source");
  lab.folders.put("/site/new/page", "added");
  return lab;
}

for (const [name, [old, failed]] of Object.entries(CHANGES)) {
  Deno.test(`a rollback restores ${name}`, async () => {
    using lab = await startWithFiles();
    const { files, run, world: { daemons: [member] } } = lab;
    files["app.json"] = { ...check("ok"), it: old };
    await run("deploy app.json -nodes n0");
    const before = describe(member);
    files["app.json"] = { it: failed, ...check("late", { after: "it" }) };
    const text = await run("deploy app.json", 1);
    assertMatch(
      text,
      /failed on n0: check late.*\n.*\n +n0: reverted .*\n +restored \S+\nschedule app rolled back\n/,
    );
    assertEquals([describe(member), listRetained(member)], [before, []]);
  });
}

Deno.test("a rollback restores the mode of a file, and leaves what was written to it meanwhile", async () => {
  using lab = await startWithFiles();
  const { files, run, world: { daemons: [{ machine }] } } = lab;
  files["app.json"] = {
    it: exists("/srv/app/own", { mode: "0666" }),
    ...check("late", { after: "it" }),
  };
  machine.afterOrder = () => {
    const entry = machine.folders.entries.get("/srv/app/own");
    if (entry.mode === 0o666) entry.bytes = bytes("more");
  };
  await run("deploy app.json -nodes n0", 1);
  assertEquals(
    [machine.folders.status("/srv/app/own").mode, lab.texts("/srv/app/own")],
    [0o600, ["more"]],
  );
});

Deno.test("a service that dies late gets its own file back, also after an interruption", async () => {
  using lab = await shop(1);
  const { files, run, world, services: [service] } = lab;
  const { folders } = service.member.machine;
  folders.put("/srv/shop/c", "own");
  files["shop.json"] = shopRole({ ...OLD, c: "new" });
  const ending = new AbortController();
  world.network.schedule.after(20_000, () => ending.abort());
  await run("deploy fleet.json", 130, { context: { interrupted: ending.signal } });
  assertEquals(states(lab), ["one one new/one one new"]);
  world.network.schedule.after(15_000, () => service.stop());
  assertNotMatch(await run("deploy fleet.json", 1), /not (rolled )?back|removed/);
  assertEquals(states(lab), ["one one own/one one own"]);
  await run("deploy fleet.json -stage-delay 0s");
  await world.pass(5_000);
  assertEquals([states(lab), listRetained(service.member)], [["one one new/one one new"], []]);
});

Deno.test("a change that its member has rolled back is not restored, or restarted, once more", async () => {
  using lab = await shop(1);
  const { files, run, services: [service] } = lab;
  service.member.machine.folders.put("/srv/shop/c", "own");
  files["shop.json"] = shopRole({ ...OLD, c: "sick" });
  await run("deploy fleet.json", 1);
  assertEquals(service.starts, ["one one sick", "one one own"]);
});

Deno.test("a finished schedule that rolls back with its secret restores its files too", async () => {
  using lab = await withSecret();
  const { files, run, world } = lab;
  for (const member of world.daemons) {
    member.machine.folders.put("/srv/own", "by hand");
    member.break("late");
  }
  files.password = "second-password";
  files["db.json"].own = managed("/srv/own", "{{secrets.db}}");
  Object.assign(files["app.json"], check("late"));
  await run("deploy fleet.json", 1);
  assertEquals(lab.texts("/srv/own"), ["by hand", "by hand"]);
  assertNotMatch(await run("history -diff -v"), /-password/);
});

for (const [text, words] of [["refused", "error: unknown word"], ["dies", "error: shop died"]]) {
  Deno.test(`deploy quotes a service that has a secret file: ${words}`, async () => {
    using lab = await withSecret();
    const { files, run } = lab;
    files["fleet.json"] = fleetOf({ shop: {} });
    files["shop.json"] = shopRole({ a: "one", b: "{{secrets.db}}" });
    await run("deploy fleet.json -stage-delay 0s");
    files["shop.json"] = shopRole({ a: text, b: "{{secrets.db}}" });
    assertStringIncludes(await run("deploy fleet.json", 1), `failed with exit 1: ${words}\n`);
  });
}
