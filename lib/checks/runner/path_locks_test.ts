import { assertEquals } from "@std/assert";
import { FakeHost } from "../../../tests/support/fakes/fake_host.ts";
import { memoryRecords } from "../../daemon/journal/records.ts";
import type { Records } from "../../base/platform/records.ts";
import { PathLocks } from "./path_locks.ts";

const { signal } = new AbortController();

function setUp(pathOrder?: Records) {
  const host = new FakeHost();
  host.files.set("/srv", { kind: "directory" });
  host.links.set("/alias", "/srv");
  const locks = new PathLocks({
    host,
    pathOrder,
    clock: { nowMs: () => 0 },
    timers: { after: () => () => {} },
  });
  return (rank: number | undefined, path: string, more = {}, run = {}) =>
    locks.request({ path, extent: "file", ...more }, { id: `b${rank}`, rank, ...run });
}

async function hasResolved(promise: Promise<unknown>): Promise<boolean> {
  let isResolved = false;
  void promise.then(() => {
    isResolved = true;
  });
  for (let turn = 0; turn < 100; turn++) await Promise.resolve();
  return isResolved;
}

Deno.test("a batch waits for the earlier ones that keep its path, however they name it", async () => {
  const rows = [
    [2, "/alias/a", {}, true],
    [2, "/srv", { nameInside: "a" }, true],
    [2, "/srv/", { extent: "folder" }, true],
    [2, "/srv/b", {}, false],
    [2, "/etc/a", {}, false],
    [undefined, "/srv/a", {}, false],
  ];
  for (const [rank, path, more, waits] of rows) {
    const request = setUp();
    const first = request(1, "/srv/a");
    const turn = request(rank, path, more).awaitEarlier(signal);
    assertEquals(await hasResolved(turn), !waits, path);
    first[Symbol.dispose]();
    assertEquals(await turn, true);
  }
});

Deno.test("a roll-out that reaches a member late does not overwrite a later change", async () => {
  const request = setUp();
  const later = request(5, "/alias/a");
  later.succeeded();
  later[Symbol.dispose]();
  const others = [
    request(4, "/srv/a"),
    request(6, "/srv/a"),
    request(undefined, "/srv/a"),
    request(4, "/a"),
  ];
  assertEquals(
    await Promise.all(others.map((each) => each.findLater())),
    ["b5", undefined, undefined, undefined],
  );
});

Deno.test("the latest batch of a path is known after a restart, however the path is named", async () => {
  const records = memoryRecords()("order");
  const before = setUp(records);
  for (const rank of [2, 5, 3]) before(rank, "/srv", { nameInside: "a" }).succeeded();
  const request = setUp(records);
  assertEquals(await request(4, "/alias/a").findLater(), "b5");
  assertEquals(await request(6, "/alias/a").findLater(), undefined);
  assertEquals(await request(4, "/srv", { nameInside: "b" }).findLater(), undefined);
});

Deno.test("a stored rank from a wrong clock does not block a batch that is sent after the restart", async () => {
  const records = memoryRecords()("order");
  setUp(records)(9_999, "/srv/a").succeeded();
  const fresh = setUp(records)(5, "/srv/a", {}, { sentAtLocalMs: 1 });
  assertEquals(await fresh.findLater(), undefined);
  fresh.succeeded();
  assertEquals(await setUp(records)(4, "/srv/a").findLater(), "b5");
});

Deno.test("a path with a secret keeps its order, and the secret is not stored", async () => {
  const records = memoryRecords()("order");
  const requestAfterRestart = (rank: number) => {
    const path = "/srv/{{secrets.a}}";
    const request = setUp(records)(rank, path);
    request.moveTo({ path: "/srv/hunter2", extent: "file" }, { path, extent: "file" });
    return request;
  };
  requestAfterRestart(5).succeeded();
  assertEquals(await requestAfterRestart(4).findLater(), "b5");
  const [[key, bytes]] = records.list();
  assertEquals((key + new TextDecoder().decode(bytes)).includes("hunter2"), false);
});

Deno.test("the oldest path is evicted from the store, also after a restart", async () => {
  const records = memoryRecords()("order");
  const before = setUp(records);
  for (let rank = 2; rank <= 10_001; rank++) {
    using request = before(rank, `/srv/${rank}`);
    request.succeeded();
  }
  const request = setUp(records);
  request(10_002, "/srv/new").succeeded();
  assertEquals(records.list().length, 10_000);
  assertEquals(await request(1, "/srv/2").findLater(), undefined);
  assertEquals(await request(1, "/srv/3").findLater(), "b3");
});
