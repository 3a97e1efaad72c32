/**
 * Compares the rendering of a template with another one, and with the file on the host.
 * @module
 */
import { CHECK_TIMEOUT_MS } from "../../base/limits.ts";
import type { Check } from "../../model/check.ts";
import type { Host } from "../../base/platform/host.ts";
import type { Timers } from "../../base/platform/runtime.ts";
import { FILE_PATH } from "../fields/kinds.ts";
import { INPUT } from "../probes/command_input.ts";
import { probeFile } from "../repairs/whole_file.ts";

/** Whether two renderings of a check want the same content, also in their `only_if`. */
export function hasSameRendering(a: Check, b: Check): boolean {
  const list = ({ fields, onlyIf }: Check) => JSON.stringify([fields.content, onlyIf]);
  return list(a) === list(b);
}

/** Whether the file of a check, or of its `only_if`, has the content of that check. Never rejects. */
export async function isInPlace(
  check: Check,
  isOfCondition: boolean,
  { host, timers, signal: stopping }: {
    readonly host: Host;
    readonly timers: Timers;
    readonly signal: AbortSignal;
  },
): Promise<boolean> {
  const { fields } = isOfCondition && check.onlyIf?.type === "check" ? check.onlyIf.check : check;
  const late = new AbortController();
  const signal = AbortSignal.any([stopping, late.signal]);
  const cancel = timers.after(check.timeoutMs ?? CHECK_TIMEOUT_MS, () => late.abort());
  try {
    const file = { path: FILE_PATH.read(fields.path!) };
    const seen = await probeFile(file, INPUT.read(fields.content!), { host, signal });
    return seen.difference === undefined;
  } catch {
    // The file may have this content. The check reads it again, and reports what is wrong.
    return true;
  } finally {
    cancel();
  }
}
