/**
 * A runner on the real host that notes which paths its probes have examined.
 * @module
 */
import { DenoHost } from "../../../lib/base/deno/host/host.ts";
import { DenoTimers } from "../../../lib/base/deno/runtime.ts";
import type { Check, CheckResult } from "../../../lib/model/check.ts";
import { Runner } from "../../../lib/checks/runner/runner.ts";
import type { Run } from "../../../lib/checks/runner/types.ts";
import type { FileStatusCall, Host, OpenCall } from "../../../lib/base/platform/host.ts";

/** The real host, with a runner. */
export class WitnessBench extends DenoHost {
  /** The paths that the probes of the last run have examined. */
  readonly probed = new Set<string>();
  readonly #runner = new Runner({
    host: this,
    clock: { nowMs: () => performance.now(), wallMs: () => Date.now() },
    timers: new DenoTimers(),
    maxParallel: 10,
  });

  constructor({ mayBlock = false } = {}) {
    super({ environment: {}, mayBlock });
  }

  /** Runs checks, by default with witnesses. */
  run(checks: readonly Check[], more: Partial<Run> = {}): Promise<readonly CheckResult[]> {
    this.probed.clear();
    return this.#runner.run({ checks, mode: "probe", usesWitnesses: true, ...more });
  }

  override fileStatus(path: string, call?: FileStatusCall): ReturnType<Host["fileStatus"]> {
    this.probed.add(path);
    return super.fileStatus(path, call);
  }

  override openFile(path: string, call?: OpenCall): ReturnType<Host["openFile"]> {
    this.probed.add(path);
    return super.openFile(path, call);
  }
}

/** A check that is named after its type and its fields. */
export function makeCheck(type: string, fields: Check["fields"], more: Partial<Check> = {}): Check {
  return {
    name: JSON.stringify([type, fields, more]),
    type,
    fields,
    actionTimeoutMs: 1_000,
    ...more,
  };
}
