/**
 * Uploads the chunks of the artifacts that checks refer to, and shows how they spread to
 * members.
 * @module
 */
import { OFFERED_MAX } from "../../daemon/api/requests.ts";
import { bytesText } from "../../base/byte_size.ts";
import { UnreachableError } from "../../base/errors.ts";
import { listSome } from "../../base/lists.ts";
import type { SourceListing } from "../../operations/artifacts/source_listing.ts";
import type { Check } from "../../model/check.ts";
import {
  CHUNK_BYTES,
  type ChunkRecord,
  listArtifacts,
  type MemberPull,
  readArtifactName,
} from "../../model/artifact.ts";
import { printable } from "../../base/printable.ts";
import { pause } from "../../base/platform/on_abort.ts";
import { listFolderWarnings } from "../folder_warnings.ts";
import { RedrawnLines } from "../redrawn_lines.ts";
import type { Warning } from "../../base/errors.ts";
import type { CommandContext, ContextWith } from "./context.ts";
import { apiOf } from "./daemon_replies.ts";
import { askOrWarn, type FileMistake, warn, warnOfGuesses } from "../safety_checks.ts";

/** The number of concurrent upload requests. */
const PARALLEL_REQUESTS = 8;
const POLL_MS = 500;
const SLOWEST_SHOWN = 3;

/**
 * Uploads the chunks of the checks' local sources that the daemon does not have. Raises as `repliesTo`
 * does.
 */
export async function uploadArtifacts(
  context: CommandContext,
  checks: readonly Check[],
): Promise<void> {
  context.onSourcesRead?.();
  for (const list of new Set(listArtifacts(checks).map(({ list }) => list))) {
    const listing = (await context.sourceFiles()).find(list);
    if (listing === undefined) continue;
    if (listing.exclusionWarning !== undefined) warn(context, listing.exclusionWarning);
    const [key, ...more] = listing.privateKeys;
    if (key !== undefined) {
      const what = more.length > 0 ? "are private keys" : "is a private key";
      warn(
        context,
        `${listSome([key, ...more], 1)} ${what}, ` +
          "which members outside the target can get too; exclude it, and send it with " +
          '"gcheck secret set NAME -target CONDITIONS"',
      );
    }
    await upload(context, listing);
  }
}

/** The known mistakes in the folders that checks name. Warns of the guesses. */
export async function reviewFolders(
  context: CommandContext,
  checks: readonly Check[],
): Promise<FileMistake[]> {
  const syntax = context.settings.command === "copy" ? "flags" : "fields";
  const found: (Warning & { readonly check: string })[] = [];
  for (const { name: check, fields } of checks) {
    const list = readArtifactName(fields.content)?.list;
    const listing = list === undefined ? undefined : (await context.sourceFiles()).find(list);
    const warnings = listing ? listFolderWarnings(listing, String(fields.path), syntax) : [];
    found.push(...warnings.map((each) => ({ ...each, check })));
  }
  warnOfGuesses(context, [...new Map(found.map((each) => [each.message, each])).values()]);
  return found.filter(({ isCertain }) => isCertain);
}

/**
 * Warns, before a large file is read, if it exceeds the daemon's cache. It may still fit, because equal chunks
 * are stored once. Raises as `askOrWarn` and `repliesTo` do.
 */
export async function warnOfSmallCache(context: CommandContext, sizeBytes: number): Promise<void> {
  const { cacheBytes } = await apiOf(context).ask({ type: "offer_pieces", pieces: [] });
  if (sizeBytes <= cacheBytes) return;
  await askOrWarn(context, [
    `${describeExcess(sizeBytes, cacheBytes)}, unless much of the file repeats`,
  ]);
}

function describeExcess(sizeBytes: number, cacheBytes: number): string {
  return `no room for ${bytesText(sizeBytes)} in the artifact cache of the daemon; maximum ${
    bytesText(cacheBytes)
  }: raise -max-store-size on the members`;
}

async function upload(context: ContextWith<"quiet">, listing: SourceListing): Promise<void> {
  const api = apiOf(context);
  const { chunks } = listing;
  const { clock } = context;
  const lacking: typeof chunks = [];
  const totalBytes = chunks.reduce((sum, { size }) => sum + size, 0);
  for (let at = 0; at < chunks.length; at += OFFERED_MAX) {
    const offered = chunks.slice(at, at + OFFERED_MAX);
    const { places, cacheBytes } = await api.ask({ type: "offer_pieces", pieces: offered });
    if (totalBytes > cacheBytes) {
      throw new UnreachableError(describeExcess(totalBytes, cacheBytes), { reason: "lost" });
    }
    lacking.push(...places.flatMap((place) => offered[place] ?? []));
  }
  const neededBytes = lacking.reduce((sum, { size }) => sum + size, 0);
  const startMs = clock.nowMs();
  let bytes = 0;
  let hasFailed = false;
  const line = new RedrawnLines({
    ...context,
    live: context.live && !context.settings.quiet,
    write: context.printError,
    lines: () => [
      `sending to the daemon: ${amountText(bytes, neededBytes, clock.nowMs() - startMs)}`,
    ],
  });
  const queue = groupChunks(lacking);
  const work = async () => {
    const buffer = new Uint8Array(CHUNK_BYTES);
    for (const group of queue) {
      if (hasFailed) return;
      let filled = 0;
      const [chunk, ...more] = group.map(({ digest, size }) => {
        const place = buffer.subarray(filled, filled + size);
        filled += size;
        return listing.read(digest, place);
      });
      await api.ask({ type: "put_piece", piece: chunk!, ...(more.length > 0 && { more }) });
      bytes += filled;
    }
  };
  line.start();
  await Promise.all(Array.from({ length: PARALLEL_REQUESTS }, work)).finally(() => {
    hasFailed = true;
    line.stop();
  });
}

/** Groups chunks into requests of at most `CHUNK_BYTES`. Each request has at least one chunk. */
function* groupChunks(chunks: readonly ChunkRecord[]): Generator<ChunkRecord[]> {
  let group = [] as ChunkRecord[];
  let bytes = 0;
  for (const chunk of chunks) {
    if (group.length > 0 && (bytes + chunk.size > CHUNK_BYTES || group.length === OFFERED_MAX)) {
      yield group;
      [group, bytes] = [[], 0];
    }
    group.push(chunk);
    bytes += chunk.size;
  }
  if (group.length > 0) yield group;
}

/** Polls the daemon for the members' progress in downloading the artifacts of checks, until `stop`. */
export function watchPulls(
  context: CommandContext,
  checks: readonly Check[],
): { lines(): string[]; stop(): void } {
  const { clock, timers } = context;
  const ended = new AbortController();
  const startMs = clock.nowMs();
  let lines: string[] = [];
  const poll = async () => {
    while (!ended.signal.aborted) {
      const replies = await Promise.all(
        listArtifacts(checks).map(({ list }) => apiOf(context).ask({ type: "pulls", root: list })),
      );
      lines = describePulls(replies.flatMap(({ members }) => members), clock.nowMs() - startMs);
      await pause(POLL_MS, timers, ended.signal);
    }
  };
  // If the daemon fails, the wait for the batch says so.
  poll().catch(() => {});
  return { lines: () => lines, stop: () => ended.abort() };
}

/** Such as `120M of 750M, 40M/s; slowest: web-3 10%, web-1 12%`; no line if no member pulls. */
export function describePulls(pulls: readonly MemberPull[], elapsedMs: number): string[] {
  const share = ({ bytes, neededBytes }: MemberPull) => bytes / neededBytes;
  const slowest = pulls.filter((pull) => share(pull) < 1).sort((a, b) => share(a) - share(b))
    .slice(0, SLOWEST_SHOWN).map((pull) =>
      `${printable(pull.node)} ${Math.floor(100 * share(pull))}%`
    );
  if (slowest.length === 0) return [];
  const sum = (field: "bytes" | "neededBytes") => pulls.reduce((all, pull) => all + pull[field], 0);
  return [
    `${amountText(sum("bytes"), sum("neededBytes"), elapsedMs)}; slowest: ${slowest.join(", ")}`,
  ];
}

function amountText(bytes: number, neededBytes: number, elapsedMs: number): string {
  const rate = Math.round(1_000 * bytes / Math.max(elapsedMs, 100));
  return `${bytesText(bytes)} of ${bytesText(neededBytes)}, ${bytesText(rate)}/s`;
}
