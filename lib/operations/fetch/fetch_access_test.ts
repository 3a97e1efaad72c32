import { assertEquals, assertMatch } from "@std/assert";
import { FakeHost } from "../../../tests/support/fakes/fake_host.ts";
import { MemoryRecords } from "../../../tests/support/fakes/memory_records.ts";
import { BATCH } from "../../../tests/support/samples/gossip_samples.ts";
import type { Records } from "../../base/platform/records.ts";
import { FetchAccess } from "./fetch_access.ts";

const ORDER = { ...BATCH, target: { nodes: ["me"] } };

function accessWith(served: Records, wallMs = ORDER.issuedAtMs): FetchAccess {
  return new FetchAccess({
    trust: { admit: () => undefined, signerOf: () => "alice", fetchRefusal: () => undefined },
    host: new FakeHost(),
    ownPaths: () => [],
    logs: [],
    self: () => ({ name: "me", tags: new Map() }),
    served,
    clock: { wallMs: () => wallMs },
  });
}

Deno.test("a signed order is served once, also at the same moment and after a restart", async () => {
  const served = new MemoryRecords().open("served");
  const access = accessWith(served);
  const twice = await Promise.all([access.refusal(ORDER, "/a"), access.refusal(ORDER, "/a")]);
  assertEquals(twice, [undefined, "this node has served the signed order before"]);
  assertEquals(await accessWith(served).refusal(ORDER, "/a"), twice[1]);
  const later = { ...ORDER, expiresAtMs: ORDER.expiresAtMs + 9 };
  await accessWith(served, ORDER.expiresAtMs + 1).refusal(later, "/a");
  assertEquals(served.list().length, 1);
});

Deno.test("an order holds only for its origin and its target", async () => {
  const access = accessWith(new MemoryRecords().open("served"));
  assertMatch(await access.refusal(ORDER, "/a", "stranger"), /issued by another node/);
  assertMatch(
    await access.refusal({ ...ORDER, target: { nodes: ["b"] } }, "/a"),
    /not in the target/,
  );
});
