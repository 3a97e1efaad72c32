/**
 * The operating system of this process.
 * @module
 */

/** Whether this is Linux, which the daemon needs. `gcheck` also runs on macOS. */
export const IS_LINUX: boolean = Deno.build.target.includes("-linux-");
