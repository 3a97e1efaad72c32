import { assertEquals } from "@std/assert";
import { getUint32, setUint32 } from "./uint32.ts";

Deno.test("integers are written and read with the most significant byte first, and touch no other", () => {
  const cases: readonly (readonly [number, readonly number[]])[] = [
    [0, [0, 0, 0, 0]],
    [1, [0, 0, 0, 1]],
    [0x01020304, [1, 2, 3, 4]],
    [0x7fffffff, [0x7f, 0xff, 0xff, 0xff]],
    [0x80000000, [0x80, 0, 0, 0]],
    [0xfedcba98, [0xfe, 0xdc, 0xba, 0x98]],
    [0xffffffff, [0xff, 0xff, 0xff, 0xff]],
  ];
  for (const [value, expected] of cases) {
    const bytes = new Uint8Array(8).fill(7);
    setUint32(bytes, { at: 2, value });
    assertEquals([...bytes], [7, 7, ...expected, 7, 7]);
    assertEquals(getUint32(bytes, 2), value);
  }
});
