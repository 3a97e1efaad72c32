/**
 * Sends the list of `keys trust`, and finds out on which members it is in force.
 * @module
 */
import type { Entry } from "../../gossip/replication/entry.ts";
import { digestSigners } from "../../operations/security/allowed_signers.ts";
import { encodeKeyList, KEY_LISTS, verifyKeyList } from "../../operations/security/key_list.ts";
import { listHeads } from "../../operations/security/key_list_rules.ts";
import { type KeySurvey, listSigners } from "../../operations/security/key_survey.ts";
import { pollUntil } from "../poll.ts";
import type { ShownReceipt } from "../schedule_output.ts";
import type { CommandContext } from "./context.ts";
import { apiOf } from "./daemon_replies.ts";
import { askReceipts, writerOf } from "./entries.ts";
import type { MemberPlan, TrustPlan } from "./key_list_plan.ts";

/** How long members that have stored the list may take to put it in force. */
const IN_FORCE_MS = 10_000;
const POLL_MS = 200;

/** The entry of the only head, if it says the same as the planned list, and all members have taken it. */
export function findEqualList({ list, entries, members }: TrustPlan): Entry | undefined {
  // A member that has not answered may have taken the stored list, and have other keys by now.
  const mayChange = members.some(({ isChanged, before, requiresSignatures }) =>
    isChanged || (!before && requiresSignatures !== false)
  );
  const [head, ...others] = listHeads(entries.flatMap((entry) => verifyKeyList(entry) ?? []));
  if (mayChange || head?.chain === undefined || others.length > 0) return undefined;
  const { atMs, removed, conditions, chain } = head;
  const { key } = encodeKeyList({ ...list, atMs, removed, conditions, chain });
  return entries.find((it) => it.collection === KEY_LISTS && it.key === key);
}

/**
 * Sends the list, unless it is `stored`. A member's receipt is `held` only if it has the expected keys. None is
 * `refused`, because a member takes a stored list as soon as it can.
 */
export async function putInForce(
  context: CommandContext,
  { signer, list, members }: TrustPlan,
  stored: Entry | undefined,
): Promise<ShownReceipt[]> {
  const api = apiOf(context);
  const { key, value } = encodeKeyList(list);
  const receipts = (stored && await askReceipts(context, stored)) ??
    (await writerOf(context, signer).write(await api.entry(KEY_LISTS, key), {
      collection: KEY_LISTS,
      key,
      value,
    })).receipts;
  const byNode = new Map(receipts.map((receipt) => [receipt.node, receipt]));
  const isInForce = ({ groups }: KeySurvey, { name, after }: MemberPlan) =>
    groups.some((group) =>
      group.members.includes(name) && after !== undefined &&
      digestSigners(listSigners(group)) === digestSigners(after)
    );
  const awaited = members.filter(({ name, after }) => after && byNode.get(name)?.state === "held");
  const survey = await pollUntil(context, {
    read: () => api.ask({ type: "trusted_keys" }),
    isDone: (survey) => awaited.every((member) => isInForce(survey, member)),
    timeoutMs: IN_FORCE_MS,
    intervalMs: POLL_MS,
  });
  const isDone = members.every((member) => isInForce(survey, member));
  const { notices } = isDone ? { notices: [] } : await api.ask({ type: "notices" });
  return members.map((member): ShownReceipt => {
    const { name: node, after, requiresSignatures } = member;
    if (isInForce(survey, member)) return { node, state: "held" };
    if (requiresSignatures === false) {
      return { node, state: "pending", reason: "it requires no signatures" };
    }
    const receipt = byNode.get(node);
    if (receipt?.state === "unreached") return receipt;
    if (after === undefined) return { node, state: "unreached" };
    const notice = notices.find((it) => it.type === "list_not_taken" && it.members.includes(node));
    const reason = notice
      ? `${notice.problem}; ${notice.remedy}`
      : receipt?.reason ?? "it has other keys, perhaps from a newer list; repeat the command";
    return { node, state: "pending", reason };
  });
}
