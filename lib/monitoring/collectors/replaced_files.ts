/**
 * Gathers the diffs of replaced files from the members that recorded them. No other node stores them.
 * @module
 */
import { count, type Decoded, list, optional, row } from "../../base/msgpack_codec.ts";
import { askEach } from "../../gossip/transport/parallel_calls.ts";
import type { Method, PeerCalls } from "../../gossip/transport/peer_calls.ts";
import { matchesNames } from "../../model/node_patterns.ts";
import type { FileReplacement, ReplacedFile } from "../../model/replaced_file.ts";
import { REPLACED_FILE } from "../../model/replaced_file_codec.ts";
import { type HistoryQuery, QUERY } from "../../model/views/fleet_model.ts";
import { sortNames } from "../../model/views/name_list.ts";
import { isUp } from "../../model/views/read_model.ts";
import { fleetMembers, type FleetPeers } from "./members.ts";

/** A page ends after this many files, so that computing its diffs does not block the member. */
const PAGE_FILES = 8;
/** A page also ends after this many characters. */
const PAGE_LENGTH = 32 * 1024;
/** A member with more pages than this counts as not answering. */
const PAGES_MAX = 1_000;
/** The newest files are gathered up to this many characters. */
const GATHERED_LENGTH = 8 * 1024 * 1024;
/** Each file counts this many characters for its other fields. */
const FILE_LENGTH = 500;

/** Files, the newest first. */
type FilesPage = Decoded<typeof PAGE>;
const PAGE = row({
  files: list(REPLACED_FILE, PAGE_FILES),
  /** `before` of the next page; absent on the last one. */
  next: optional(count()),
});

/** Selects a page of the files of a member. */
type FilesRequest = Decoded<typeof FILES_REQUEST>;
const FILES_REQUEST = row({
  query: QUERY,
  /** Only files with a lower number. */
  before: optional(count()),
});

/** Reads the diffs of the files that a member has replaced. */
export const REPLACED_FILES: Method<FilesRequest, FilesPage> = {
  name: "fleet.replaced",
  needsTrust: "request",
  request: FILES_REQUEST,
  response: PAGE,
};

/** The answer of all selected members. */
export interface GatheredFiles {
  /** The oldest first. */
  readonly files: readonly ReplacedFile[];
  readonly unanswered: readonly string[];
  /** Whether older files were left out. */
  readonly more: boolean;
}

/** What `serveReplacedFiles` needs of its node. */
export interface ReplacedFilesService {
  readonly peers: FleetPeers;
  readonly calls: PeerCalls;
  /** This member's files below a number, the newest first. */
  readonly listOwn: (before: number | undefined) => Iterable<
    {
      readonly number: number;
      readonly replacement: FileReplacement;
      readonly isPublic: boolean;
      difference(): string;
    }
  >;
  /** Whether any member could run commands here, and so read any file anyway. */
  readonly trustsMembers: () => boolean;
}

/** Answers other members, and returns the function that asks them. */
export function serveReplacedFiles(
  { peers, calls, listOwn, trustsMembers }: ReplacedFilesService,
): (query: HistoryQuery, signal: AbortSignal) => Promise<GatheredFiles> {
  calls.serve(REPLACED_FILES, ({ query, before }, from, distrust) => {
    const showsAll = from === peers.self.name || (distrust === undefined && trustsMembers());
    const files: ReplacedFile[] = [];
    let length = 0;
    for (const { number, replacement, isPublic, difference } of listOwn(before)) {
      if (!isSelected(replacement, query)) continue;
      const content = showsAll || (isPublic && distrust === undefined)
        ? { difference: difference() }
        : { difference: "", withheld: "secret" as const };
      const file = { ...replacement, node: peers.self.name, ...content };
      length += file.difference.length;
      if (files.push(file) === PAGE_FILES || length >= PAGE_LENGTH) return { files, next: number };
    }
    return { files };
  });
  return (query, signal) => gather(query, { peers, calls }, signal);
}

async function gather(
  query: HistoryQuery,
  { peers, calls }: Pick<ReplacedFilesService, "peers" | "calls">,
  signal: AbortSignal,
): Promise<GatheredFiles> {
  const { nodes } = query;
  const selected = fleetMembers(peers).filter(({ name }) => !nodes || matchesNames(nodes, name));
  const unanswered = new Set(selected.map(({ name }) => name));
  const lengthOf = (file: ReplacedFile) => file.difference.length + FILE_LENGTH;
  const files: ReplacedFile[] = [];
  let length = 0;
  let more = false;
  const keepNewest = () => {
    files.sort((a, b) => b.atMs - a.atMs);
    for (; length > GATHERED_LENGTH; more = true) length -= lengthOf(files.pop()!);
    if (more) query = { ...query, sinceMs: files.at(-1)!.atMs };
  };
  await askEach(selected.filter(isUp), async ({ name }) => {
    for (let page = 0, before; page < PAGES_MAX && !signal.aborted; page++) {
      const request: FilesRequest = { query, before };
      const answer = await calls.call(name, REPLACED_FILES, request);
      if (!answer.ok) return;
      for (const file of answer.response.files) {
        files.push({ ...file, node: name });
        length += lengthOf(file);
      }
      if (length > 2 * GATHERED_LENGTH) keepNewest();
      before = answer.response.next;
      if (before === undefined) return void unanswered.delete(name);
    }
  });
  keepNewest();
  return { files: files.reverse(), unanswered: sortNames(unanswered), more };
}

function isSelected(file: FileReplacement, { sinceMs, untilMs, check }: HistoryQuery): boolean {
  const names = [file.check, file.schedule, `${file.schedule}/${file.check}`];
  return file.atMs >= sinceMs && file.atMs < (untilMs ?? Infinity) &&
    (check === undefined || names.includes(check));
}
