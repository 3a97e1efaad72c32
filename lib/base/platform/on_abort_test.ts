import { assertEquals } from "@std/assert";
import { onAbort } from "./on_abort.ts";

Deno.test("each callback that has not been ended is called once", () => {
  const controller = new AbortController();
  const called: string[] = [];
  onAbort(controller.signal, () => called.push("a"));
  const end = onAbort(controller.signal, () => called.push("b"));
  onAbort(controller.signal, () => called.push("c"));
  end();
  controller.abort();
  controller.abort();
  assertEquals(called, ["a", "c"]);
});
