/**
 * Opens the C library of Linux, for system calls that Deno has no function for.
 * @module
 */

/** Where it is: Debian, Fedora, Arch. The permission set lists the same paths. */
const PATHS = [
  `/lib/${Deno.build.arch}-linux-gnu/libc.so.6`,
  "/lib64/libc.so.6",
  "/usr/lib/libc.so.6",
];

/**
 * Opens the functions that `symbols` describes; `undefined` if this program may not open the library,
 * or finds none. Never asks for the permission.
 */
export function openCLibrary<Symbols extends Deno.ForeignLibraryInterface>(
  symbols: Symbols,
): Deno.DynamicLibrary<Symbols>["symbols"] | undefined {
  for (const path of PATHS) {
    if (Deno.permissions.querySync({ name: "ffi", path }).state !== "granted") continue;
    try {
      return Deno.dlopen(path, symbols).symbols;
    } catch {
      // Not at this path: try the next one.
    }
  }
  return undefined;
}
