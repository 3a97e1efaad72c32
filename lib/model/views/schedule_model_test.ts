import { assertEquals } from "@std/assert";
import { RUN_STATE } from "./fleet_model.ts";
import { committedVersion, SCHEDULE_INFO, stagedVersion } from "./schedule_model.ts";

Deno.test("a version of 0.14.0, which lacks the field, is decoded with its phase", () => {
  const plain = { counter: 3, hash: "ab" };
  const [row, map] = [RUN_STATE, SCHEDULE_INFO]
    .map(({ properties }) => properties.find(({ key }) => key === "version").codec);
  const derived = [stagedVersion(plain), stagedVersion(plain, 1), committedVersion(plain)];
  assertEquals(derived.map(({ phase }) => phase), ["staged", "kept", "committed"]);
  for (const version of [plain, ...derived]) {
    const { counter, hash } = version;
    assertEquals(row.decode([counter, hash], "version"), version);
    assertEquals(map.decode({ counter, hash }, "version"), version);
  }
});
