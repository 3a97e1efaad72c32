/**
 * Reads the journal of a service that has crashed after a change.
 * @module
 */
import { truncateUtf8 } from "../../base/utf8.ts";
import type { ChangedService } from "./services.ts";

const LINES_MAX = 20;
const LINE_MAX_BYTES = 400;

/** The timeout is short, because the results of the change wait for this script. The rollback does not. */
const LAST_LINES = `timeout -s KILL 3 journalctl -q -o cat -n ${LINES_MAX} "$@" 2>/dev/null`;

/**
 * The last lines of a service in the journal between two Unix times, without secrets. Empty if they cannot be
 * read. Never rejects.
 */
export async function readServiceLog(
  { task, unit }: Pick<ChangedService, "task" | "unit">,
  { sinceMs, untilMs }: { readonly sinceMs: number; readonly untilMs: number },
): Promise<string> {
  const [since, until] = [sinceMs, untilMs].map((timeMs) => `@${(timeMs / 1000).toFixed(3)}`);
  const args = [`--unit=${unit}`, `--since=${since}`, `--until=${until}`];
  const { output } = await task.pipeline.host.inspect(LAST_LINES, { args, signal: task.stopping })
    .catch(() => ({ output: "" }));
  return task.redactor.text(output).split("\n").filter(Boolean).slice(-LINES_MAX)
    .map((line) => `${truncateUtf8(line, LINE_MAX_BYTES).text}\n`).join("");
}
