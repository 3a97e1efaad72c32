/**
 * Returns unused memory to the operating system. The allocator of glibc retains all freed memory below a
 * block that is still in use: 2 MB after the start of a daemon, and much more after large batches.
 * @module
 */
import { openCLibrary } from "./c_library.ts";

const SYMBOLS = {
  malloc_trim: { parameters: ["usize"], result: "i32" },
  mallopt: { parameters: ["i32", "i32"], result: "i32" },
} as const;
/** Parameters of mallopt(3). */
const [M_TRIM_THRESHOLD, M_MMAP_THRESHOLD] = [-1, -3];
/**
 * By default both thresholds rise with the largest block that was freed. Each thread that has ended then
 * leaves megabytes at the top of its arena, which malloc_trim(3) does not return.
 */
const THRESHOLD_BYTES = 2 ** 20;
const PERIOD_MS = 20_000;

/**
 * Calls malloc_trim(3) every 20 s; does nothing if the C library cannot be opened. Call it at the
 * start, before the permission for the library is given up.
 */
export function keepReturningFreeMemory(): void {
  const c = openCLibrary(SYMBOLS);
  if (c === undefined) return;
  for (const parameter of [M_TRIM_THRESHOLD, M_MMAP_THRESHOLD]) {
    c.mallopt(parameter, THRESHOLD_BYTES);
  }
  Deno.unrefTimer(setInterval(() => c.malloc_trim(0n), PERIOD_MS));
}
