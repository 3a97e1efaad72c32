/**
 * One batch: its stages and progress, and its results and outputs grouped with their differences.
 * @module
 */
import { issueTimeOf } from "../../../../model/id.ts";
import type {
  HistoryEventRecord,
  HistoryRecord,
} from "../../../../model/views/records/fleet_records.ts";
import type {
  BatchesRecord,
  ReportRecord,
  RolloutRecord,
} from "../../../../model/views/records/json_types.ts";
import { DOWN } from "../../../../model/views/view/labels.ts";
import { Fragment, h, useMemo, useState, type VNode } from "../../../../base/npm/preact.ts";
import { useResource } from "../data/resource.ts";
import { href, withQuery } from "../data/route.ts";
import { useShell } from "../data/shell.ts";
import {
  type BatchPhase,
  describeDuration,
  differences,
  listWaits,
  nodeState,
  reportState,
  type ResultGroup,
  resultGroups,
  resultTone,
  titleBatch,
} from "../model/batches.ts";
import { compareTones, TONES } from "../model/tones.ts";
import {
  compareNaturally,
  counted,
  describeTarget,
  describeWork,
  groupsOf,
  hasFurtherLines,
  listText,
  numberText,
  withLocalTimes,
} from "../model/words.ts";
import { Action } from "../parts/actions.tsx";
import { HISTORY_PAUSE_MS, originText } from "../parts/history.tsx";
import { Card, Caution, Fields, Heading, Loaded, Members, Output, Some } from "../parts/layout.tsx";
import { Badge, Counts, Mark, Shares } from "../parts/marks.tsx";
import { Difference, Reason } from "../parts/results.tsx";
import { Tiles } from "../parts/tiles.tsx";
import { Clock, Elapsed } from "../parts/time.tsx";
import { describeSender } from "./batches.tsx";

/** A roll-out with more stages has only the number of its stage. */
const STEPS_MAX = 20;
const LABELS = {
  pass: "passed",
  fail: "failed",
  repaired: "changed",
  busy: "running",
  unknown: "waiting",
  down: DOWN,
  error: "error or refused",
};

/** The clock of another member may be behind that of the origin. */
const CLOCK_SLACK_MS = 60_000;

/** The view `#/batches/ID`. */
export function BatchView({ id }: { id: string }): VNode {
  const resource = useResource<ReportRecord>(`batches/${encodeURIComponent(id)}`, ["batches"]);
  const report = resource.data;
  const nowMs = useShell().connection.now();
  const state = report && reportState(report);
  // A report has no check names until the first result arrives, so take them from the list.
  const listed = useResource<BatchesRecord>("batches", []).data?.batches
    .find(({ batch }) => batch === id);
  const subject = shorten(report?.command ?? "") || titleBatch({ ...listed, ...report });
  const kind = listed?.dry_run ? "Dry run" : report?.rollout ? "Roll-out" : "Batch";
  const badge = state && !resource.stale && <Badge {...state} />;
  return (
    <>
      <Heading
        kind={subject ? `${kind} ${id}` : kind}
        title={subject || id}
        {...badge && { badge }}
      >
        {report && state?.isOpen && <Steps report={report} state={state} />}
      </Heading>
      <Loaded resource={resource}>
        {(report) => (
          <>
            {cautionsOf(report).map((line) => (
              <Caution key={line}>{withLocalTimes(line, nowMs)}</Caution>
            ))}
            <div class="columns">
              <div class="stack">
                <Progress report={report} state={state!} />
                <Some of={sortByWorst(resultGroups(report.nodes))} first={20}>
                  {([check, groups]) => (
                    <Results
                      key={check}
                      title={report.command === undefined ? check : "Output"}
                      groups={groups}
                    />
                  )}
                </Some>
              </div>
              <Details report={report} />
            </div>
          </>
        )}
      </Loaded>
    </>
  );
}

/** The checks that fail, then those that change, then those that pass; otherwise in their order. */
function sortByWorst(checks: ReadonlyMap<string, ResultGroup[]>): [string, ResultGroup[]][] {
  const worst = (groups: readonly ResultGroup[]) =>
    groups.map(({ result }) => result.planned ? "pass" : resultTone(result)).sort(compareTones)[0]!;
  return [...checks].sort(([, a], [, b]) => compareTones(worst(a), worst(b)));
}

/** The start of a command's first line. */
function shorten(command: string): string {
  const start = /^.{0,60}/u.exec(command)![0];
  return start === command ? start : `${start}…`;
}

function cautionsOf(report: ReportRecord): string[] {
  const { partial, origin = "the sender", left, unjoined_peers, nodes } = report;
  const notes = nodes.flatMap(({ node, reason, provisional, notes = [] }) =>
    [
      ...notes,
      ...reason ? [`refused: ${reason}`] : [],
      ...provisional ? ["the results could not be stored, and may change"] : [],
    ].map((note) => ({ node, note }))
  );
  return [
    partial &&
    `These results are partial, because ${origin}, which collects them, did not respond.`,
    unjoined_peers && `The daemon has not joined its cluster: ${listText(unjoined_peers)}.`,
    left && `Skipped, because they left the cluster: ${listText(left)}.`,
    ...report.name_conflicts?.map(({ node }) => `Two live members are named ${node}.`) ?? [],
    ...groupsOf(notes, ({ note }) => [note]).slice(0, 10)
      .map((same) => `On ${listText(same.map(({ node }) => node))}: ${same[0].note}.`),
  ].filter((line) => line !== undefined);
}

function Steps({ report, state }: { report: ReportRecord; state: BatchPhase }): VNode {
  const path = `batches/${report.batch}`;
  const { role, name, may } = useShell().session;
  const refusal = role === "check" && report.sender?.token !== name
    ? `The token ${name} has not sent this batch, so this needs the role admin.`
    : undefined;
  return (
    <>
      {report.rollout && state.tone === "busy" && (
        <Action
          right="pause"
          label="Pause"
          path={`${path}/pause`}
          refusal={refusal}
          question={may.cancel
            ? undefined
            : `The token ${name} cannot resume or cancel the roll-out afterwards: that needs the role admin.`}
          done="The roll-out is paused: running members finish, and no further stage starts."
        />
      )}
      {report.rollout?.stopped && (
        <Action
          right="cancel"
          refusal={refusal}
          label="Resume"
          path={`${path}/resume`}
          question="The roll-out continues on the members that it has skipped."
          done="The roll-out continues."
        />
      )}
      <Action
        right="cancel"
        label="Cancel batch"
        refusal={refusal}
        path={`${path}/cancel`}
        question="Running actions are killed, and no further member starts. This cannot be undone."
        done="The batch is cancelled."
      />
    </>
  );
}

function Progress({ report, state }: { report: ReportRecord; state: BatchPhase }): VNode {
  const tiles = report.nodes.map((node) => ({
    name: node.node,
    ...nodeState(node),
  }))
    .sort((a, b) => compareNaturally(a.name, b.name));
  const tones = tiles.map(({ tone }) => tone);
  const { answered = 0 } = report.summary;
  const aside = (
    <span class="muted">{numberText(answered)} of {numberText(tiles.length)} reported</span>
  );
  return (
    <Card title="Progress" aside={aside}>
      <div class="lines padded progress">
        {report.command !== undefined && <Output text={`$ ${report.command}`} isExact />}
        {report.rollout && <Stages rollout={report.rollout} state={state} />}
        <Shares tones={tones} />
        <Counts tones={tones} labels={LABELS} />
        <Waits report={report} />
      </div>
      <Tiles tiles={tiles} total={tiles.length} />
    </Card>
  );
}

/** A tile has no room for the whole wait, and among many members no label at all. */
function Waits({ report }: { report: ReportRecord }): VNode {
  return (
    <Some of={listWaits(report.nodes)} first={5}>
      {({ text, batch }) => (
        <p key={text}>
          {text}. {batch && <a href={href({ view: "batches", name: batch })}>See that batch.</a>}
        </p>
      )}
    </Some>
  );
}

function Stages({ rollout, state }: { rollout: RolloutRecord; state: BatchPhase }): VNode {
  const { stage, stages } = rollout;
  if (stages > STEPS_MAX) return <b>Stage {stage} of {stages}</b>;
  const isOver = state.tone !== "busy" && !rollout.stopped && state.label !== "cancelled";
  return (
    <ol class="stages" aria-label="Stages">
      {Array.from({ length: stages }, (_, index) => {
        const isCurrent = index + 1 === stage && !isOver;
        return (
          <li
            key={index}
            class={isCurrent ? state.tone : index < stage ? "ended" : "ahead"}
            aria-current={isCurrent ? "step" : undefined}
          >
            {isCurrent && <Mark tone={state.tone} />}
            Stage {index + 1}
          </li>
        );
      })}
    </ol>
  );
}

/** The pauses, resumptions and cancellations of a batch that is paused or cancelled. */
function useControls({ batch, cancelled, rollout }: ReportRecord): HistoryEventRecord[] {
  const since = new Date(issueTimeOf(batch!) - CLOCK_SLACK_MS).toISOString();
  const path = cancelled || rollout?.paused
    ? withQuery("history", { since, timeline: "true" })
    : "";
  // The event may be recorded after the change of the batch was announced.
  const { data } = useResource<HistoryRecord>(path, ["batches"], {
    findPollMs: () => HISTORY_PAUSE_MS,
  });
  return data?.events.filter((each) => each.event === "batch_control" && each.batch === batch) ??
    [];
}

function Details({ report }: { report: ReportRecord }): VNode {
  const { target, origin, expires_at, rollout, batch } = report;
  const sentMs = issueTimeOf(batch!);
  const controls = useControls(report);
  return (
    <Card title="Details">
      <Fields
        of={{
          Target: target && describeTarget(target),
          Sender: describeSender(report),
          "Sent via": origin && <Members names={[origin]} />,
          Sent: (
            <>
              <Clock at={sentMs} />{" "}
              <span class="muted">
                (<Elapsed at={sentMs} /> ago)
              </span>
            </>
          ),
          Operators: controls.length > 0 && (
            <div class="lines">
              {controls.map((event) => (
                <p key={event.at}>
                  {event.change} at <Clock at={event.at} /> {originText(event)}
                </p>
              ))}
            </div>
          ),
          Duration: describeDuration(report.nodes),
          Expires: expires_at
            ? <Clock at={expires_at} />
            : expires_at === null
            ? "never"
            : "expired",
          Failures: rollout && `${rollout.failures} (${rollout.max_failures} tolerated)`,
        }}
      />
    </Card>
  );
}

/** What the command of a check wrote, or else its action. */
function outputOf({ result }: ResultGroup): string {
  const { action } = result;
  return result.output ?? (action && hasFurtherLines(action) ? action.output : "");
}

function Results(
  { title, groups }: {
    title: string;
    groups: readonly ResultGroup[];
  },
): VNode {
  const usual = groups[0]!;
  const aside = groups.length > 1 && <span class="muted">{groups.length} different results</span>;
  return (
    <Card title={title} aside={aside}>
      <div class="rows">
        <Some of={groups} first={10}>
          {(group) => {
            const { result, nodes } = group;
            const { action, output, dropped_bytes = action?.dropped_bytes } = result;
            const tone = resultTone(result);
            return (
              <div class="item" key={nodes[0]}>
                <Mark tone={tone} label={TONES[tone]} />
                <div class="lines">
                  <div class="inline">
                    <h3>{counted(nodes.length, "member")}</h3>
                    <Members names={nodes} />
                  </div>
                  <Reason of={result} />
                  {action && <p class="muted">{describeWork(result, action)}</p>}
                  {outputOf(group) && (tone === "planned" && output === undefined
                    ? (
                      <Difference
                        lines={outputOf(group).replace(/^--- old\n\+\+\+ new\n/m, "").replace(
                          /\n$/,
                          "",
                        ).split(
                          "\n",
                        )}
                      />
                    )
                    : <Compared group={group} usual={usual} />)}
                  {output !== undefined && action?.output && <Output text={action.output} />}
                  {result.validate_output && <Output text={result.validate_output} />}
                  {!!dropped_bytes && (
                    <p class="muted">{counted(dropped_bytes, "byte")} of output were truncated.</p>
                  )}
                </div>
              </div>
            );
          }}
        </Some>
      </div>
    </Card>
  );
}

/** Shows an output as a diff against the most common output, or in full. */
function Compared({ group, usual }: { group: ResultGroup; usual: ResultGroup }): VNode {
  const [isWhole, setWhole] = useState(false);
  const text = outputOf(group);
  const usualText = outputOf(usual);
  const lines = useMemo(() => differences(usualText, text), [usualText, text]);
  if (lines === undefined) return <Output text={text} />;
  return (
    <>
      {isWhole ? <Output text={text} /> : <Difference lines={lines} />}
      <p class="muted">
        {!isWhole && "Diff against the first output. "}
        <button type="button" class="link" onClick={() => setWhole(!isWhole)}>
          {isWhole ? "Show the diff" : "Show the whole output"}
        </button>
      </p>
    </>
  );
}
