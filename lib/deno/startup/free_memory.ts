/**
 * Returns memory that is no longer used to the operating system. The allocator of glibc keeps all that
 * was freed below a block in use: 2 MB after the start of a daemon, and much more after large batches.
 * @module
 */
import { openCLibrary } from "./c_library.ts";

const SYMBOLS = { malloc_trim: { parameters: ["usize"], result: "i32" } } as const;
const PERIOD_MS = 20_000;

/**
 * Calls malloc_trim(3) every 20 s; does nothing if the C library cannot be opened. Call it at the
 * start, before the permission for the library is given up.
 */
export function keepReturningFreeMemory(): void {
  const trim = openCLibrary(SYMBOLS)?.malloc_trim;
  if (trim !== undefined) Deno.unrefTimer(setInterval(() => trim(0n), PERIOD_MS));
}
