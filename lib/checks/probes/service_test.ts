import { assertEquals, assertThrows } from "@std/assert";
import { UsageError } from "../../base/errors.ts";
import { HOST } from "./service.ts";

Deno.test("a host with an international name is reached by its ASCII form, as in a URL", () => {
  for (const name of ["grün.test", "GRÜN.test", "gru\u0308n.test", "straße.test", "例え。test"]) {
    assertEquals(HOST.read(name), new URL(`http://${name}`).hostname);
  }
  for (const name of ["a/grün.test", "grün@a.test", "grün .test", "grün.test:80"]) {
    assertThrows(() => HOST.read(name), UsageError);
  }
});
