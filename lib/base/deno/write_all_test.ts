import { assertEquals, assertThrows } from "@std/assert";
import { writeAll } from "./write_all.ts";

Deno.test("a text is written whole, in parts and past a full pipe", () => {
  const written: number[] = [];
  let calls = 0;
  const target = {
    writeSync(bytes: Uint8Array): number {
      if (++calls % 2 === 0) throw new Deno.errors.WouldBlock("full");
      written.push(...bytes.subarray(0, 3));
      return Math.min(3, bytes.length);
    },
  };
  writeAll(target, "größe 日本");
  assertEquals(new TextDecoder().decode(Uint8Array.from(written)), "größe 日本");
  writeAll(target, "");
});

Deno.test("a write is not longer than what a pipe takes at once", () => {
  const lengths: number[] = [];
  const target = {
    writeSync: (bytes: Uint8Array) => {
      lengths.push(bytes.length);
      return bytes.length;
    },
  };
  writeAll(target, "x".repeat(10_000));
  assertEquals(lengths, [4096, 4096, 1808]);
});

Deno.test("any other error of a write is raised", () => {
  const target = {
    writeSync(): number {
      throw new Deno.errors.BrokenPipe("closed");
    },
  };
  assertThrows(() => writeAll(target, "x"), Deno.errors.BrokenPipe);
});
