import { assertEquals, assertStrictEquals, assertThrows } from "@std/assert";
import { encode, type ValueType } from "@std/msgpack";
import { WireError } from "./errors.ts";
import { MESSAGE_MAX_DEPTH, MESSAGE_MAX_VALUES } from "./limits.ts";
import { declaredSize, headerBytes, scanValue, valueEnd, ValueScanner } from "./msgpack_scanner.ts";

const VALUES: readonly ValueType[] = [
  ...[0, 127, 128, 255, 256, 65_535, 65_536, 2 ** 32 - 1, -1, -32, -33, -129, -40_000, 1.5],
  ...[null, true, false, 2n ** 40n, -(2n ** 40n)],
  ...["", "a", "a".repeat(31), "a".repeat(32), "a".repeat(256), "a".repeat(65_536)],
  ...[new Uint8Array(0), new Uint8Array(300), new Uint8Array(70_000)],
  [],
  [1, [2, [3, []]], {}],
  Array.from({ length: 16 }, (_, index) => index),
  Array.from({ length: 65_536 }, () => 1),
  { a: { b: { c: [1, "x"] } }, d: null },
  Object.fromEntries(Array.from({ length: 20 }, (_, index) => [`key${index}`, index])),
];
const EXTENSIONS: readonly (readonly number[])[] = [
  [0xd4, 1, 0],
  [0xd5, 1, 0, 0],
  [0xd6, 1, 0, 0, 0, 0],
  [0xd7, 1, ...new Array(8).fill(0)],
  [0xd8, 1, ...new Array(16).fill(0)],
  [0xc7, 2, 9, 0, 0],
  [0xc8, 0, 2, 9, 0, 0],
  [0xc9, 0, 0, 0, 2, 9, 0, 0],
  [0xca, 0, 0, 0, 0],
];
const ENCODED = [...VALUES.map(encode), ...EXTENSIONS.map((bytes) => new Uint8Array(bytes))];

Deno.test("the end of every kind of value is found", () => {
  for (const value of ENCODED) {
    const bytes = new Uint8Array([9, 9, ...value.subarray(0, 200), 9]);
    if (value.length > 200) {
      assertStrictEquals(scanValue({ bytes: value, start: 0, end: value.length }), value.length);
    } else assertStrictEquals(scanValue({ bytes, start: 2, end: bytes.length }), value.length);
  }
});

Deno.test("a value that comes byte by byte, in a buffer that moves, is whole at its last byte", () => {
  for (const bytes of ENCODED) {
    if (bytes.length > 1000) continue;
    const scanner = new ValueScanner({ limitBytes: bytes.length });
    for (let count = 0; count <= bytes.length; count++) {
      const moved = new Uint8Array(count + bytes.length);
      moved.set(bytes.subarray(0, count), count);
      const end = scanner.scan({ bytes: moved, start: count, end: 2 * count });
      assertStrictEquals(end, count === bytes.length ? bytes.length : undefined);
    }
  }
});

/** The formats of the MessagePack specification, by the first byte. */
interface Format {
  readonly types: readonly [first: number, last: number];
  /** Bytes of the length or count after the type. */
  readonly sizeBytes?: number;
  /** Bytes after that, beside the declared length. */
  readonly payload?: number | ((type: number) => number);
  /** Whether the length is one of the payload, or how many values each counted element has. */
  readonly counts?: "bytes" | 1 | 2;
  /** Elements, if the type itself says it. */
  readonly elements?: (type: number) => number;
}

const FORMATS: readonly Format[] = [
  { types: [0x00, 0x7f] },
  { types: [0x80, 0x8f], elements: (type) => 2 * (type - 0x80) },
  { types: [0x90, 0x9f], elements: (type) => type - 0x90 },
  { types: [0xa0, 0xbf], payload: (type) => type - 0xa0 },
  { types: [0xc0, 0xc0] },
  { types: [0xc2, 0xc3] },
  ...[0, 1, 2].map((power): Format => ({
    types: [0xc4 + power, 0xc4 + power],
    sizeBytes: 2 ** power,
    counts: "bytes",
  })),
  ...[0, 1, 2].map((power): Format => ({
    types: [0xc7 + power, 0xc7 + power],
    sizeBytes: 2 ** power,
    payload: 1,
    counts: "bytes",
  })),
  { types: [0xca, 0xca], payload: 4 },
  { types: [0xcb, 0xcb], payload: 8 },
  { types: [0xcc, 0xcf], payload: (type) => 2 ** (type - 0xcc) },
  { types: [0xd0, 0xd3], payload: (type) => 2 ** (type - 0xd0) },
  { types: [0xd4, 0xd8], payload: (type) => 1 + 2 ** (type - 0xd4) },
  ...[0, 1, 2].map((power): Format => ({
    types: [0xd9 + power, 0xd9 + power],
    sizeBytes: 2 ** power,
    counts: "bytes",
  })),
  { types: [0xdc, 0xdc], sizeBytes: 2, counts: 1 },
  { types: [0xdd, 0xdd], sizeBytes: 4, counts: 1 },
  { types: [0xde, 0xde], sizeBytes: 2, counts: 2 },
  { types: [0xdf, 0xdf], sizeBytes: 4, counts: 2 },
  { types: [0xe0, 0xff] },
];

/** One value of a type with the declared size, and what stands in it. */
function valueOf(format: Format, { type, size }: { type: number; size: number }): number[] {
  const { sizeBytes = 0, counts } = format;
  const payload = typeof format.payload === "function" ? format.payload(type) : format.payload ?? 0;
  const elements = format.elements?.(type) ?? (typeof counts === "number" ? counts * size : 0);
  const sizeField = Array.from(
    { length: sizeBytes },
    (_, index) => Math.floor(size / 256 ** (sizeBytes - 1 - index)) % 256,
  );
  return [
    type,
    ...sizeField,
    ...Array(payload + (counts === "bytes" ? size : 0)).fill(0xff),
    ...Array(elements).fill(0xc0),
  ];
}

Deno.test("each type of the specification has its header, its payload and its elements", () => {
  const types = new Set<number>();
  for (const format of FORMATS) {
    const [first, last] = format.types;
    const sizes = format.sizeBytes === undefined
      ? [0]
      : format.sizeBytes === 1
      ? [0, 3, 200]
      : [0, 3, 300];
    for (let type = first; type <= last; type++) {
      types.add(type);
      for (const size of sizes) {
        const value = valueOf(format, { type, size });
        const what = `type 0x${type.toString(16)} of size ${size}`;
        const bytes = new Uint8Array([0xff, ...value, 0x93, 0xdc]);
        assertStrictEquals(valueEnd(bytes, 1), 1 + value.length, what);
        assertStrictEquals(declaredSize(bytes, 1), size, what);
        assertStrictEquals(headerBytes(type), 1 + (format.sizeBytes ?? 0), what);
        assertStrictEquals(scanValue({ bytes, start: 1, end: bytes.length }), value.length, what);
        const cut = () => scanValue({ bytes, start: 1, end: value.length });
        const error = assertThrows(cut, WireError, "");
        assertStrictEquals(error.reason, "truncated", what);
      }
    }
  }
  assertEquals([...Array(256).keys()].filter((type) => !types.has(type)), [0xc1]);
});

Deno.test("a scanner says how many bytes it needs at least to go on", () => {
  const scanner = new ValueScanner({ limitBytes: 100 });
  const bytes = new Uint8Array([0x92, 0xd9, 5, 1, 2, 3, 4, 5, 0xc0]);
  const needed = [0, 1, 2, 3, 8, 9].map((end) => {
    scanner.scan({ bytes, start: 0, end });
    return scanner.leastBytes;
  });
  assertEquals(needed, [1, 2, 2, 9, 9, 9]);
  const last = new ValueScanner({ limitBytes: 100 });
  assertStrictEquals(last.scan({ bytes: new Uint8Array([0xd9, 5]), start: 0, end: 2 }), undefined);
  assertStrictEquals(last.leastBytes, 7, "all but the payload was scanned");
});

Deno.test("a declared length over the limit is refused at its header", () => {
  const headers: readonly (readonly number[])[] = [
    [0xdb, 0, 0, 0x10, 0],
    [0xc6, 0xff, 0xff, 0xff, 0xff],
    [0xdd, 0xff, 0xff, 0xff, 0xff],
    [0xdf, 0xff, 0xff, 0xff, 0xff],
    [0xc9, 0xff, 0xff, 0xff, 0xff],
    [0xda, 0x10, 0],
    [0x81, 0xa1, 0x61, 0xda, 0x0f, 0xff],
  ];
  for (const header of headers) {
    const scanner = new ValueScanner({ limitBytes: 4096 });
    const bytes = new Uint8Array(header);
    const scan = () => scanner.scan({ bytes, start: 0, end: bytes.length });
    assertStrictEquals(assertThrows(scan, WireError).reason, "too_large");
  }
});

Deno.test("nesting is allowed to the limit and no deeper", () => {
  const nested = (depth: number) => new Uint8Array([...new Array(depth).fill(0x91), 0xc0]);
  const allowed = nested(MESSAGE_MAX_DEPTH - 1);
  assertStrictEquals(scanValue({ bytes: allowed, start: 0, end: allowed.length }), allowed.length);
  const deep = nested(MESSAGE_MAX_DEPTH);
  const scan = () => scanValue({ bytes: deep, start: 0, end: deep.length });
  assertStrictEquals(assertThrows(scan, WireError).reason, "too_deep");
});

Deno.test("the unused type is refused", () => {
  const bytes = new Uint8Array([0x91, 0xc1]);
  const scan = () => scanValue({ bytes, start: 0, end: 2 });
  assertStrictEquals(assertThrows(scan, WireError).reason, "malformed");
});

Deno.test("a message holds so many values and no more, wherever they are nested", () => {
  const lists = (count: number) => new Uint8Array([0x93, ...new Array(count).fill(0x92)]);
  const whole = (values: number) => new Uint8Array([0xdc, 0, values, ...new Array(values).fill(1)]);
  const scan = (bytes: Uint8Array) =>
    scanValue({ bytes, start: 0, end: bytes.length }, { maxValues: 10 });
  assertEquals(scan(whole(9)), 12);
  for (const bytes of [whole(10), lists(10)]) {
    assertEquals(assertThrows(() => scan(bytes), WireError).reason, "too_many");
  }
});

Deno.test("what would take sixty times its bytes in memory is refused before it is decoded", () => {
  const bytes = new Uint8Array(MESSAGE_MAX_VALUES + 5).fill(0x80);
  bytes.set([0xdd, 0, ...[16, 8, 0].map((shift) => MESSAGE_MAX_VALUES >> shift & 0xff)]);
  const error = assertThrows(() => scanValue({ bytes, start: 0, end: bytes.length }), WireError);
  assertEquals(error.reason, "too_many");
});
