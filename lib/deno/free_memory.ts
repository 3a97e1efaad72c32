/**
 * Returns memory that is no longer used to the operating system. The allocator of glibc keeps all that
 * was freed below a block in use: 2 MB after the start of a daemon, and much more after large batches.
 * And most of the executable's constant data is read only at the start: its relocations, and the
 * snapshot of the runtime.
 * @module
 */
import { encodeUtf8 } from "../utf8.ts";
import { openCLibrary } from "./c_library.ts";

const SYMBOLS = {
  malloc_trim: { parameters: ["usize"], result: "i32" },
  madvise: { parameters: ["usize", "usize", "i32"], result: "i32" },
  open: { parameters: ["buffer", "i32"], result: "i32" },
  read: { parameters: ["i32", "buffer", "usize"], result: "isize" },
  close: { parameters: ["i32"], result: "i32" },
} as const;
type Calls = Deno.DynamicLibrary<typeof SYMBOLS>["symbols"];

const PERIOD_MS = 20_000;
const O_RDONLY = 0;
const MADV_DONTNEED = 4;
/** A daemon that has just started has about 10 kB of mappings. */
const MAPPINGS_MAX_BYTES = 64 * 1024;
/** A read-only mapping of the first part of a file, which no relocation changes: proc_pid_maps(5). */
const CONSTANT_DATA = /^(\w+)-(\w+) r--p 0+ \S+ \d+ +(\/.*)$/gm;

/**
 * Unmaps the pages of the executable's constant data, and calls malloc_trim(3) every 20 s; does nothing
 * if the C library cannot be opened. To be called at the start, before the permission for the library
 * is given up.
 */
export function keepReturningFreeMemory(): void {
  const calls = openCLibrary(SYMBOLS);
  if (calls === undefined) return;
  unmapConstantData(calls);
  const { malloc_trim: trim } = calls;
  Deno.unrefTimer(setInterval(() => trim(0n), PERIOD_MS));
}

/** The pages stay in the page cache until Linux needs the memory; those that are read again come back. */
function unmapConstantData(calls: Calls): void {
  const executable = Deno.execPath();
  for (const [, from, to, path] of readMappings(calls).matchAll(CONSTANT_DATA)) {
    if (path !== executable) continue;
    const start = BigInt(`0x${from}`);
    calls.madvise(start, BigInt(`0x${to}`) - start, MADV_DONTNEED);
  }
}

/** The mappings of this process; empty without procfs. Deno's own functions open nothing in /proc. */
function readMappings({ open, read, close }: Calls): string {
  const descriptor = open(encodeUtf8("/proc/self/maps\0"), O_RDONLY);
  if (descriptor < 0) return "";
  const bytes = new Uint8Array(MAPPINGS_MAX_BYTES);
  let filled = 0;
  while (filled < bytes.length) {
    const count = Number(read(descriptor, bytes.subarray(filled), BigInt(bytes.length - filled)));
    if (count <= 0) break;
    filled += count;
  }
  close(descriptor);
  return new TextDecoder().decode(bytes.subarray(0, filled));
}
