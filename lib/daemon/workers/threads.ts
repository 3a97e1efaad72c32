/**
 * Makes a plain `deno compile` embed the worker threads. It follows imports, but not `new Worker`.
 * @module
 */

/** Never called. */
export function importThreads(): unknown {
  return [import("./worker.ts"), import("./folder_worker.ts"), import("./path_worker.ts")];
}
