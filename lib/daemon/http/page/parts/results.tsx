/**
 * The parts of results that several views show: reasons, measured values, repairs and differences.
 * @module
 */
import { splitLogLines } from "../../../../model/log_reason.ts";
import { shortReasonText } from "../../../../model/views/cause.ts";
import type {
  ActionRecord,
  OutcomeRecord,
  PerformanceRecord,
} from "../../../../model/views/records/json_types.ts";
import { Fragment, h, type VNode } from "../../../../base/npm/preact.ts";
import type { MemberFailure } from "../model/problems.ts";
import {
  describeAction,
  describeActionEnd,
  describeRepair,
  describeRolledBack,
  groupsOf,
  listText,
  valueName,
  valueText,
} from "../model/words.ts";
import { Output, Some } from "./layout.tsx";

const FAILED = "Repair failed: ";
/** Why a repair is blocked, by the values of `held`. */
const BLOCKS: Readonly<Record<string, string>> = {
  silence: "a silence is active",
  no_lease: "waiting for the concurrency limit or a drain",
  back_off: "backing off after a failure",
  max_repairs: "the repair limit is reached",
  halted: "repairs are halted",
  not_synced: "the member has not caught up with the cluster",
};

/** Why a check has its outcome. The lines of a log are shown as the log has them. */
export function Reason({ of: outcome }: { of: Partial<OutcomeRecord> }): VNode | null {
  if (!outcome.reason) return null;
  const log = splitLogLines(outcome);
  if (log === undefined) return <p>{shortReasonText(outcome)}</p>;
  return (
    <div class="lines">
      <p>{log.head}</p>
      <Output text={log.lines.join("\n")} />
      {log.rest && <p>{log.rest}</p>}
    </div>
  );
}

/** What the first repairs of a batch have done, or else why its first checks fail. */
export function Causes({ of: causes = [] }: { of: readonly OutcomeRecord[] | undefined }): VNode {
  return (
    <>
      {causes.map((cause) => (
        <p class="brief" key={cause.check}>
          <b>{cause.check}</b> {describeRepair(cause)}
        </p>
      ))}
    </>
  );
}

/** The lines of a difference, each behind its sign. */
export function Difference({ lines }: { lines: readonly string[] }): VNode {
  return (
    <pre tabIndex={0} class="differences">
      {lines.map((line, index) => {
        const Line = line.startsWith("+") ? "ins" : line.startsWith("-") ? "del" : "span";
        return <Line key={index}>{line.replace(/^[-+ ]/, "$& ")}</Line>;
      })}
    </pre>
  );
}

/** What a check has measured. */
export function Values(
  { values }: { values: readonly PerformanceRecord[] | undefined },
): VNode | null {
  if (!values?.length) return null;
  return (
    <p class="values">
      {values.map((each) => {
        const { label, value, unit, minimum = 0, maximum = unit === "%" ? 100 : undefined } = each;
        return (
          <span key={label}>
            <span class="muted" title={label}>{valueName(each)}</span> <b>{valueText(each)}</b>
            {typeof value === "number" && maximum !== undefined && maximum > minimum && (
              <span class="meter">
                <span style={{ width: `${100 * (value - minimum) / (maximum - minimum)}%` }} />
              </span>
            )}
          </span>
        );
      })}
    </p>
  );
}

/** What was done about failures with one cause. */
export function Remedies({ failures }: { failures: readonly MemberFailure[] }): VNode {
  const all = failures.flatMap((failure) =>
    listRemedies(failure).map((text) => ({ node: failure.node, text }))
  );
  return (
    <Some of={groupsOf(all, ({ text }) => [text])} first={3}>
      {(same) => (
        <p class={same[0].text.startsWith(FAILED) ? "remedy" : "muted remedy"} key={same[0].text}>
          {same[0].text}
          {same.length < failures.length && ` (${listText(same.map(({ node }) => node))})`}
        </p>
      )}
    </Some>
  );
}

/**
 * What was done about a failure. The error of the last repair stays visible while the next repair is blocked.
 */
function listRemedies(
  { isRepairing, failedAction, result: { action, held, undone } }: MemberFailure,
): string[] {
  if (isRepairing) return ["A repair is running"];
  const describeFailure = (failed: ActionRecord) =>
    undone ? `Repair ${describeRolledBack(failed)}` : FAILED + describeAction(failed);
  if (action !== undefined && action.end !== "refused") {
    return [action.code === 0 ? "The repair did not help" : describeFailure(action)];
  }
  return [
    failedAction && describeFailure(failedAction),
    action
      ? `Repair ${describeActionEnd(action)}`
      : held && `Repair blocked: ${BLOCKS[held] ?? held}`,
  ].flatMap((text) => text || []);
}
