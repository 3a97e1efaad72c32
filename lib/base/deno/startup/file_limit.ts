/**
 * Raises the limit on open files (`RLIMIT_NOFILE`). `deno run` raises it by itself, an executable does
 * not.
 * @module
 */
import { openCLibrary } from "./c_library.ts";

/** The parts of getrlimit(2) and setrlimit(2) of Linux on 64-bit machines. */
const SYMBOLS = {
  getrlimit: { parameters: ["i32", "buffer"], result: "i32" },
  setrlimit: { parameters: ["i32", "buffer"], result: "i32" },
} as const;
const RLIMIT_NOFILE = 7;

/** Linux sets this soft limit by default. */
const DEFAULT_SOFT_LIMIT = 1_024;
/**
 * More than a daemon ever opens. Actions inherit the limit, and some programs close every descriptor below it
 * when they start. That takes minutes if the limit is a billion.
 */
const WANTED = 65_536;

/**
 * Raises the soft limit on open files to the hard one, at most to 65,536, and returns it. Returns
 * 1,024 if the C library cannot be opened. To be called at the start, before the permission for the
 * library is given up.
 */
export function raiseFileLimit(): number {
  const calls = openCLibrary(SYMBOLS);
  const limits = new BigUint64Array(2);
  if (calls === undefined || calls.getrlimit(RLIMIT_NOFILE, limits) !== 0) {
    return DEFAULT_SOFT_LIMIT;
  }
  const [soft = 0n, hard = 0n] = limits;
  const wanted = hard < WANTED ? hard : BigInt(WANTED);
  if (soft >= wanted) return Number(soft);
  limits[0] = wanted;
  return Number(calls.setrlimit(RLIMIT_NOFILE, limits) === 0 ? wanted : soft);
}
