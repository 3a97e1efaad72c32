import { assertEquals } from "@std/assert";
import { settle, VirtualTime } from "../../../tests/support/fakes/virtual_time.ts";
import { SqliteStore } from "../../base/deno/storage/store.ts";
import { KNOWN_MEMBERS_KEEP_MS, KNOWN_MEMBERS_MAX } from "../../base/limits.ts";
import type { Member } from "../../gossip/swim/types.ts";
import { KnownMembers } from "./known_members.ts";
import { JOURNAL_SCHEMA } from "./schema.ts";

function member(name: string, host = "192.0.2.1"): Member {
  return {
    name,
    address: { host, port: 3505 },
    meta: new Uint8Array(0),
    state: "alive",
    incarnation: 1,
    versions: [1, 5, 5, 0, 0, 0],
    stateSinceMs: 0,
  };
}

/** A store for one node after the other. */
class Disk {
  readonly store = new SqliteStore({ path: ":memory:", schema: JOURNAL_SCHEMA });
  readonly #runningTime = { nowMs: () => this.runningMs, save: () => {} };
  readonly time = new VirtualTime();
  runningMs = 1_000_000_000;
  boot(failedKeptMs?: number): KnownMembers {
    return new KnownMembers({
      store: this.store,
      runningTime: this.#runningTime,
      timers: this.time,
      log: { write: () => {} },
      self: "me",
      failedKeptMs,
    });
  }
  rows(): string[] {
    const rows = this.store.query("SELECT * FROM known_member ORDER BY name");
    return rows.map(({ name, host, removed_ms }) => `${name} ${host} ${removed_ms ?? "member"}`);
  }
  [Symbol.dispose](): void {
    void this.store.close();
  }
}

Deno.test("a member that joins is known after a restart, but not the node itself; changes are written together", async () => {
  using disk = new Disk();
  const known = disk.boot();
  for (const name of ["me", "b", "a"]) {
    known.notice({ type: "member_joined", member: member(name) });
  }
  known.notice({ type: "member_updated", member: member("b", "192.0.2.9") });
  await disk.time.pass(199);
  assertEquals(disk.rows(), []);
  await disk.time.pass(1);
  assertEquals(disk.rows(), ["a 192.0.2.1 member", "b 192.0.2.9 member"]);
  assertEquals(disk.time.pending, 0);
  assertEquals(disk.boot().addresses(), [
    { host: "192.0.2.9", port: 3505 },
    { host: "192.0.2.1", port: 3505 },
  ]);
});

Deno.test("failed and left members stay known, removed ones for a week, and close writes at once", async () => {
  using disk = new Disk();
  const known = disk.boot();
  for (const name of ["a", "b", "c"]) known.notice({ type: "member_joined", member: member(name) });
  known.notice({ type: "member_failed", member: member("a"), by: "b" });
  known.notice({ type: "member_left", member: member("b") });
  known.notice({ type: "member_forgotten", name: "c" });
  known.notice({ type: "member_forgotten", name: "unknown" });
  known.close();
  assertEquals(disk.rows().map((row) => row.split(" ")[0]), ["a", "b", "c"]);
  disk.runningMs += KNOWN_MEMBERS_KEEP_MS - 1;
  // A member that has not joined again counts as removed at the restart.
  assertEquals(disk.boot().addresses().length, 3);
  disk.runningMs += 2;
  const later = disk.boot();
  assertEquals(later.addresses().length, 2);
  later.notice({ type: "member_joined", member: member("a") });
  await settle();
  later.close();
  assertEquals(disk.rows(), ["a 192.0.2.1 member", `b 192.0.2.1 ${disk.runningMs}`]);
  disk.runningMs += KNOWN_MEMBERS_KEEP_MS + 1;
  assertEquals(disk.boot().addresses().length, 1);
});

Deno.test("members that had not left are former members after a restart, with the time since they failed", () => {
  using disk = new Disk();
  const meta = Uint8Array.of(1, 2);
  const known = disk.boot();
  assertEquals(known.former(), []);
  for (const name of ["alive", "failed", "left", "forgotten", "back"]) {
    known.notice({ type: "member_joined", member: { ...member(name), meta } });
  }
  for (const name of ["failed", "forgotten", "back"]) {
    known.notice({ type: "member_failed", member: member(name), by: "me" });
  }
  known.notice({ type: "member_left", member: member("left") });
  known.notice({ type: "member_forgotten", name: "forgotten" });
  known.notice({ type: "member_joined", member: { ...member("back"), meta } });
  known.close();
  disk.runningMs += 1_000;
  const later = disk.boot();
  const { address } = member("x");
  assertEquals(later.former(), [
    { name: "alive", address, meta, goneMs: 0 },
    { name: "failed", address, meta, goneMs: 1_000 },
    { name: "left", address, meta, goneMs: 1_000, left: true },
    { name: "back", address, meta, goneMs: 0 },
  ]);
  later.notice({ type: "member_joined", member: member("failed") });
  later.notice({ type: "member_left", member: member("back") });
  later.close();
  disk.runningMs += 1_000;
  assertEquals(disk.boot().former().map(({ name, goneMs }) => [name, goneMs]), [
    ["alive", 1_000],
    ["failed", 0],
    ["left", 2_000],
    ["back", 1_000],
  ]);
});

Deno.test("those alive at the end of the last session that had members are known as such", () => {
  using disk = new Disk();
  const known = disk.boot();
  for (const [index, name] of ["alive", "failed", "left", "forgotten"].entries()) {
    known.notice({ type: "member_joined", member: member(name, `192.0.2.${index}`) });
  }
  known.notice({ type: "member_failed", member: member("failed"), by: "me" });
  known.notice({ type: "member_left", member: member("left") });
  known.notice({ type: "member_forgotten", name: "forgotten" });
  known.close();
  // The second session finds none of them.
  for (let session = 0; session < 2; session++) {
    disk.runningMs += 1_000;
    const later = disk.boot();
    assertEquals(later.lastAlive().map(({ host }) => host), ["192.0.2.0"]);
    later.close();
  }
});

Deno.test("at the maximum a removed member is evicted, a member is not", () => {
  using disk = new Disk();
  const known = disk.boot();
  const join = (name: string) => known.notice({ type: "member_joined", member: member(name) });
  for (let index = 0; index < KNOWN_MEMBERS_MAX; index++) join(`n${index}`);
  join("one too many");
  known.notice({ type: "member_forgotten", name: "n7" });
  join("in its place");
  known.close();
  const names = disk.store.query("SELECT name FROM known_member").map(({ name }) => name);
  assertEquals(names.length, KNOWN_MEMBERS_MAX);
  assertEquals(
    ["one too many", "n7", "in its place"].map((name) => names.includes(name)),
    [false, false, true],
  );
});

Deno.test("if a write fails, the changes are written with the next change", async () => {
  using disk = new Disk();
  const known = disk.boot();
  disk.store.run("ALTER TABLE known_member RENAME TO elsewhere");
  known.notice({ type: "member_joined", member: member("a") });
  await disk.time.pass(200);
  disk.store.run("ALTER TABLE elsewhere RENAME TO known_member");
  known.notice({ type: "member_joined", member: member("b") });
  await disk.time.pass(200);
  assertEquals(disk.rows().length, 2);
});

Deno.test("with -forget-after never, a failed member is known after any number of restarts", async () => {
  using disk = new Disk();
  let known = disk.boot(Infinity);
  known.notice({ type: "member_joined", member: member("a") });
  known.notice({ type: "member_failed", member: member("a"), by: "me" });
  for (let restarts = 0; restarts < 3; restarts++) {
    known.close();
    await settle();
    disk.runningMs += KNOWN_MEMBERS_KEEP_MS + 1;
    known = disk.boot(Infinity);
  }
  assertEquals(known.former().map(({ name }) => name), ["a"]);
});
