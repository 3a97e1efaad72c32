/**
 * What has changed on members, with the differences of their files for the role `admin`.
 * @module
 */
import { WITHHELD_WORDS } from "../../../model/replaced_file.ts";
import { shortReasonText } from "../../../status/cause.ts";
import type { MemberStatusRecord } from "../../../status/records/fleet_records.ts";
import { Fragment, h, type VNode } from "../../../std/preact.ts";
import type { ReplacedFileRecord, ReplacedFilesRecord } from "../../api/types.ts";
import { useResource } from "../data/resource.ts";
import { href, type PageQuery, type Route, withQuery } from "../data/route.ts";
import { useShell } from "../data/shell.ts";
import { type ChangeRow, listChanges } from "../model/changes.ts";
import { eventLabel } from "../model/events.ts";
import { finds } from "../model/search.ts";
import { groupsOf, listText } from "../model/words.ts";
import { Event, Gaps, selectPeriod, useHistory } from "./history.tsx";
import { Card, Caution, CheckName, Empty, Loaded, Members, Some } from "./layout.tsx";
import { Badge, Mark } from "./marks.tsx";
import { Difference } from "./results.tsx";
import { Clock, Elapsed } from "./time.tsx";

/** The files are asked of each selected member, and are large, so they are read at most this often. */
const FILES_PAUSE_MS = 10_000;
/** Repairs that ended longer ago are not among the latest changes. */
const RECENT_MS = 24 * 3_600_000;
/** A longer difference is shown after a click. */
const OPEN_MAX_LINES = 12;

const CAUSES = {
  new_version: "for a new version",
  drift: "after a drift",
  batch: "by a batch",
} as const;

/**
 * The changes in the range of a route. `query` may have `nodes`, `check` and a `text` to find. With
 * `only`, repairs and files are of these members. `ofOne`: `nodes` is one member, which is not named.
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
    FILES_PAUSE_MS,
  );
  const { files = [], too_old = [], unanswered = [], more } = replaced.data ?? {};
  const isSelected = ({ node }: { node: string }) => only?.has(node) ?? true;
  const isFound = ({ event, files, nodes }: ChangeRow) =>
    finds(text, { ...event, title: event?.file }) || nodes.some((node) => finds(text, { node })) ||
    files.some(({ path, check }) => finds(text, { check, title: path }));
  return (
    <Loaded resource={useHistory(route, query)}>
      {(history) => {
        const events = history.events.filter((each) => each.event !== "repair" || isSelected(each));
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
              replaced.error && `The differences are not known: ${replaced.error.message}.`,
              lacking.length > 0 && `The files of ${listText(lacking)} are missing: no answer.`,
              too_old.length > 0 && `The release of ${listText(too_old)} keeps no replaced files.`,
              more && "Only the newest files have their differences here.",
            ].flatMap((line) => line ? <Caution key={line}>{line}</Caution> : [])}
            {rows.length === 0
              ? <Empty>Nothing has changed in this time.</Empty>
              : (
                <div class="rows">
                  <Some of={rows} first={first}>
                    {(row) => <Row key={keyOf(row)} row={row} ofOne={ofOne} />}
                  </Some>
                  {!isAdmin && (
                    <p class="muted">
                      A token with admin rights also sees the changed lines of files.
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

function keyOf({ at, nodes, event, files }: ChangeRow): string {
  return [at, nodes[0], event?.schedule, event?.check, event?.batch, !event && files[0]?.path]
    .join();
}

function Row(
  { row: { at, nodes, event, files }, ofOne }: { row: ChangeRow; ofOne?: boolean },
): VNode {
  const differences = files.map((file) => <File key={file.path} file={file} />);
  if (event) return <Event row={{ first: event, nodes }} ofOne={ofOne}>{differences}</Event>;
  const { schedule, check } = files[0]!;
  return (
    <div class="event">
      <Clock at={at} />
      <span>
        <Badge tone="edit" label="file changed" />
      </span>
      <div class="lines">
        <div class="inline">
          {schedule ? <CheckName schedule={schedule} check={check} /> : <b>{check}</b>}
          {!ofOne && <Members names={nodes} />}
        </div>
        {differences}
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
      {cause === "drift" && withheld === "secret" && " or a new secret"}
      {undone && ", and undone"}
      {withheld &&
        `: ${lines.length > 0 ? "the new file is " : ""}not kept, since ${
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

/** The repairs under way, and then those that have ended, the newest first. It asks no member. */
export function LatestChanges(
  { members, query }: { members: readonly MemberStatusRecord[]; query?: PageQuery },
): VNode | null {
  const oldestMs = useShell().connection.now() - RECENT_MS;
  const all = members.flatMap(({ node, repairing, repairs, stale }) => [
    ...(stale ? [] : repairing).map((repair) => (
      { node, repair, tone: "busy" as const, label: "repair under way" }
    )),
    ...repairs.filter(({ at }) => Date.parse(at) > oldestMs).map((repair) => (
      { node, repair, ...eventLabel({ ...repair, node, event: "repair" }) }
    )),
  ]).sort((a, b) => Date.parse(b.repair.at) - Date.parse(a.repair.at));
  if (all.length === 0) return null;
  const groups = groupsOf(
    all,
    ({ repair, label }) => [repair.schedule, repair.check, label, repair.reason],
  )
    .sort(([a], [b]) =>
      Number(b.tone === "busy") - Number(a.tone === "busy") ||
      Date.parse(b.repair.at) - Date.parse(a.repair.at)
    );
  const link = <a href={href({ view: "changes", query })}>See all changes</a>;
  return (
    <Card title="What has changed" aside={link}>
      <div class="rows">
        <Some of={groups} first={5}>
          {(same) => {
            const { repair, repair: { schedule, check, at }, tone, label } = same[0];
            return (
              <div class="item" key={[schedule, check, label, repair.reason].join()}>
                <Mark tone={tone} />
                <div class="lines">
                  <div class="inline">
                    <h3>
                      <CheckName schedule={schedule} check={check} />
                    </h3>
                    <span class="muted">
                      {label} {tone === "busy" && "for "}
                      <Elapsed at={at} />
                      {tone !== "busy" && " ago"}
                    </span>
                  </div>
                  <p class="brief">{shortReasonText(repair)}</p>
                  <Members names={same.map(({ node }) => node)} />
                </div>
              </div>
            );
          }}
        </Some>
      </div>
    </Card>
  );
}
