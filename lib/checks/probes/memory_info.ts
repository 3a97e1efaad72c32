/**
 * Reads /proc/meminfo (proc_meminfo(5)).
 * @module
 */
import { HostError } from "../../base/errors.ts";
import type { ProbeContext } from "../check_type.ts";
import { kernelText } from "./kernel_text.ts";

/** Returns the value of a line of /proc/meminfo, in bytes. Raises `HostError` if it has none. */
export async function readMemory(context: ProbeContext): Promise<(name: string) => number> {
  const text = await kernelText("/proc/meminfo", context);
  return (name) => {
    const kibibytes = text.match(new RegExp(`^${name}: +(\\d+) kB$`, "m"))?.[1];
    if (kibibytes !== undefined) return 1024 * Number(kibibytes);
    throw new HostError(`/proc/meminfo has no ${name}; this type needs Linux 3.14 or later`);
  };
}
