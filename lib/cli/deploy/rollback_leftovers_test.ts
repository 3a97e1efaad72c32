import { assertEquals } from "@std/assert";
import { listRollbackLeftovers } from "./rollback_leftovers.ts";

Deno.test("a rollback names a package or an account whose change the old version accepts", () => {
  const rows = [
    ["package", { name: ["bash", "shop"] }, { version: "2.0" }, "version"],
    ["package", { version: ">= 1.0" }, { version: "2.0" }, "version"],
    ["package", {}, { latest: true }, "latest"],
    ["package", { version: "1.0" }, { version: "2.0" }, undefined],
    ["package", { name: ["bash", "shop"] }, {}, undefined],
    ["user", {}, { shell: "/bin/sh" }, "shell"],
    ["user", { shell: "/bin/bash" }, { shell: "/bin/sh" }, undefined],
  ];
  for (const [type, old, newer, expected] of rows) {
    const checks = (
      fields,
    ) => [{ name: "a", type, action: ":", fields: { name: "shop", repair: true, ...fields } }];
    const [found] = listRollbackLeftovers({
      plan: { versions: {}, next: { present: {} } },
      draft: { checks: checks(old), takenBack: checks(newer) },
      targeted: ["n1"],
      targetedBefore: new Set(["n1"]),
    });
    assertEquals(
      found?.reason.match(/shop"? stays .* (\w+)$/)[1],
      expected,
      JSON.stringify([old, newer]),
    );
  }
});
