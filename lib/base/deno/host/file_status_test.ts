import { assertEquals } from "@std/assert";
import { fileStatusOf } from "./file_status.ts";

Deno.test("what the system does not say of a file is 0", () => {
  assertEquals(fileStatusOf({ mode: null, uid: null, gid: null, size: 3 }), {
    type: "file",
    mode: 0,
    userId: 0,
    groupId: 0,
    sizeBytes: 3,
  });
});
