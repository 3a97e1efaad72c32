/**
 * What has changed on members, with the differences of their files for the role `admin`.
 * @module
 */
import { WITHHELD_WORDS } from "../../../../model/replaced_file.ts";
import type { MemberStatusRecord } from "../../../../model/views/records/fleet_records.ts";
import type { BatchRecord } from "../../../../model/views/records/json_types.ts";
import { Fragment, h, type VNode } from "../../../../base/npm/preact.ts";
import type { ReplacedFileRecord, ReplacedFilesRecord } from "../../api/types.ts";
import { useResource } from "../data/resource.ts";
import { href, type PageQuery, type Route, withQuery } from "../data/route.ts";
import { useShell } from "../data/shell.ts";
import {
  type ChangeRow,
  isPlainCommand,
  listChanges,
  listLatestChanges,
} from "../model/changes.ts";
import { isSpread } from "../model/occurrences.ts";
import { finds, findsEvent } from "../model/search.ts";
import { describeTarget, listText } from "../model/words.ts";
import { Event, Gaps, selectPeriod, useHistory } from "./history.tsx";
import { BatchLink, Card, Caution, CheckName, Empty, Loaded, Members, Some } from "./layout.tsx";
import { Badge, Mark } from "./marks.tsx";
import { Occurrences } from "./occurrences.tsx";
import { Causes, Difference } from "./results.tsx";
import { Clock, Elapsed } from "./time.tsx";

/**
 * Reading the files queries every selected member and returns a lot of data, so it is done at most this
 * often.
 */
const FILES_PAUSE_MS = 10_000;
/** Repairs that ended longer ago are not among the latest changes. */
const RECENT_MS = 24 * 3_600_000;
/** A longer difference is shown after a click. */
const OPEN_MAX_LINES = 12;

const CAUSES = {
  new_version: "for a new version",
  drift: "to correct drift",
  batch: "by a batch",
} as const;

/**
 * The changes in the route's time range. Plain commands are listed only if the route has `show=commands`.
 * - `query` may have `nodes`, `check` and a search `text`.
 * - `only` restricts repairs and files to these members.
 * - `ofOne` omits the member's name, for a view of a single member.
 */
export function Changes(
  { route, query: { text, ...query }, only, first, ofOne }: {
    route: Route;
    query: PageQuery;
    only?: ReadonlySet<string> | undefined;
    first: number;
    ofOne?: boolean;
  },
): VNode {
  const isAdmin = useShell().session.role === "admin";
  const path = withQuery("history/files", { ...selectPeriod(route), ...query });
  const replaced = useResource<ReplacedFilesRecord>(
    isAdmin ? path : "",
    ["status", "batches"],
    { pauseMs: FILES_PAUSE_MS },
  );
  const { files = [], too_old = [], unanswered = [], more } = replaced.data ?? {};
  const isSelected = ({ node }: { node: string }) => only?.has(node) ?? true;
  const isFound = ({ event, files, occurrences }: ChangeRow) =>
    (event && findsEvent(text, event)) || occurrences.some((each) => finds(text, each)) ||
    files.some(({ path, check }) => finds(text, { check, title: path }));
  return (
    <Loaded resource={useHistory(route, query)}>
      {(history) => {
        const events = history.events.filter((each) =>
          each.event === "repair"
            ? isSelected(each)
            : route.query.show === "commands" || !isPlainCommand(each)
        );
        const rows = listChanges(events, files.filter(isSelected)).filter(isFound);
        const lacking = unanswered.filter((node) => !history.unanswered.includes(node));
        return (
          <>
            <Gaps
              history={history}
              query={{ ...route.query, ...query }}
              only={only}
              view="changes"
            />
            {[
              replaced.error && `The diffs could not be loaded: ${replaced.error.message}.`,
              lacking.length > 0 &&
              `The diffs of members that are down are missing: ${listText(lacking)}.`,
              too_old.length > 0 &&
              `These members run a version that records no diffs: ${listText(too_old)}.`,
              more && "Diffs are shown only for the newest files.",
            ].flatMap((line) => line ? <Caution key={line}>{line}</Caution> : [])}
            {rows.length === 0 ? <Empty>No changes in this time range.</Empty> : (
              <div class="rows">
                <Some of={rows} first={first}>
                  {(row) => <Row key={keyOf(row)} row={row} ofOne={ofOne} />}
                </Some>
                {!isAdmin && (
                  <p class="muted">
                    Log in with an admin token to see the diffs of files.
                  </p>
                )}
              </div>
            )}
          </>
        );
      }}
    </Loaded>
  );
}

function keyOf({ at, occurrences, event, files }: ChangeRow): string {
  return [
    at,
    occurrences[0]!.node,
    event?.schedule,
    event?.check,
    event?.batch,
    !event && files[0]?.path,
  ]
    .join();
}

function Row(
  { row: { at, occurrences, event, files }, ofOne }: { row: ChangeRow; ofOne?: boolean },
): VNode {
  const nodes = occurrences.map(({ node }) => node);
  const details = (
    <>
      <Occurrences of={occurrences} noun="change" />
      {files.map((file) => <File key={file.path} file={file} />)}
    </>
  );
  if (event) {
    return <Event row={{ first: event, nodes }} ofOne={ofOne} hidesCause>{details}</Event>;
  }
  const { schedule, check } = files[0]!;
  return (
    <div class="event">
      <Clock at={at} />
      <span>
        {files[0]!.undone
          ? <Badge tone="warning" label="changed, later rolled back" />
          : <Badge tone="edit" label="file changed" />}
      </span>
      <div class="lines">
        <div class="inline">
          {schedule ? <CheckName schedule={schedule} check={check} /> : <b>{check}</b>}
          {!ofOne && <Members names={nodes} />}
        </div>
        {details}
      </div>
    </div>
  );
}

function File(
  { file: { path, cause, withheld, undone, difference } }: { file: ReplacedFileRecord },
): VNode {
  const lines = difference === "" ? [] : difference.split("\n");
  const head = (
    <>
      <code>{path}</code> {CAUSES[cause]}
      {cause === "drift" && withheld === "secret" && " or for a new secret"}
      {undone && ", rolled back"}
      {withheld &&
        `: ${lines.length > 0 ? "the new file is not shown" : "no diff"}, because ${
          WITHHELD_WORDS[withheld]
        }`}
    </>
  );
  if (lines.length === 0) return <p class="muted">{head}</p>;
  return (
    <details open={lines.length <= OPEN_MAX_LINES}>
      <summary>{head}</summary>
      <Difference lines={lines} />
    </details>
  );
}

/**
 * The latest repairs of some members, and the `batches` that have changed something. It sends no requests.
 */
export function LatestChanges(
  { members, batches = [], query }: {
    members: readonly MemberStatusRecord[];
    batches?: readonly BatchRecord[];
    query?: PageQuery;
  },
): VNode | null {
  const changes = listLatestChanges(members, batches, useShell().connection.now() - RECENT_MS);
  if (changes.length === 0) return null;
  const link = <a href={href({ view: "changes", query })}>See all changes</a>;
  return (
    <Card title="Recent changes" aside={link}>
      <div class="rows">
        <Some of={changes} first={5}>
          {(change) => {
            const { at, tone, label } = change;
            const isBatch = "batch" in change;
            const key = isBatch
              ? change.batch.batch
              : [change.repair.schedule, change.repair.check, label, change.text].join();
            const isRunning = tone === "busy";
            return (
              <div class="item" key={key}>
                <Mark tone={tone} />
                <div class="lines">
                  <div class="inline">
                    <h3>
                      {isBatch ? <BatchLink batch={change.batch} /> : (
                        <CheckName
                          schedule={change.repair.schedule}
                          check={change.repair.check}
                        />
                      )}
                    </h3>
                    <span class="muted">
                      {label}
                      {!isBatch && isSpread(change.occurrences) && ", the last"}
                      {isRunning ? " for " : isBatch ? ", " : " "}
                      <Elapsed at={at} />
                      {!isRunning && " ago"}
                    </span>
                  </div>
                  {isBatch
                    ? (
                      <>
                        <Causes of={change.batch.causes} />
                        <p class="muted">On {describeTarget(change.batch.target)}</p>
                      </>
                    )
                    : (
                      <>
                        <p class="brief">{change.text}</p>
                        <Members names={change.occurrences.map(({ node }) => node)} />
                        <Occurrences of={change.occurrences} noun="repair" />
                      </>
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
