/**
 * The handler of a daemon with fake members and batches, whose progress the test sets.
 * @module
 */
import { type Caller, OWNER } from "../../../lib/operations/security/tokens/caller.ts";
import { type Batch, batchOf } from "../../../lib/model/batch.ts";
import { encodeBody } from "../../../lib/model/body.ts";
import type { CheckResult } from "../../../lib/model/check.ts";
import type { BatchId } from "../../../lib/model/id.ts";
import type { Order } from "../../../lib/model/order.ts";
import type { DoneProgress, MemberProgress } from "../../../lib/model/progress.ts";
import { encodeReport } from "../../../lib/model/report.ts";
import type { Reply, Request } from "../../../lib/daemon/api/protocol.ts";
import type { BatchState, NodeProgress } from "../../../lib/model/views/read_model.ts";
import {
  RequestHandler,
  type RequestHandlerOptions,
} from "../../../lib/daemon/api/request_handler.ts";
import type { RestoredCollection, Submission } from "../../../lib/gossip/batches/types.ts";
import { MemoryBatchStore } from "../../../lib/daemon/journal/batch_store.ts";
import { type Members, MembershipPeers } from "../../../lib/daemon/network/membership_peers.ts";
import { NODE_PROTOCOL } from "../../../lib/base/version.ts";
import { encodeMeta, type Presence } from "../../../lib/gossip/swim/meta.ts";
import type { Member } from "../../../lib/gossip/swim/types.ts";
import { CHECK_A, checkBatch, testId } from "../samples/batches.ts";
import { VirtualTime } from "./virtual_time.ts";

/** Results with the check `a` passed. */
export const PASS: readonly CheckResult[] = [
  { check: "a", outcome: { status: "pass" }, durationMs: 1 },
];
/** Results with the check `a` failed. */
export const FAIL: readonly CheckResult[] = [
  { check: "a", outcome: { status: "fail", reason: "no" }, durationMs: 1 },
];
/** The state of a new batch. */
export const STATE: BatchState = {
  origin: "me",
  target: {},
  expiresAtMs: 0,
  cancelled: false,
};
/** An unsigned order for all members that never expires. */
export const ORDER: Order & { type: "unsigned" } = {
  type: "unsigned",
  body: encodeBody(CHECK_A),
  target: {},
  expiresInMs: 0,
};
/** The request to send `order`. */
export const CHECK: Request & { type: "check" } = { type: "check", order: ORDER, wait: true };

/** The progress of a member that has reported. */
export function done(results: readonly CheckResult[]): DoneProgress {
  const report = encodeReport({ type: "checks", results });
  return { state: "done", passed: results === PASS, report };
}

/** What the members publish beside their tags. */
export const PRESENCE: Presence = { session: "0".repeat(16), protocol: NODE_PROTOCOL };

/** An alive member that runs gossipcheck. */
export function memberNamed(name: string, fields: Partial<Member> = {}): Member {
  return {
    name,
    address: { host: "192.0.2.1", port: 3505 },
    meta: encodeMeta(new Map(), PRESENCE),
    state: "alive",
    incarnation: 1,
    versions: [1, 5, 5, 0, 5, 5],
    stateSinceMs: 0,
    ...fields,
  };
}

/** The membership as the first of these members sees it. */
export function membersOf(members: readonly Member[]): Members {
  return {
    self: () => members[0] as Member,
    members: () => members,
    member: (name) => members.find((each) => each.name === name),
  };
}

/** Leaves out undefined fields, as the codecs do. */
function withoutUndefined(value) {
  if (Array.isArray(value)) return value.map(withoutUndefined);
  if (value?.constructor !== Object) return value;
  const defined = Object.entries(value).filter(([, field]) => field !== undefined);
  return Object.fromEntries(defined.map(([name, field]) => [name, withoutUndefined(field)]));
}

/** Collects the replies to a request as they arrive. */
export function ask(handler: RequestHandler, request: Request, caller: Caller = OWNER) {
  const abort = new AbortController();
  const replies: Reply[] = [];
  const ended = (async () => {
    for await (const reply of handler.handle(request, abort.signal, caller)) {
      replies.push(withoutUndefined(reply));
    }
  })();
  return { replies, ended, abort };
}

/** Returns all replies to a request. */
export async function answerTo(
  handler: RequestHandler,
  request: Request,
  caller?: Caller,
): Promise<Reply[]> {
  const { replies, ended } = ask(handler, request, caller);
  await ended;
  return replies;
}

/** The progress of members in these replies, in their order. */
export function progressIn(replies: readonly Reply[]): NodeProgress[] {
  return replies.flatMap((reply) => reply.type === "progress" ? reply.members : []);
}

/** The options of a handler whose node has no keys, tokens, schedules or peers that answer calls. */
export const BARE_NODE = {
  precedence: () => undefined,
  isQueueFull: () => false,
  keys: { refusal: () => "this daemon has no keys to change", latest: undefined },
  followers: { subscribe: () => undefined },
  progressInMemory: () => undefined,
  remote: { calls: { serve: () => {}, supports: () => false } },
  signerOf: () => undefined,
  unjoinedPeers: () => [],
  steering: { steer: () => Promise.resolve({ type: "done" }) },
  schedules: { list: () => [] },
  fleet: {
    status: () => ({ members: [], schedules: [], collectors: [] }),
    detailed: (status) => status,
    member: () => undefined,
    history: () => ({ events: [], unanswered: [], more: false }),
    availability: () => ({ fromMs: 0, rows: [], unanswered: [] }),
  },
  alerts: { silences: { list: () => [] }, test: () => [] },
  entries: { replication: { find: () => undefined, refresh() {}, listOperatorEntries: () => [] } },
  surveyKeys: () => Promise.resolve({ groups: [], unanswered: [] }),
  tokens: { list: () => [] },
  secrets: {
    survey: { list: () => [], findGaps: () => [], compare: () => undefined },
    isEncrypted: () => false,
  },
  links: () => undefined,
  replacedFiles: () => Promise.resolve({ files: [], unanswered: [], more: false }),
  connectsBack: () => true,
  audit: () => {},
  inputs: { put: () => {} },
  files: {
    peers: { self: { name: "me", address: { host: "127.0.0.1", port: 1 } } },
    clock: { wallMs: () => 1 },
    random: { bytes: (length: number) => new Uint8Array(length) },
    admit: () => ({ reason: "this bench has no files" }),
  },
};

/** The handler of the node `me`. Its batches have the ids `testId(0)`, `testId(1)` and so on. */
export class HandlerBench {
  readonly handler: RequestHandler;
  /** The store with this node's own reports. */
  readonly store = new MemoryBatchStore({ timers: new VirtualTime() });
  /** The submissions, in order. */
  readonly submitted: Submission[] = [];
  /** The batches that the node knows, newest first. */
  readonly known: Batch[] = [];
  /** The progress of each member, by batch. */
  readonly collected = new Map<BatchId, Map<string, MemberProgress>>();
  /** The batches that were cancelled, in order. */
  readonly cancelled: BatchId[] = [];
  /** If set, `submit` raises it. */
  refusal: Error | undefined;
  readonly #members: readonly Member[];

  constructor(
    options: Partial<RequestHandlerOptions> & { members?: readonly Member[] } = {},
  ) {
    const { members = ["me", "b", "c"].map((name) => memberNamed(name)), ...rest } = options;
    this.#members = members;
    const table = membersOf(members);
    this.handler = new RequestHandler({
      ...BARE_NODE,
      deployments: {
        describe: () => [],
        list: () => [],
        find: () => undefined,
        ask: () => Promise.resolve([]),
        renew: () => Promise.resolve(),
      },
      members: table,
      peers: new MembershipPeers(table),
      batches: {
        submit: (submission) => this.#submit(submission),
        cancel: (id) =>
          this.collected.has(id) && !this.cancelled.includes(id) && this.cancelled.push(id) > 0,
        hasSeen: (id) => this.known.some((batch) => batch.id === id),
        isCancelled: (id) => this.cancelled.includes(id),
        collections: () =>
          [...this.collected.keys()].map((id) => this.#collection(id))
            .filter((one) => one !== undefined),
        collection: (id) => this.#collection(id),
        batches: () => this.known,
        batch: (id) => this.known.find((batch) => batch.id === id),
        progress: (id) => this.collected.get(id),
      },
      store: this.store,
      ...rest,
    });
  }

  /** Changes the progress of a member in the newest batch. */
  move(node: string, progress: MemberProgress): void {
    const batchId = testId(this.known.length - 1);
    this.collected.get(batchId)?.set(node, progress);
    this.handler.notice({ type: "progress", batchId, node, progress });
  }

  /** Marks the first batch as settled. */
  settleBatch(): void {
    this.handler.notice({ type: "batch_settled", batchId: testId(0) });
  }

  /** Accepts a batch, and reports it in a later microtask. */
  #submit(submission: Submission): Batch {
    if (this.refusal !== undefined) throw this.refusal;
    this.submitted.push(submission);
    const batch = this.#batchOf(submission.order);
    queueMicrotask(() => {
      this.known.unshift(batch);
      const pending = this.#members.map(({ name }) => [name, { state: "pending" }] as const);
      this.collected.set(batch.id, new Map(pending));
      this.handler.notice({ type: "batch_accepted", batch, targeted: true, cancelled: false });
    });
    return batch;
  }

  #batchOf(order: Order): Batch {
    const { address } = this.#members[0] as Member;
    if (order.type === "signed") return batchOf({ ...order, address });
    const { body, target } = order;
    const origin = { name: "me", address };
    return checkBatch({ id: testId(this.known.length), origin, issuedAtMs: 5, target, body });
  }

  #collection(batchId: BatchId): RestoredCollection | undefined {
    const members = this.collected.get(batchId);
    if (members === undefined) return undefined;
    const rollout = this.submitted.find((one) => one.rollout !== undefined)?.rollout;
    const stages = rollout?.size.type === "count" && {
      rollout: { stageSize: rollout.size.count, maxFailures: rollout.maxFailures },
    };
    return { batchId, target: {}, held: false, members, ...stages };
  }
}
