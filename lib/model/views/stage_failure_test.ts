import { assertEquals } from "@std/assert";
import { describeStageFailure } from "./stage_failure.ts";

Deno.test("a repair that was rolled back does not blame the user's action", () => {
  const describe = (isUndone: boolean) =>
    describeStageFailure(
      {
        check: "unit",
        durationMs: 1,
        outcome: { status: "fail", reason: "no port" },
        action: {
          end: { type: "exited", code: 1 },
          output: "one\ntwo\n",
          droppedBytes: 0,
          durationMs: 1,
        },
        ...isUndone && { isUndone },
      },
      false,
      undefined,
    );
  assertEquals(describe(true), "no port; its repair ended with exit 1: one; two");
  assertEquals(describe(false), "no port; its action ended with exit 1: one; two");
});
