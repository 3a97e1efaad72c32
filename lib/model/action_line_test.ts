import { assert, assertEquals } from "@std/assert";
import { utf8Length } from "../base/utf8.ts";
import { actionLine, cutAction, journalLine } from "./action_line.ts";

const failed = (output) => ({ end: { type: "exited", code: 100 }, output, droppedBytes: 0 });
const unpacking = (name) =>
  Array.from({ length: 40 }, (_, n) => `Unpacking ${name}-${n} over the old one\n`).join("");

Deno.test("a cut output keeps the line that explains the whole one", () => {
  const cases = [
    [`${unpacking("a")}dpkg: error processing shop\n`, "dpkg: error processing shop"],
    [`${unpacking("a")}fatal: no disk\n${unpacking("b")}`, "fatal: no disk"],
    [`${unpacking("libgpg-error")}E: Broken packages\n`, "E: Broken packages"],
    [`fatal: no disk\n${unpacking("é")}`, "fatal: no disk"],
    [`${unpacking("a")}giving up`, "giving up"],
  ];
  for (const [output, line] of cases) {
    for (const maxBytes of [30, 100, 512]) {
      const cut = cutAction(cutAction(failed(output), 2 * maxBytes), maxBytes);
      assertEquals(actionLine(cut), line);
      assert(utf8Length(cut.output) <= maxBytes);
      assert(cut.droppedBytes >= utf8Length(output) - maxBytes);
    }
  }
});

Deno.test("a cut moves no line out of the difference of a file", () => {
  const excerpts = [{ kind: "difference", text: "+key=hunter2\n" }];
  const { output } = cutAction({ ...failed(unpacking("a")), excerpts }, 512);
  assert(!output.includes("hunter2"));
});

Deno.test("a program's last line explains its crash better than systemd's lines about the exit", () => {
  const exit = "shop.service: Main process exited, code=exited, status=3/NOTIMPLEMENTED\n";
  const result = (word) => `shop.service: Failed with result '${word}'.`;
  assertEquals(journalLine(`listening\nboom\n${exit}${result("exit-code")}`), "boom");
  assertEquals(journalLine(`${exit}${result("exit-code")}`), result("exit-code"));
  assertEquals(journalLine(`listening\n${result("oom-kill")}`), result("oom-kill"));
});
