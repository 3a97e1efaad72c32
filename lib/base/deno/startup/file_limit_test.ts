import { assertEquals } from "@std/assert";
import { raiseFileLimit } from "./file_limit.ts";

Deno.test({
  name: "without the C library the limit on open files is taken to be the default of Linux",
  permissions: "none",
  fn: () => assertEquals(raiseFileLimit(), 1_024),
});
