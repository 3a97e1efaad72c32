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

Deno.test("a failure quotes the log of a service once, and without its heading", () => {
  const drift = { check: "file", outcome: { status: "fail", reason: "content differs" } };
  const repair = {
    check: "file",
    outcome: { status: "fail", reason: "the pull failed" },
    action: {
      end: { type: "exited", code: 1 },
      output: "changed: content\n",
      excerpts: [{ kind: "service_log", text: "Error: no such image\n" }],
    },
  };
  const undone = { ...repair, isUndone: true };
  const expected = "the pull failed: Error: no such image";
  assertEquals(describeStageFailure(undone, false, undefined), expected);
  assertEquals(describeStageFailure(drift, true, undone), expected);
  assertEquals(
    describeStageFailure(repair, false, undefined),
    "the pull failed; its action ended with exit 1: changed: content; Error: no such image",
  );
});
