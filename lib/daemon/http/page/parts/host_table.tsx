/**
 * The members as a table to sort, and their export.
 * @module
 */
import type { MemberStatusRecord } from "../../../../model/views/records/fleet_records.ts";
import type { SilenceRecord } from "../../../../model/views/silence_model.ts";
import { Fragment, h, useState, type VNode } from "../../../../base/npm/preact.ts";
import type { HostsRecord } from "../../api/types.ts";
import { describeError } from "../data/request.ts";
import { href, hrefWith, type Route, withQuery } from "../data/route.ts";
import { useShell } from "../data/shell.ts";
import { useHosts } from "../data/status.tsx";
import { exportHosts, HOST_COLUMNS, type HostRow, sortHosts } from "../model/hosts.ts";
import { isInMaintenance } from "../model/silences.ts";
import { memberTone } from "../model/tones.ts";
import { counted, numberText } from "../model/words.ts";
import { Card, Caution } from "./layout.tsx";
import { Badge } from "./marks.tsx";

/** The rows that are shown at first, and that each click adds. The export has all. */
const ROWS_STEP = 200;
const COLUMNS = Object.entries(HOST_COLUMNS);

interface HostsInput {
  readonly route: Route;
  readonly members: readonly MemberStatusRecord[];
  readonly silences: readonly SilenceRecord[];
}

/** The button that downloads some members as CSV, in the order of the parameter `sort`. */
export function ExportHosts(input: HostsInput): VNode {
  const { connection, notify } = useShell();
  const { target, nodes } = input.route.query;
  const save = () =>
    connection.request<HostsRecord>(withQuery("hosts", { target, nodes })).then(
      (record) => download("members.csv", exportHosts(listRows(input, record))),
      (error) => notify(describeError(error), "problem"),
    );
  return (
    <button type="button" disabled={input.members.length === 0} onClick={save}>Export CSV</button>
  );
}

function listRows({ route, members, silences }: HostsInput, record?: HostsRecord): HostRow[] {
  const hosts = new Map(record?.hosts.map((host) => [host.name, host]));
  const rows = members.map((status) => ({
    status,
    host: hosts.get(status.node),
    isInMaintenance: isInMaintenance(silences, status.node),
  }));
  return sortHosts(rows, route.query.sort ?? "name");
}

/** The table of some members, in the order of the parameter `sort`. */
export function HostTable({ route, members, silences }: HostsInput): VNode {
  const { data, error } = useHosts(route.query);
  const [shown, setShown] = useState(ROWS_STEP);
  const { sort = "name" } = route.query;
  const showsSignatures = data?.hosts.some((host) => host.requires_signatures);
  const columns = COLUMNS.filter(([name]) => showsSignatures || name !== "signatures");
  const rows = listRows({ route, members, silences }, data);
  const lacksUpdates = data?.hosts.every(({ updates_at }) => updates_at === undefined);
  return (
    <>
      {error && <Caution>The facts of the members could not be loaded: {error.message}.</Caution>}
      <Card title={counted(rows.length, "member")}>
        <div class="table">
          <table>
            <thead>
              <tr>
                {columns.map(([name, { head }]) => (
                  <th
                    key={name}
                    scope="col"
                    aria-sort={sort === name
                      ? "ascending"
                      : sort === `-${name}`
                      ? "descending"
                      : undefined}
                  >
                    <a href={hrefWith(route, { sort: sort === name ? `-${name}` : name })}>
                      {head}
                    </a>
                  </th>
                ))}
              </tr>
            </thead>
            <tbody>
              {rows.slice(0, shown).map((row) => (
                <Row key={row.status.node} row={row} columns={columns} />
              ))}
            </tbody>
          </table>
        </div>
        {rows.length > shown && (
          <p class="padded">
            <button type="button" class="link" onClick={() => setShown(shown + ROWS_STEP)}>
              {numberText(rows.length - shown)} more
            </button>
          </p>
        )}
      </Card>
      {lacksUpdates && (
        <p class="muted">
          To see pending updates here, add a check of the type <code>updates</code> to a schedule.
        </p>
      )}
    </>
  );
}

function Row(
  { row, row: { status, host }, columns }: { row: HostRow; columns: typeof COLUMNS },
): VNode {
  const counted = host?.updates_at && `Counted at ${new Date(host.updates_at)}`;
  return (
    <tr>
      {columns.map(([name, { text }]) =>
        name === "name"
          ? (
            <th key={name} scope="row">
              <a href={href({ view: "members", name: status.node })}>{status.node}</a>
            </th>
          )
          : (
            <td key={name} title={name === "updates" ? counted : undefined}>
              {name === "state"
                ? (
                  <Badge
                    tone={row.isInMaintenance ? "paused" : memberTone(status)}
                    label={text(row)}
                  />
                )
                : text(row) || <span class="muted">–</span>}
            </td>
          )
      )}
    </tr>
  );
}

function download(name: string, text: string): void {
  const link = document.createElement("a");
  link.download = name;
  link.href = URL.createObjectURL(new Blob([text], { type: "text/csv" }));
  link.click();
  URL.revokeObjectURL(link.href);
}
