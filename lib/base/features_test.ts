import { assertEquals } from "@std/assert";
import { FEATURES, isOlder, isTooOld, OLDEST_PEER, supports } from "./features.ts";
import { VERSION } from "./version.ts";

const MEMBERS = ["0.9.9", OLDEST_PEER, undefined, VERSION].map((version) => ({ version }));

Deno.test("releases are ordered by their numbers", () => {
  assertEquals(isOlder("0.9.0", "0.10.0"), true);
  assertEquals(isOlder("1.0.0", "0.10.0"), false);
  assertEquals(isOlder("0.2.0", "0.2.0"), false);
  assertEquals(isOlder("0.2.0", "0.2.1"), true);
  assertEquals(isOlder("0.3.0-rc1", "0.3.0"), false);
  assertEquals(isOlder("nightly", "0.1.0"), true);
});

Deno.test("a member supports the features of its release and of earlier ones", () => {
  for (const feature of Object.keys(FEATURES)) {
    assertEquals(MEMBERS.map((each) => supports(each, feature)), [false, false, false, true]);
  }
});

Deno.test("only a member below the oldest peer is too old", () => {
  assertEquals(MEMBERS.map(isTooOld), [true, false, false, false]);
});
