import { assert, assertEquals, assertRejects, assertStringIncludes } from "@std/assert";
import { answered, CommandBench } from "../../../../tests/support/fakes/command_bench.ts";
import { settle } from "../../../../tests/support/fakes/virtual_time.ts";
import { decodeBody } from "../../../model/body.ts";
import type { Outcome } from "../../../model/check.ts";
import type { Reply } from "../../../daemon/api/protocol.ts";
import type { BatchState, MemberInfo, NodeProgress } from "../../../model/views/read_model.ts";
import { UnreachableError, UsageError } from "../../../base/errors.ts";

const ID = "01JA0000000000000000000000";
const STATE: BatchState = { origin: "a", target: {}, cancelled: false };
const SETTLED: Reply = { type: "settled" };

function reported(node: string, status: "pass" | "fail" | "warning" | "error"): Reply {
  const outcome: Outcome = { status, reason: "so" };
  return answered(node, { type: "checks", results: [{ check: "x", outcome, durationMs: 1 }] });
}

function progress(progress: NodeProgress): Reply {
  return { type: "progress", members: [progress] };
}

/** The members of the cluster, in several replies as for a large one; `gone` is no member any more. */
const MEMBERS = [["ok", "bad", "warned", "unsure"], ["refuses", "away", "late", "busy", "out"]]
  .map((names): Reply => ({ type: "members", members: names.map(member) }));

function member(name: string): MemberInfo {
  const address = { host: "10.0.0.1", port: 1 };
  const tags = { role: name === "bad" ? "db" : "web" };
  return { name, address, state: "alive", self: false, tags, runsGossipcheck: true };
}

/** What the daemon knows of the earlier batch. */
const EARLIER: readonly Reply[] = [
  { type: "accepted", batchId: ID, nodes: ["ok", "busy"] },
  { type: "state", state: STATE },
  reported("ok", "pass"),
  reported("bad", "fail"),
  reported("gone", "fail"),
  reported("warned", "warning"),
  reported("unsure", "error"),
  progress({ node: "refuses", state: "refused", reason: "it is not signed" }),
  progress({ node: "away", state: "unreached", memberState: "dead" }),
  progress({ node: "late", state: "skipped", reason: "expired" }),
  progress({ node: "out", state: "skipped", reason: "rollout_stopped" }),
  SETTLED,
];

async function send(earlier: readonly Reply[], flags: readonly string[] = []) {
  const accepted: Reply = { type: "accepted", batchId: ID, nodes: [] };
  const bench = new CommandBench({ script: [MEMBERS, earlier, [accepted]] });
  const status = await bench.run(`-failed-of=${ID}`, "-no-wait", ...flags, "run", "uptime");
  const sent = bench.requests.at(-1);
  const order = sent?.type === "check" && sent.order.type === "unsigned" ? sent.order : undefined;
  return { status, stderr: bench.stderr, order };
}

Deno.test("the members that failed in a batch are the target of the next one", async () => {
  const { status, stderr, order } = await send(EARLIER);
  const nodes = ["bad", "unsure", "warned", "refuses", "away", "late"];
  assertEquals([status, order?.target], [0, { nodes }]);
  assertEquals(
    stderr,
    "gcheck: target (6): away, bad, late, refuses, unsure, warned: 3 failed, 1 refused, " +
      `2 unreached in batch ${ID}\ngcheck: left out, not reported yet (1): busy\n` +
      `gcheck: left out, skipped in batch ${ID} (1): out; "gcheck resume ${ID}" continues a stopped roll-out\n`,
  );
  const db = await send(EARLIER, ["-target=role=db", "-nodes=*"]);
  assertEquals(db.order?.target, { where: "role=db", nodes: ["bad"] });
});

Deno.test("without a failure nothing is sent, and the status says whether all have reported", async () => {
  const [accepted, state, ok] = EARLIER as [Reply, Reply, Reply];
  const open = await send([accepted, state, ok, SETTLED]);
  assertEquals([open.status, open.order], [3, undefined]);
  const whole = await send([accepted, state, ok, reported("busy", "pass"), SETTLED]);
  assertEquals([whole.status, whole.order], [0, undefined]);
  assertEquals(
    whole.stderr,
    `gcheck: no member of the target failed in batch ${ID}: nothing was sent\n`,
  );
});

Deno.test("results that came in part only choose nobody", async () => {
  const bench = new CommandBench({ script: [MEMBERS, [...EARLIER.slice(0, 4), "wait"]] });
  const running = bench.run(`-failed-of=${ID}`, "-timeout=1s", "run", "uptime");
  const refused = assertRejects(() => running, UnreachableError, "did not answer within -timeout");
  await settle();
  await bench.time.pass(1_000);
  await refused;
  assertEquals(bench.requests.map(({ type }) => type), ["members", "results"]);
});

Deno.test("only the origin knows who failed: another daemon names it", async () => {
  const part = (state: BatchState): Reply[] => [
    { type: "accepted", batchId: ID, nodes: [] },
    { type: "state", state: { ...state, partial: true } },
    SETTLED,
  ];
  await assertRejects(() => send(part(STATE)), UsageError, "only a has them");
  const { origin: _, ...lost } = STATE;
  await assertRejects(() => send(part(lost)), UsageError, "name the members with -nodes");
});

Deno.test("a dry run is sent as one, and its output names the target", async () => {
  const accepted: Reply = { type: "accepted", batchId: ID, nodes: ["ok"] };
  const script = [[accepted, reported("ok", "pass"), SETTLED]];
  const file = '{"x": {"type": "file_exists", "path": "/", "action": "true"}}';
  const bench = new CommandBench({ script, file });
  assertEquals(await bench.run("check", "-file=f", "-dry-run", "-batch-size=1"), 0);
  const [request] = bench.requests;
  assert(request?.type === "check" && request.order.type === "unsigned");
  assertEquals([decodeBody(request.order.body).type, request.rollout], ["dry_run", undefined]);
  assertStringIncludes(bench.stdout, "dry run, nothing was changed; target (1): ok\n");
});
