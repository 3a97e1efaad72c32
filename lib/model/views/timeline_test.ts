import { assertEquals } from "@std/assert";
import { describeReach } from "./timeline.ts";

Deno.test("a batch that no selected member has run is not said to be on its target", () => {
  const reach = (answered, targeted, ranOn?) =>
    describeReach({ target: {}, counts: { answered, targeted }, ranOn });
  assertEquals(reach(0, 1), "0 of 1 member (target: all members)");
  assertEquals(reach(1, 3, "web-2"), "web-2 (target: all members)");
  assertEquals(reach(100, 300), "all members (100 of 300)");
});
