import { assert, assertEquals } from "@std/assert";
import { truncateUtf8, utf8Length } from "../../../base/utf8.ts";
import { actionLine, cutAction } from "../../../model/action_line.ts";
import { LAST_OUTPUT_BYTES } from "../../../base/platform/host.ts";
import { resultOfAction } from "./ended_action.ts";

const MAX = 64 * 1024;
const revealed = {
  action(action) {
    const { text, droppedBytes } = truncateUtf8(
      action.output.replaceAll("hunter2", "{{pw}} "),
      MAX,
    );
    return { ...action, output: text, droppedBytes: action.droppedBytes + droppedBytes };
  },
};
const ended = (all, code) => ({
  end: { type: "exited", code },
  output: all.slice(0, MAX),
  droppedBytes: all.length - MAX,
  lastOutput: all.slice(-LAST_OUTPUT_BYTES),
});

Deno.test("a failed action keeps an error that follows a long output, without secrets", () => {
  for (const lines of [9_363, 12_000, 100_000]) {
    const all = `${"copied\n".repeat(lines)}fatal: hunter2 is wrong\ncleaning up\n`;
    const whole = { ...ended(all, 1), output: all, droppedBytes: 0, lastOutput: undefined };
    for (const each of [ended(all, 1), whole]) {
      const action = resultOfAction(each, revealed);
      assertEquals(actionLine(cutAction(action, 512)), "fatal: {{pw}}  is wrong");
      assert(utf8Length(action.output) <= MAX);
      assertEquals(action.output.replace("\n…\n", "").length + action.droppedBytes, all.length);
    }
    const { lastOutput: _, ...succeeded } = ended(all, 0);
    assertEquals(resultOfAction(ended(all, 0), revealed), succeeded);
  }
});
