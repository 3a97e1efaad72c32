/**
 * The command `tags`: sets and removes tags of members, by a batch.
 * @module
 */
import { EXIT_CODE, UsageError } from "../../../base/errors.ts";
import { ACTIONS_EXPIRE_DEFAULT_MS, META_MAX_BYTES } from "../../../base/limits.ts";
import { utf8Length } from "../../../base/utf8.ts";
import { TAGS } from "../../../base/flags/value_kinds.ts";
import { encodeBody } from "../../../model/body.ts";
import { matchesNames } from "../../../model/node_patterns.ts";
import { type TagChange, tagsLabel } from "../../../model/tag_change.ts";
import type { Target } from "../../../model/target.ts";
import { isTargeted } from "../../../model/views/member_selection.ts";
import { describeNames } from "../../../model/views/name_list.ts";
import type { MemberInfo } from "../../../model/views/read_model.ts";
import { describeLeftBehind, listLeftOnMembers } from "../../left_behind.ts";
import { batchRequest, signerOf } from "../../signed_submission.ts";
import { warn } from "../../safety_checks.ts";
import type { ContextOf } from "../context.ts";
import { apiOf } from "../daemon_replies.ts";
import { showBatch } from "../batches/show_batch.ts";
import { type ClusterFacts, readCluster, readIfPossible } from "../schedules/schedule_plan.ts";
import { selectMembers } from "../secrets/secret_plan.ts";
import type { NodeResults } from "../../../model/views/node_results.ts";

const POLL_MS = 100;
const POLLS_MAX = 50;

/** Sends the change to the members of `-nodes`, or to the daemon's node. Returns the exit code. */
export async function tags(context: ContextOf<"tags">): Promise<number> {
  const { words = [], target, aliveOnly, expiresInMs } = context.settings;
  const changes = parseTagChanges(words);
  const signer = await signerOf(context);
  const api = apiOf(context);
  const [{ precedence }, cluster] = await Promise.all([
    api.ask({ type: "precedence" }),
    readCluster(context, { all: true }),
  ]);
  const { members } = cluster;
  const nodes = target.nodes ?? members.filter(({ self }) => self).map(({ name }) => name);
  const request = batchRequest({
    order: {
      type: "unsigned",
      body: encodeBody({ type: "tags", changes }),
      target: { nodes },
      expiresInMs: expiresInMs ?? ACTIONS_EXPIRE_DEFAULT_MS,
      ...(expiresInMs !== undefined && { hasDeadline: true }),
      sender: { user: context.user() },
    },
    ...(aliveOnly && { aliveOnly }),
    wait: true,
  }, signer && { ...signer, precedence });
  const asCheck = { name: tagsLabel(changes), type: "tags", fields: {}, actionTimeoutMs: 0 };
  const unchanged = new Set<string>();
  const status = await showBatch(context, request, [asCheck], (report) => {
    for (const { node } of report.nodes.filter(keepsItsTags)) unchanged.add(node);
  });
  if (status === EXIT_CODE.ok) await untilSeen(context, nodes, changes);
  await warnOfLeftBehind(context, cluster, { nodes, changes, unchanged });
  return status;
}

/** Whether a member has refused, skipped or failed the change. One that is down makes it when it returns. */
function keepsItsTags(member: NodeResults): boolean {
  if (member.state !== "done") return member.state === "refused" || member.state === "skipped";
  return member.results.some(({ outcome }) => !["pass", "repaired"].includes(outcome.status));
}

/** Warns of what is left behind on members that leave the target of a schedule because of their new tags. */
async function warnOfLeftBehind(
  context: ContextOf<"tags">,
  cluster: ClusterFacts,
  { nodes, changes, unchanged }: {
    readonly nodes: readonly string[];
    readonly changes: readonly TagChange[];
    readonly unchanged: ReadonlySet<string>;
  },
): Promise<void> {
  const changed = selectMembers(cluster.members, { nodes }).filter(({ name }) =>
    !unchanged.has(name)
  );
  const moves = changed.map((before) => {
    const tags = new Map(Object.entries(before.tags));
    for (const { key, value } of changes) {
      if (value === undefined) tags.delete(key);
      else tags.set(key, value);
    }
    return { before, after: { ...before, tags: Object.fromEntries(tags) } };
  });
  const listLeaving = (target: Target) =>
    moves.filter(({ before, after }) => isTargeted(before, target) && !isTargeted(after, target))
      .map(({ after }) => after);
  if (cluster.schedules.every(({ target }) => listLeaving(target).length === 0)) return;
  const stored = await Promise.all(
    cluster.schedules.map(({ name }) => readIfPossible(context, name, cluster)),
  );
  const schedules = stored.flatMap(({ name, versions: { present } }) =>
    present ? { name, ...present } : []
  );
  for (const { name, checks, target } of schedules) {
    const left = listLeftOnMembers(checks, listLeaving(target), schedules);
    for (const warning of describeLeftBehind(name, left, context)) warn(context, warning);
  }
}

/** Reads `set KEY=VALUE…` or `unset KEY…`. Raises `UsageError`. */
function parseTagChanges([step, ...words]: readonly string[]): TagChange[] {
  const list = words.join(",");
  const keys = list.split(",").map((key) => key.trim()).filter((key) => key !== "");
  if (keys.length === 0) {
    throw new UsageError(
      `tags ${step} needs a tag, such as ${step === "set" ? "role=web" : "role"}`,
    );
  }
  const bytes = utf8Length(list);
  if (bytes > META_MAX_BYTES) {
    throw new UsageError(`the tags are ${bytes} bytes long; maximum ${META_MAX_BYTES}`);
  }
  if (step === "set") {
    return Array.from(TAGS.parse(list, undefined as never), ([key, value]) => ({ key, value }));
  }
  const withValue = keys.find((key) => key.includes("="));
  if (withValue === undefined) return keys.map((key) => ({ key }));
  throw new UsageError(
    `bad key ${JSON.stringify(withValue)}: tags unset takes keys without values`,
  );
}

/**
 * Waits until the daemon has learned the new tags by gossip, so that the next command's target can use
 * them.
 */
async function untilSeen(
  context: ContextOf<"tags">,
  nodes: readonly string[],
  changes: readonly TagChange[],
): Promise<void> {
  const lags = ({ name, state, runsGossipcheck, tags }: MemberInfo) =>
    state === "alive" && runsGossipcheck && matchesNames(nodes, name) &&
    changes.some(({ key, value }) => new Map(Object.entries(tags)).get(key) !== value);
  for (let polls = 1;; polls++) {
    const late = (await apiOf(context).members()).filter(lags).map(({ name }) => name);
    if (late.length === 0) return;
    if (polls === POLLS_MAX) {
      return warn(
        context,
        `the daemon does not see the new tags of ${describeNames(late, {})} yet`,
      );
    }
    await new Promise<void>((resolve) => context.timers.after(POLL_MS, resolve));
  }
}
