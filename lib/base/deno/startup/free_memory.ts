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
// Parameters of mallopt(3).
const M_TRIM_THRESHOLD = -1;
const M_MMAP_THRESHOLD = -3;
/**
 * By default both thresholds rise with the largest block that was freed. Each thread that has ended then
 * leaves megabytes at the top of its arena, which malloc_trim(3) does not return.
 */
const THRESHOLD_BYTES = 2 ** 20;
const PERIOD_MS = 20_000;
/** Garbage is collected once the heap has grown by this factor, beside its young generation. */
const HEAP_GROWTH = 1.15;
const YOUNG_BYTES = 2 * 2 ** 20;
/** A collection blocks the event loop, so a larger heap is left to V8, which marks it in steps. */
const HEAP_MAX_BYTES = 64 * 2 ** 20;
/** The largest share of the time that the collections may take. On a starved host they become rare. */
const COLLECTING_SHARE = 0.002;

/**
 * Every 20 s, collects garbage if the heap has grown, and calls malloc_trim(3) if the C library can be
 * opened. Call it at the start, before the permission for the library is given up.
 */
export function keepReturningFreeMemory(): void {
  const c = openCLibrary(SYMBOLS);
  for (const parameter of [M_TRIM_THRESHOLD, M_MMAP_THRESHOLD]) {
    c?.mallopt(parameter, THRESHOLD_BYTES);
  }
  const collectGarbage = makeCollector();
  Deno.unrefTimer(setInterval(() => {
    collectGarbage();
    c?.malloc_trim(0n);
  }, PERIOD_MS));
}

/** Returns a function that collects garbage if that is due. It needs V8's flag `--expose-gc`. */
function makeCollector(): () => void {
  let liveBytes = 0;
  let dueMs = 0;
  return () => {
    const [{ heapUsed }, startMs] = [Deno.memoryUsage(), performance.now()];
    const hasGrown = heapUsed > HEAP_GROWTH * liveBytes + YOUNG_BYTES;
    if (!hasGrown || heapUsed > HEAP_MAX_BYTES || startMs < dueMs) return;
    (globalThis as { gc?: () => void }).gc?.();
    liveBytes = Deno.memoryUsage().heapUsed;
    dueMs = startMs + (performance.now() - startMs) / COLLECTING_SHARE;
  };
}
