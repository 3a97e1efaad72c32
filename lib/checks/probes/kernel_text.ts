/**
 * Reads the text files of /proc that every Linux has.
 * @module
 */
import { HostError } from "../../base/errors.ts";
import type { ProbeContext } from "../check_type.ts";

/** The text of a file of the kernel. Rejects with `HostError`, also if it does not exist. */
export async function kernelText(path: string, context: ProbeContext): Promise<string> {
  const text = await context.host.kernelText(path, context);
  if (text === undefined) throw new HostError(`${path} does not exist; this type needs Linux`);
  return text.trimEnd();
}
