/**
 * The list of batches, and the roll-outs of the overview.
 * @module
 */
import type {
  BatchesRecord,
  BatchRecord,
  ReportRecord,
  StateRecord,
} from "../../../../model/views/records/json_types.ts";
import { Fragment, h, type VNode } from "../../../../base/npm/preact.ts";
import { useResource } from "../data/resource.ts";
import { batchState, listOpenRollouts, listPhases } from "../model/batches.ts";
import { counted, describeTarget, numberText } from "../model/words.ts";
import { BatchLink, Card, Caution, Heading, Loaded, Some } from "../parts/layout.tsx";
import { Badge, Mark } from "../parts/marks.tsx";
import { Elapsed } from "../parts/time.tsx";
import { isPlanStep } from "../../../../model/views/records/plan_steps.ts";

/** A report has all outputs, so the overview reads it at most this often. */
const PHASES_PAUSE_MS = 3_000;

/** The view `#/batches`. */
export function BatchesView(): VNode {
  const resource = useResource<BatchesRecord>("batches", ["batches"]);
  return (
    <>
      <Heading title="Batches" />
      <Loaded resource={resource}>
        {({ batches, more }) =>
          batches.every(isPlanStep) ? <FirstBatch /> : (
            <>
              <div class="card rows">
                <Some
                  of={batches.filter((it) => !isPlanStep(it)).sort((a, b) =>
                    a.batch < b.batch ? 1 : -1
                  )}
                  first={50}
                >
                  {(batch) => <Row key={batch.batch} batch={batch} />}
                </Some>
              </div>
              {more && <Caution>Older batches are not shown.</Caution>}
            </>
          )}
      </Loaded>
    </>
  );
}

/** A card with the roll-outs that run, or that wait to be resumed; nothing if there is none. */
export function Rollouts({ batches }: { batches: readonly BatchRecord[] }): VNode | null {
  const open = listOpenRollouts(batches).map((batch) => ({ batch, ...batchState(batch) }));
  if (open.length === 0) return null;
  return (
    <Card title="Roll-outs">
      <div class="rows">
        <Some of={open} first={3}>
          {({ batch, tone, label }) => {
            const { targeted = 0, answered = 0 } = batch.counts ?? {};
            return (
              <div class="item" key={batch.batch}>
                <Mark tone={tone} />
                <div class="lines">
                  <h3 class="one-line">
                    <BatchLink batch={batch} />
                  </h3>
                  <p class="muted">On {describeTarget(batch.target)}</p>
                  <p class="muted sentence">
                    {label}, {numberText(answered)} of {numberText(targeted)} reported
                  </p>
                  {tone === "busy" && <Phases id={batch.batch} />}
                  <span class="shares">
                    <span class={tone} style={{ flexGrow: answered }} />
                    <span class="unknown" style={{ flexGrow: targeted - answered }} />
                  </span>
                </div>
              </div>
            );
          }}
        </Some>
      </div>
    </Card>
  );
}

/** What the members of a roll-out do now. */
function Phases({ id }: { id: string }): VNode {
  const { nodes = [] } =
    useResource<ReportRecord>(`batches/${id}`, ["batches"], { pauseMs: PHASES_PAUSE_MS }).data ??
      {};
  return <>{listPhases(nodes).map((line) => <p key={line}>{line}</p>)}</>;
}

/** Who sent a batch: its signing key or its token, which are verified, or else the local user. */
export function describeSender({ signer, sender }: Partial<StateRecord>): string | undefined {
  if (signer !== undefined) return `key ${signer}`;
  return sender?.token === undefined ? sender?.user : `token ${sender.token}`;
}

function Row({ batch }: { batch: BatchRecord }): VNode {
  const { counts, origin } = batch;
  const {
    targeted = 0,
    answered = 0,
    not_passing = 0,
    repaired = 0,
    changes = repaired,
    planned = 0,
  } = counts ??
    {};
  const state = batchState(batch);
  const failing = not_passing - planned;
  const sender = describeSender(batch);
  return (
    <div class="summary">
      <div class="lines">
        <h2 class="one-line">
          <BatchLink batch={batch} />
        </h2>
        <p class="muted">
          {batch.dry_run && "Dry run · "}
          <Elapsed at={batch.issued_at} /> ago · {sender && `${sender} on `}
          {origin} · {describeTarget(batch.target)}
        </p>
      </div>
      <div class="inline">
        <Badge {...state} />
        {counts && (
          <span class="muted">
            {numberText(answered)} of {numberText(targeted)} reported
            {failing > 0 && `, ${numberText(failing)} failing`}

            {changes > 0 && state.tone !== "repaired" &&
              `, ${counted(changes, batch.dry_run ? "planned change" : "change")}`}
          </span>
        )}
      </div>
    </div>
  );
}

function FirstBatch(): VNode {
  return (
    <Card title="No recent batches">
      <div class="lines padded">
        <p>A batch runs checks or a command once. Send one from a terminal, and follow it here.</p>
        <pre>gcheck run uptime</pre>
      </div>
    </Card>
  );
}
