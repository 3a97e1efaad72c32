import { assertEquals } from "@std/assert";
import { isOlder, supports } from "./features.ts";

Deno.test("releases are ordered by their numbers", () => {
  assertEquals(isOlder("0.9.0", "0.10.0"), true);
  assertEquals(isOlder("1.0.0", "0.10.0"), false);
  assertEquals(isOlder("0.2.0", "0.2.0"), false);
  assertEquals(isOlder("0.2.0", "0.2.1"), true);
  assertEquals(isOlder("0.3.0-rc1", "0.3.0"), false);
  assertEquals(isOlder("nightly", "0.1.0"), true);
});

Deno.test("a member supports the features of its release and of earlier ones", () => {
  for (
    const [version, feature, expected] of [
      ["0.2.0", "named_tokens", true],
      ["0.2.1", "schedule_stages", false],
      ["0.3.0", "schedule_stages", true],
      ["0.10.0", "schedule_stages", true],
      ["0.2.0", "arbiter_succession", false],
      [undefined, "schedule_stages", false],
      [undefined, "arbiter_succession", true],
    ] as const
  ) assertEquals(supports({ version }, feature), expected, `${version} ${feature}`);
});
