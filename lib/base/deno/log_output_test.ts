import { assert, assertEquals } from "@std/assert";
import { settle, VirtualTime } from "../../../tests/support/fakes/virtual_time.ts";
import { LOG_BUFFER_MAX_BYTES } from "../limits.ts";
import { LogOutput } from "./log_output.ts";

/** A stream whose reader the test stops. */
class Reader {
  /** What was read. */
  text = "";
  /** The sizes of the writes. */
  readonly writes: number[] = [];
  /** Bytes that a write takes at most. */
  perWrite = Infinity;
  /** Bytes after which writes fail. */
  room = Infinity;
  /** Why writes fail; undefined if they do not. */
  failure: Error | undefined;
  readonly time = new VirtualTime();
  readonly output: LogOutput;
  #stalled: (() => void) | undefined;
  #stalls = false;

  constructor() {
    this.output = new LogOutput({ write: (bytes) => this.#write(bytes), timers: this.time });
    this.output.describeLoss((lines) => `lost ${lines}\n`);
  }

  /** Reads nothing until `resume`. */
  stall(): void {
    this.#stalls = true;
  }

  async resume(): Promise<void> {
    this.#stalls = false;
    this.#stalled?.();
    await settle();
  }

  get lines(): string[] {
    return this.text.split("\n").slice(0, -1);
  }

  async #write(bytes: Uint8Array): Promise<number> {
    if (this.failure !== undefined) throw this.failure;
    if (this.room <= 0) throw new Error("no space left on device");
    this.room -= this.perWrite;
    if (this.#stalls) {
      await new Promise<void>((resolve) => {
        this.#stalled = resolve;
      });
    }
    const taken = bytes.subarray(0, this.perWrite);
    this.writes.push(taken.length);
    this.text += new TextDecoder().decode(taken);
    return taken.length;
  }
}

function numbered(number: number): string {
  return `line ${number} ${"x".repeat(90)}\n`;
}

/** Writes lines until `bytes` have been written; returns their number. */
function flood(reader: Reader, bytes: number): number {
  let count = 0;
  for (let written = 0; written < bytes; count++) {
    reader.output.write(numbered(count));
    written += numbered(count).length;
  }
  return count;
}

Deno.test("lines are written in order, several in one write of at most 4096 bytes", async () => {
  const reader = new Reader();
  const count = flood(reader, 20_000);
  await settle();
  assertEquals(reader.text, Array.from({ length: count }, (_, index) => numbered(index)).join(""));
  assert(reader.writes.every((size) => size <= 4096), String(reader.writes));
  assert(reader.writes.length < 8, `${reader.writes.length} writes`);
});

Deno.test("a line that is longer than a write or than the buffer is written whole", async () => {
  const reader = new Reader();
  const long = "y".repeat(2 * LOG_BUFFER_MAX_BYTES) + "\n";
  reader.output.write(long);
  await settle();
  assertEquals(reader.text, long);
});

Deno.test("a stream that takes a part of each write gets all bytes", async () => {
  const reader = new Reader();
  reader.perWrite = 7;
  reader.output.write("one line of text\n");
  reader.output.write("and another\n");
  await settle();
  assertEquals(reader.text, "one line of text\nand another\n");
});

Deno.test("lines for a reader that stalls are dropped, counted and reported when it reads again", async () => {
  const reader = new Reader();
  reader.stall();
  const count = flood(reader, 5 * LOG_BUFFER_MAX_BYTES);
  await settle();
  assertEquals(reader.text, "");
  await reader.resume();
  const lost = Number(reader.lines.at(-1)?.replace("lost ", ""));
  const kept = reader.lines.length - 1;
  assertEquals(kept + lost, count);
  assertEquals(reader.lines[kept - 1], numbered(kept - 1).trimEnd());
  assert(reader.text.length <= LOG_BUFFER_MAX_BYTES + 20, "the memory is bounded");
  reader.output.write("later\n");
  await settle();
  assertEquals(reader.lines.at(-1), "later");
  assertEquals(reader.lines.filter((line) => line.startsWith("lost")).length, 1);
});

Deno.test("the loss is reported in the place of the lines, before later ones", async () => {
  const reader = new Reader();
  reader.stall();
  flood(reader, 2 * LOG_BUFFER_MAX_BYTES);
  await settle();
  const resumed = reader.resume();
  reader.output.write("during\n");
  await resumed;
  reader.output.write("after\n");
  await settle();
  const [last, before] = [reader.lines.at(-1), reader.lines.at(-2)];
  assertEquals(last, "after");
  assert(before?.startsWith("lost "), before);
});

Deno.test("a full non-blocking pipe is tried again", async () => {
  const reader = new Reader();
  reader.failure = new Deno.errors.WouldBlock("full");
  reader.output.write("a\n");
  await reader.time.pass(1_000);
  assertEquals(reader.text, "");
  reader.failure = undefined;
  await reader.time.pass(50);
  assertEquals(reader.text, "a\n");
});

Deno.test("lines that cannot be written are counted, and reported with the next line that can", async () => {
  const reader = new Reader();
  reader.failure = new Error("no space left on device");
  for (const line of ["a\n", "b\n", "c\n"]) {
    reader.output.write(line);
    await settle();
  }
  reader.failure = undefined;
  reader.output.write("d\n");
  await settle();
  assertEquals(reader.text, "lost 3\nd\n");
});

Deno.test("after a write that failed in the middle of a line the next line starts on its own", async () => {
  const reader = new Reader();
  reader.perWrite = 3;
  reader.room = 3;
  reader.output.write("abcdef\n");
  await settle();
  reader.perWrite = Infinity;
  reader.room = Infinity;
  reader.output.write("next\n");
  await settle();
  assertEquals(reader.lines, ["abc", "lost 1", "next"]);
});

Deno.test("closing waits until all is written", async () => {
  const reader = new Reader();
  reader.stall();
  reader.output.write("last\n");
  let closed = false;
  const closing = reader.output.close(1_000).then(() => {
    closed = true;
  });
  await reader.time.pass(500);
  assertEquals(closed, false);
  await reader.resume();
  await closing;
  assertEquals([reader.text, reader.time.pending], ["last\n", 0]);
});

Deno.test("closing gives up on a reader that stalls, and does not wait if nothing is left", async () => {
  const reader = new Reader();
  await reader.output.close(1_000);
  assertEquals(reader.time.pending, 0);
  reader.stall();
  reader.output.write("never read\n");
  const closing = reader.output.close(1_000);
  await reader.time.pass(1_000);
  await closing;
});

Deno.test("closing reports the lines that were dropped", async () => {
  const reader = new Reader();
  reader.failure = new Error("broken");
  reader.output.write("a\n");
  await settle();
  reader.failure = undefined;
  await reader.output.close(1_000);
  assertEquals(reader.text, "lost 1\n");
});

Deno.test("a line that comes right after the last write is written too, also before the end", async () => {
  for (let turns = 0; turns < 12; turns++) {
    const reader = new Reader();
    reader.output.write("first\n");
    for (let turn = 0; turn < turns; turn++) await Promise.resolve();
    reader.output.write("last\n");
    await reader.output.close(1_000);
    assertEquals(reader.lines, ["first", "last"], `after ${turns} turns`);
  }
});
