import { assertEquals, assertStringIncludes } from "@std/assert";
import { CommandBench } from "../../../../tests/support/fakes/command_bench.ts";

const ID = "01JA0000000000000000000000";

Deno.test("cancel says who knows whether the batch had ended, if another node issued it", async () => {
  const cases = [
    [{}, `batch ${ID} is cancelled: see it with`],
    [{ origin: "web-1" }, "is cancelled if it was still running, which only web-1 knows"],
  ] as const;
  for (const [known, text] of cases) {
    const bench = new CommandBench({ script: [[{ type: "done", ...known }]] });
    assertEquals(await bench.run("cancel", ID), 0);
    assertStringIncludes(bench.stdout, text);
  }
});
