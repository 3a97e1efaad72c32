import { assertEquals } from "@std/assert";
import { FakeHost } from "../../tests/support/fakes/fake_host.ts";
import { PathLocks } from "./path_locks.ts";

const { signal } = new AbortController();

function setUp() {
  const host = new FakeHost();
  host.files.set("/srv", { kind: "directory" });
  host.links.set("/alias", "/srv");
  const locks = new PathLocks({ host, timers: { after: () => () => {} } });
  return (rank: number | undefined, path: string, more = {}) =>
    locks.claim({ path, extent: "file", ...more }, { id: `b${rank}`, rank });
}

async function hasResolved(promise: Promise<unknown>): Promise<boolean> {
  let isResolved = false;
  void promise.then(() => isResolved = true);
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
    const claim = setUp();
    const first = claim(1, "/srv/a");
    const turn = claim(rank, path, more).awaitEarlier(signal);
    assertEquals(await hasResolved(turn), !waits, path);
    first[Symbol.dispose]();
    assertEquals(await turn, true);
  }
});

Deno.test("a roll-out that reaches a member late does not overwrite a later change", async () => {
  const claim = setUp();
  const later = claim(5, "/alias/a");
  later.succeeded();
  later[Symbol.dispose]();
  const others = [
    claim(4, "/srv/a"),
    claim(6, "/srv/a"),
    claim(undefined, "/srv/a"),
    claim(4, "/a"),
  ];
  assertEquals(
    await Promise.all(others.map((each) => each.findLater())),
    ["b5", undefined, undefined, undefined],
  );
});
