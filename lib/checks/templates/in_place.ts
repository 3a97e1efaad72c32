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

/**
 * Compares the file of a check, or of its `only_if`, with the content of that check. Resolves with false only if
 * they are known to differ: the caller then replaces the file, which a failed read must not cause. Never rejects.
 */
export async function mayBeInPlace(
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
    // The check itself reads the file again, and reports what is wrong.
    return true;
  } finally {
    cancel();
  }
}
