import { assertEquals } from "@std/assert";
import { isOlder, isTooOld, supports } from "./features.ts";

Deno.test("releases are ordered by their numbers", () => {
  assertEquals(isOlder("0.9.0", "0.10.0"), true);
  assertEquals(isOlder("1.0.0", "0.10.0"), false);
  assertEquals(isOlder("0.2.0", "0.2.0"), false);
  assertEquals(isOlder("0.2.0", "0.2.1"), true);
  assertEquals(isOlder("0.3.0-rc1", "0.3.0"), false);
  assertEquals(isOlder("nightly", "0.1.0"), true);
});

Deno.test("a member supports the features of its release and of earlier ones", () => {
  const members = ["0.7.9", "0.8.0", undefined, "0.9.0", "0.10.0"].map((version) => ({ version }));
  assertEquals(members.map((each) => supports(each, "restorations")), [
    false,
    false,
    false,
    true,
    true,
  ]);
  assertEquals(members.map(isTooOld), [true, false, false, false, false]);
});
