/**
 * The report of `gcheck fetch`: its JSON records, its verdict and its text.
 * @module
 */
import { bytesText } from "../../../base/byte_size.ts";
import { printable } from "../../../base/printable.ts";
import type { FetchStatus } from "../../fetch.ts";
import { labelMemberState } from "../view/labels.ts";
import type { Integer } from "./json_types.ts";
import { compareNames, foldNames } from "../name_list.ts";
import type { BatchState } from "../read_model.ts";
import { conflictText, leftLines, unjoinedLines } from "../text/batch_status.ts";
import { countIfAny, memberNoun, plural } from "../text/counts.ts";
import { proseText } from "../text/wrap.ts";
import { verdictCell } from "../text/summary.ts";
import { paint, table, type TextOptions } from "../text/table.ts";
import { EXIT_CODE_BY_VERDICT, lacksNodes, type Verdict } from "../verdict.ts";

/** The result of `gcheck fetch` on one member. */
export interface FetchedFileRecord {
  /** The member. */
  readonly node: string;
  /**
   * Only `fetched` means that all files were written. `left_out` means that `-alive-only` has excluded the
   * member.
   */
  readonly status: FetchStatus;
  /**
   * Why no file was written. If `status` is `fetched`, it warns that the file grew or was replaced during the
   * transfer.
   */
  readonly reason?: string;
  /** The local path of the downloaded file, or of the folder that contains the downloaded files. */
  readonly file?: string;
  /** The downloaded size. */
  readonly bytes?: Integer;
  /** For a folder or a pattern: how many files were written. */
  readonly files?: Integer;
  /** The SHA-256 of the download, computed by both the member and `gcheck`. */
  readonly sha256?: string;
  /**
   * Present if this fetch wrote no file, but a file from an earlier fetch still exists. The path of that
   * file.
   */
  readonly stale_file?: string;
}

/** The result of `fetch`. */
export interface FetchRecord {
  /** The id of the fetch. It appears as `batch` in the audit logs. */
  readonly id: string;
  /** The path on the members. */
  readonly path: string;
  /** `incomplete` if any member was unreachable. Otherwise `fail` if any member returned no file. */
  readonly verdict: Verdict;
  /** The exit code of `gcheck`. */
  readonly exit_status: Integer;
  /** The time that the fetch took. */
  readonly elapsed_ms: Integer;
  /** The targeted members, in the order of their names. */
  readonly nodes: readonly FetchedFileRecord[];
  /** Members that the target selects, and that have left the cluster. */
  readonly left?: readonly string[];
  /** Names that two live members share. Only one member with each name was asked. */
  readonly name_conflicts?: readonly string[];
  /** Present if the daemon has not joined its cluster: the peers that it could not reach. */
  readonly unjoined_peers?: readonly string[];
}

/** Without `-v`, a terminal shows no more files than this. */
const ROWS_MAX = 20;

const FAILURES = ["missing", "refused", "error", "unreached", "left_out"] as const;

/** The record of a fetch that has ended. */
export function fetchRecord(fetch: {
  readonly id: string;
  readonly path: string;
  readonly nodes: readonly FetchedFileRecord[];
  readonly state: BatchState;
  readonly elapsedMs: number;
}): FetchRecord {
  const { id, path, nodes, state, elapsedMs } = fetch;
  const has = (...statuses: FetchStatus[]) => nodes.some(({ status }) => statuses.includes(status));
  const answered = has("missing", "refused", "error") ? "fail" : "pass";
  const verdict = has("unreached") || lacksNodes(state) ? "incomplete" : answered;
  return {
    id,
    path,
    verdict,
    exit_status: EXIT_CODE_BY_VERDICT[verdict],
    elapsed_ms: Math.round(elapsedMs),
    nodes: nodes.toSorted((a, b) => compareNames(a.node, b.node)),
    left: state.left,
    name_conflicts: state.conflicts?.map(({ name }) => name),
    unjoined_peers: state.unjoinedPeers,
  };
}

/** The text output: the files, one line for each reason why members returned no file, and a summary. */
export function fetchText(fetch: FetchRecord, state: BatchState, options: TextOptions): string {
  const { nodes } = fetch;
  const { text: verdict, style } = verdictCell(fetch);
  const byStatus = Map.groupBy(nodes, ({ status }) => status);
  const fetched = byStatus.get("fetched") ?? [];
  const isCut = options.terminal && !options.verbose;
  const shown = fetched.filter(({ reason }, index) => !isCut || index < ROWS_MAX || reason);
  const rows = shown.map(({ node, bytes = 0, sha256 = "", file = "", reason = "", files }) =>
    [
      node,
      bytesText(bytes),
      options.verbose ? sha256 : sha256.slice(0, 12),
      files === undefined ? file : `${file}/ (${plural(files, "file")})`,
      reason,
    ]
      .map((text) => ({ text: printable(text) }))
  );
  const heads = [
    { head: "NODE", names: true },
    { head: "SIZE", fixed: true },
    { head: "SHA-256", fixed: true, optional: true },
    "FILE",
    "NOTE",
  ];
  const stale = nodes.filter(({ stale_file }) => stale_file !== undefined);
  const written = nodes.reduce(
    (sum, { file, files = Number(file !== undefined) }) => sum + files,
    0,
  );
  const bytes = nodes.reduce((sum, { bytes = 0 }) => sum + bytes, 0);
  const label = options.terminal ? labelMemberState : headOf;
  const counts = FAILURES.flatMap((status) =>
    countIfAny(byStatus.get(status)?.length ?? 0, status === "error" ? "failed" : label(status))
  );
  const total = `${plural(written, "file")} (${bytesText(bytes)})`;
  const lines = [
    ...countIfAny(fetched.length - shown.length, "more: -v shows all"),
    ...FAILURES.flatMap((status) =>
      Array.from(
        Map.groupBy(byStatus.get(status) ?? [], ({ reason = "" }) => reason),
        ([reason, same]) => `${listNames(label(status), same)}: ${printable(reason)}`,
      )
    ),
    ...(stale.length > 0
      ? [listNames("the file from an earlier fetch is still there", stale)]
      : []),
    ...leftLines(state),
    ...(state.conflicts ?? []).map((conflict) => printable(conflictText(conflict))),
    ...unjoinedLines(state.unjoinedPeers),
  ];
  const summary = `${paint(verdict, { ...options, style })}  ` +
    `${plural(nodes.length, memberNoun(options))}: ${
      [`fetched ${total}`, ...counts].join(", ")
    } in ` +
    `${(fetch.elapsed_ms / 1_000).toFixed(2)}s\n`;
  return (rows.length > 0 ? table(heads, { ...options, rows }) : "") + proseText(
    lines.map((line) => `${line}\n`).join(""),
    { columns: options.columns },
  ) + summary;
}

function headOf(status: FetchStatus): string {
  return status.replace("_", " ");
}

function listNames(head: string, nodes: readonly FetchedFileRecord[]): string {
  const names = foldNames(nodes.map(({ node }) => printable(node)));
  return `${head} (${nodes.length}): ${names.join(", ")}`;
}
