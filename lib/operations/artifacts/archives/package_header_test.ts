import { assertEquals, assertRejects } from "@std/assert";
import { makeDebHead, makeRpmHead } from "../../../../tests/support/fakes/package_files.ts";
import { HostError } from "../../../base/errors.ts";
import { withPackage } from "../../../checks/types/package/package_file.ts";
import { identifyPackage } from "./package_header.ts";

Deno.test("a package file has a name and a whole version", async () => {
  for (const bytes of [makeDebHead(), makeRpmHead()]) {
    const found = await identifyPackage(bytes);
    assertEquals(found, { name: "agent", version: "2:1.4-3" });
    assertEquals(withPackage({ name: "agent", version: "1.4" }, found), found);
    await assertRejects(() => identifyPackage(bytes.subarray(0, -1)), HostError, "not a complete");
  }
});
