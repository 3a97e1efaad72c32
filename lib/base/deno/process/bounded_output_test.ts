import { assertEquals } from "@std/assert";
import { BoundedOutput } from "./bounded_output.ts";

const MARK = new TextEncoder().encode("<the end>");

/** Reads these chunks; what was kept and how much was dropped. */
async function read(chunks: readonly string[], limitBytes: number): Promise<[string, number]> {
  const stream = streamOf(chunks, { ends: true });
  const output = new BoundedOutput(stream, { limitBytes, endMark: MARK });
  await output.ended;
  await output.close();
  return [new TextDecoder().decode(output.bytes()), output.droppedBytes];
}

Deno.test("output ends at the mark, however it is cut into chunks", async () => {
  const text = "before <the <the end>after";
  for (let first = 0; first <= text.length; first++) {
    for (let second = first; second <= text.length; second++) {
      const chunks = [text.slice(0, first), text.slice(first, second), text.slice(second)];
      assertEquals(await read(chunks, 100), ["before <the ", 0]);
    }
  }
});

Deno.test("the mark ends output also beyond the limit, and is not counted", async () => {
  assertEquals(await read(["0123456789", "01234<th", "e end>", "more"], 4), ["0123", 11]);
});

Deno.test("without the mark all is output, up to the end of the stream", async () => {
  assertEquals(await read(["all of it <the ", "en"], 100), ["all of it <the en", 0]);
  assertEquals(await read(["all of it <the ", "en"], 3), ["all", 14]);
  assertEquals(await read([], 3), ["", 0]);
});

Deno.test("closing in the middle keeps what was read", async () => {
  const stream = streamOf(["read <the"], { ends: false });
  const output = new BoundedOutput(stream, { limitBytes: 100, endMark: MARK });
  await output.close();
  assertEquals(new TextDecoder().decode(output.bytes()), "read <the");
  assertEquals(output.isWhole, false);
});

Deno.test("output is whole only if its stream has ended before the mark", async () => {
  const mark = new TextDecoder().decode(MARK);
  for (const [text, isWhole] of [["x".repeat(70_000), true], [`x${mark}`, false]] as const) {
    const stream = streamOf([text], { ends: true });
    const output = new BoundedOutput(stream, { limitBytes: Infinity, endMark: MARK });
    await output.ended;
    await output.close();
    assertEquals([output.isWhole, output.bytes().length], [isWhole, isWhole ? 70_000 : 1]);
  }
});

/** A byte stream that gives one chunk for each read. */
function streamOf(chunks: readonly string[], { ends }: { ends: boolean }) {
  const rest = chunks.filter((chunk) => chunk !== "");
  const next = (controller: ReadableByteStreamController) => {
    if (rest.length > 0) return controller.enqueue(new TextEncoder().encode(rest.shift()));
    if (!ends) return;
    controller.close();
    controller.byobRequest?.respond(0);
  };
  return new ReadableStream({ type: "bytes", start: next, pull: next });
}
