/**
 * Writes each command of a check to the audit log only once for each version of its schedule. A line for
 * every run would rotate the actions out of the log.
 * @module
 */
import { createHash } from "node:crypto";
import type { RunAudit } from "../../checks/runner/types.ts";
import type { OpenRecords, Records } from "../../base/platform/records.ts";

/** The commands of all schedules that are in this node's audit log. */
export class AuditedCommands {
  readonly #records: Records;
  /** `SCHEDULE/VERSION/DIGEST`, with the digest of the check's name and its command. */
  readonly #keys: Set<string>;

  /** Raises `StoreError`. */
  constructor(records: OpenRecords) {
    this.#records = records("schedules.audited");
    this.#keys = new Set(this.#records.list().map(([key]) => key));
  }

  /** Wraps the audit log of a run so that it skips commands already logged for the hash `version`. */
  once(audit: RunAudit, schedule: string, version: string): RunAudit {
    return {
      after: (entry) => audit.after(entry),
      before: (entry) => {
        if (entry.event !== "command_started") return audit.before(entry);
        // The command contains the node's variables, so it may change within one version.
        const digest = createHash("sha256").update(JSON.stringify(entry)).digest("base64url");
        const key = `${schedule}/${version}/${digest}`;
        if (this.#keys.has(key)) return;
        audit.before(entry);
        this.#keys.add(key);
        void this.#records.put(key, new Uint8Array(1), { lazy: true });
      },
    };
  }

  /** Deletes the records of a schedule that was replaced or removed. */
  forget(schedule: string): void {
    for (const key of this.#keys) if (key.startsWith(`${schedule}/`)) this.#keys.delete(key);
    // "0" is the character after "/", so this range covers the prefix.
    void this.#records.deleteRange({ from: `${schedule}/`, before: `${schedule}0` });
  }
}
