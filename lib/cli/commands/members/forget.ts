/**
 * The command `forget`: removes failed and left members on all nodes.
 * @module
 */
import type { MemberReceipt } from "../../../daemon/api/message_parts.ts";
import { UsageError } from "../../../base/errors.ts";
import { encodeMessage } from "../../../base/msgpack_codec.ts";
import { nearWord } from "../../../base/near_word.ts";
import { printable } from "../../../base/printable.ts";
import {
  explainNotForgettable,
  FORGET_RECORD,
  FORGOTTEN,
} from "../../../gossip/identity/forgotten.ts";
import { isPattern, matchesPattern, parseNodePatterns } from "../../../model/node_patterns.ts";
import { compareNames, sortNames } from "../../../model/views/name_list.ts";
import type { MemberInfo } from "../../../model/views/read_model.ts";
import { lacksMajority, type ScheduleInfo } from "../../../model/views/schedule_model.ts";
import { blockedText } from "../../../model/views/records/schedule_records.ts";
import { printOutput } from "../../output.ts";
import { receiptsStatus, receiptsText } from "../../schedule_output.ts";
import { signerOf } from "../../signed_submission.ts";
import { warn } from "../../safety_checks.ts";
import type { CommandContext, ContextOf } from "../context.ts";
import { apiOf } from "../daemon_replies.ts";
import { writerOf } from "../entries.ts";
import { sendAhead } from "../send_ahead.ts";

/** The maximum of names times members. Above it, the members acknowledge only the last name. */
const RECEIPTS_MAX = 1_000_000;

/** Forgets the members that the words name. Returns the exit code; raises `UsageError`. */
export async function forget(context: ContextOf<"forget">): Promise<number> {
  const patterns = (context.settings.words ?? []).flatMap(parseNodePatterns);
  const signer = await signerOf(context);
  const api = apiOf(context);
  const [schedules, { members, expired }] = await Promise.all([
    api.schedules(),
    api.membersAndExpired(),
  ]);
  const candidates = [...members, ...expired.map((name) => ({ name, state: "failed" as const }))];
  const names = sortNames(
    new Set(patterns.flatMap((pattern) => expandPattern(pattern, candidates))),
  );
  const ahead = sendAhead(context, (api) => names.map((name) => api.entry(FORGOTTEN, name)));
  const known = new Set(candidates.map(({ name }) => name));
  // Await all reads first. Otherwise the first write would queue behind them, and might exceed its -timeout.
  for (const name of names) {
    const current = await apiOf(ahead).entry(FORGOTTEN, name);
    // Forgetting a name again is allowed, to reach the members that missed or refused the first entry.
    if (current.entry === undefined && !known.has(name)) throw unknownMember(name, members);
  }
  const atMs = Math.floor(context.clock.wallMs());
  const value = encodeMessage(FORGET_RECORD, { atMs, user: context.user() });
  const lines: { node: string; members: MemberReceipt[] }[] = [];
  const forgotten = new Set(names);
  const confirmsAll = names.length * members.length <= RECEIPTS_MAX;
  const isConfirmed = (name: string) => confirmsAll || name === names.at(-1);
  if (!confirmsAll) {
    warn(context, `these are ${names.length} names: the members confirm only the last one`);
  }
  try {
    for (const key of names) {
      const current = await apiOf(ahead).entry(FORGOTTEN, key);
      const change = { collection: FORGOTTEN, key, value };
      const written = await writerOf(context, signer).write(current, change, {
        confirm: isConfirmed(key),
      });
      const others = written.receipts.filter(({ node }) => !forgotten.has(node));
      lines.push({ node: key, members: others.sort((a, b) => compareNames(a.node, b.node)) });
    }
  } finally {
    // Even after an error, list the members that have been forgotten so far.
    if (lines.length > 0) {
      printOutput(context, {
        text: (options) =>
          lines.map(({ node, members }) =>
            isConfirmed(node)
              ? receiptsText(`${node} forgotten`, members, options)
              : `${printable(node)} forgotten\n`
          )
            .join(""),
        document: { forgotten: lines },
        lines,
      });
    }
  }
  for (const each of schedules) warnOfVoters(context, each, names);
  return receiptsStatus(lines.flatMap(({ members }) => members));
}

/** Expands a pattern to the failed and left members that match it. A plain name is returned as it is. */
function expandPattern(
  pattern: string,
  members: readonly Pick<MemberInfo, "name" | "state">[],
): string[] {
  const matched = members.filter(({ name }) => matchesPattern(pattern, name));
  const down = matched.filter(({ state }) => state === "failed" || state === "left");
  if (down.length > 0) return down.map(({ name }) => name);
  if (isPattern(pattern)) {
    throw new UsageError(`no member that is failed or has left matches ${JSON.stringify(pattern)}`);
  }
  if (matched[0] !== undefined) throw new UsageError(explainNotForgettable(matched[0]));
  return [pattern];
}

function unknownMember(name: string, members: readonly MemberInfo[]): UsageError {
  const nearest = nearWord(name, members.map((member) => member.name));
  const hint = nearest === undefined
    ? '"gcheck list-members" shows all'
    : `the nearest known one is ${JSON.stringify(nearest)}`;
  return new UsageError(`no member is named ${JSON.stringify(name)}: ${hint}`);
}

/**
 * Warns if a forgotten member is a voter of the schedule, and will not be replaced
 * automatically.
 */
export function warnOfVoters(
  context: CommandContext,
  schedule: ScheduleInfo,
  forgotten: readonly string[],
): void {
  const { name, arbitersNamed, brakes: { arbiters } } = schedule;
  const lost = arbiters.filter((voter) => forgotten.includes(voter));
  if (lost.length === 0) return;
  const info = { missingArbiters: lost, ...schedule };
  if (lacksMajority(info)) return warn(context, blockedText(info));
  const keeps = `schedule ${name} keeps ${lost.join(", ")} among its voters`;
  if (arbitersNamed) {
    warn(context, `${keeps}: deploy it with other -arbiters`);
  }
}
