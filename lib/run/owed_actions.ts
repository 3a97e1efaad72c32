/**
 * The actions that are owed after a written file. From before the write until its action has exited
 * with 0, a durable record lets the check fail although the file is equal: the service may still run
 * on the earlier file. The next repair then runs the action.
 * @module
 */
import { HostError } from "../base/errors.ts";
import { NO_COMMAND } from "../checks/built_in_repair.ts";
import type { CheckType } from "../checks/check_type.ts";
import { writesFile } from "../checks/file_repair.ts";
import { sha256Of } from "../checks/probes/command_input.ts";
import type { ActionResult, Check } from "../model/check.ts";
import type { Records } from "../runtime/records.ts";

/**
 * The owed actions of one node. A record names a path and a content, so it has no effect on a file that
 * was put back. All records of a path end with its next successful action.
 */
export class OwedActions {
  readonly #records: Records | undefined;
  readonly #keys: Set<string>;

  /** Without `records`, they last as long as the process. Raises `StoreError`. */
  constructor(records: Records | undefined) {
    this.#records = records;
    this.#keys = new Set(records?.list().map(([key]) => key));
  }

  /** The type of a check, with a probe that does not pass while its action is owed. */
  guard(check: Check, type: CheckType): CheckType {
    if (!writesFile(check)) return type;
    const probe: CheckType["probe"] = async (fields, context) => {
      const outcome = await type.probe(fields, context);
      if (outcome.status !== "pass" || !this.#keys.has(keyOf(check))) return outcome;
      const reason = `${fields.path} was written, but the action after that has not succeeded`;
      return { status: "fail", reason };
    };
    return { ...type, probe };
  }

  /** To be called before the action of any check. Rejects with `HostError`. */
  async starting(check: Check): Promise<void> {
    if (!writesFile(check) || check.action === NO_COMMAND) return;
    const error = await this.#records?.put(keyOf(check), Uint8Array.of(1));
    if (error !== undefined) {
      throw new HostError(`not started: this node could not record the start: ${error.message}`);
    }
    this.#keys.add(keyOf(check));
  }

  /** To be called after the action of any check. */
  ended(check: Check, { end }: Pick<ActionResult, "end">): void {
    if (!writesFile(check) || end.type !== "exited" || end.code !== 0) return;
    for (const key of this.#keys) {
      if (!key.startsWith(pathKeyOf(check))) continue;
      this.#keys.delete(key);
      void this.#records?.put(key, undefined);
    }
  }
}

function pathKeyOf({ fields }: Check): string {
  return `${sha256Of(String(fields.path))} `;
}

function keyOf(check: Check): string {
  return pathKeyOf(check) + sha256Of(JSON.stringify(check.fields.content ?? ""));
}
