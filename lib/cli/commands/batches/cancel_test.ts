import { assertEquals, assertStringIncludes } from "@std/assert";
import { CommandBench } from "../../../../tests/support/fakes/command_bench.ts";

const ID = "01JA0000000000000000000000";

Deno.test("cancel does not claim that a batch of another node was still running", async () => {
  const cases = [
    [{}, `batch ${ID} is cancelled: see it with`],
    [{ origin: "web-1" }, "is cancelled wherever it had not ended: see it with"],
  ] as const;
  for (const [known, text] of cases) {
    const bench = new CommandBench({ script: [[{ type: "done", ...known }]] });
    assertEquals(await bench.run("cancel", ID), 0);
    assertStringIncludes(bench.stdout, text);
  }
});
