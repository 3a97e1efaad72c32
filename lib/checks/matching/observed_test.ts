import { assertEquals, assertRejects } from "@std/assert";
import { HostError } from "../../base/errors.ts";
import { compileMatcher } from "./matchers/registry.ts";
import { judge } from "./observed.ts";

const never = (): never => {
  throw new Error("was read");
};

Deno.test("the reason names every attribute that is not as expected, and no other is read", async () => {
  const attributes = [
    { name: "mode", expected: compileMatcher("0600"), read: () => "0644" },
    { name: "owner", expected: compileMatcher("root"), read: () => "root" },
    { name: "size", expected: compileMatcher({ lt: 5 }), read: () => Promise.resolve(7) },
    { name: "sha256", expected: undefined, read: never },
  ];
  assertEquals(await judge({ subject: "/f", exists: true, attributes }), {
    status: "fail",
    reason: '/f: mode is "0644", expected "0600"; size is 7, expected a number less than 5',
  });
  const [, owner] = attributes;
  assertEquals(
    await judge({ subject: "/f", exists: true, attributes: owner ? [owner] : [] }),
    { status: "pass" },
  );
});

Deno.test("a thing that should be absent, and one that should exist", async () => {
  const attributes = [{ name: "mode", expected: compileMatcher("0600"), read: never }];
  assertEquals(await judge({ subject: "/f", exists: false, attributes }), {
    status: "fail",
    reason: "/f does not exist",
  });
  assertEquals(await judge({ subject: "/f", exists: false, absent: true }), { status: "pass" });
  assertEquals(await judge({ subject: "/f", exists: true, absent: true, attributes }), {
    status: "fail",
    reason: "/f exists",
  });
});

Deno.test("an attribute that cannot be compared is an error and no failure", async () => {
  const attributes = [{ name: "size", expected: compileMatcher({ gt: 5 }), read: () => "many" }];
  await assertRejects(() => judge({ subject: "/f", exists: true, attributes }), HostError);
  const owner = { name: "owner", expected: compileMatcher("root"), read: () => "www-data" };
  assertEquals(await judge({ subject: "/f", exists: true, attributes: [...attributes, owner] }), {
    status: "fail",
    reason: '/f: owner is "www-data", expected "root"',
  });
});
