/**
 * One daemon among thousands of stand-in members, with a cluster key and its journal. It is the origin
 * of a batch, a collector, the sender of alerts and the server of the page. Each step checks its counts.
 * @module
 */
import { assert, assertEquals } from "@std/assert";
import { formatAddress } from "../../lib/base/address.ts";
import { rendezvous, weightOf } from "../../lib/base/rendezvous.ts";
import { TestCluster } from "../support/cluster.ts";
import { FaultClient } from "../support/faults/fault_client.ts";
import { pause } from "../support/faults/soak_batches.ts";
import { processorMsOf } from "../support/faults/soak_gauge.ts";
import { freePort } from "../support/free_port.ts";
import type { GossipcheckNode } from "../support/gossipcheck_node.ts";
import { httpUrlOf, type Json, ownToken } from "../support/http_client.ts";
import { EventLog } from "../support/process_events.ts";
import type { Figure, Section } from "./figure.ts";
import { Crowd } from "./scale/crowd.ts";
import { CLUSTER_ID, standInAddress, standInName } from "./scale/plan.ts";

const CHECKS = 20;
const REST_MS = 20_000;

/** The section `scale`, with an even number of stand-ins. */
export function scale(size: number): Section {
  return { name: "scale", measure: (tell) => measure(size, tell) };
}

async function measure(size: number, tell: (figure: Figure) => void): Promise<void> {
  const half = size / 2;
  const [port, key] = [freePort(), crypto.getRandomValues(new Uint8Array(32)).toBase64()];
  await using crowd = new Crowd({ size, port, key });
  await crowd.done("start");
  const alerts = new EventLog<Json>();
  await using webhook = Deno.serve({ hostname: "127.0.0.1", port: 0, onListen() {} }, async (r) => {
    for (const alert of (await r.json()).alerts) alerts.push(alert);
    return new Response();
  });
  const alerted = (kind: string) =>
    alerts.wait((alert) => alert.kind === kind && alert.count === half, {
      what: `alert ${kind} of ${half} members`,
    });
  await using cluster = new TestCluster();
  const receivers = [{ name: "ops", webhook: `http://127.0.0.1:${webhook.addr.port}/` }];
  const config = cluster.path("config.json");
  Deno.writeTextFileSync(config, JSON.stringify({ encrypt: key, notify: receivers }), {
    mode: 0o600,
  });
  const daemon = await cluster.add(firstCollectorName(size), {
    join: [formatAddress(standInAddress(0, port))],
    flags: [`-config=${config}`, `-cluster-id=${CLUSTER_ID}`, "-http=127.0.0.1:0"],
  });
  // A daemon that is profiled writes its profile only if it ends in order.
  await using _running = { [Symbol.asyncDispose]: () => daemon.leave() };
  const step = stepper(daemon, tell);
  const gcheck = async (...args: string[]): Promise<Json> => {
    const { stdout, stderr } = await daemon.gcheck([...args, "-output=json"]);
    assert(stdout !== "", stderr);
    return JSON.parse(stdout);
  };
  const get = async (path: string) => {
    const headers = ownToken(daemon, cluster.path("state"));
    const response = await fetch(httpUrlOf(daemon) + path, { headers });
    assertEquals(response.status, 200);
    return response;
  };
  const standings = ({ nodes }: Json) => countBy(nodes, ({ standing }) => standing);
  const passing = { type: "file_exists", path: "/" };

  await step(`start, and learn ${size} members`, async () => {
    await crowd.done("daemon");
    const { fields } = await daemon.events.wait(({ event }) => event === "join_succeeded", {
      what: "join",
    });
    assertEquals(fields["members"], size);
    // The members are saved, and a second push/pull follows the first.
    await pause(3_000);
  });
  await step("list-members", async () => {
    const { members } = await gcheck("list-members");
    assertEquals(countBy(members, ({ state }) => state), { alive: size + 1 });
  });
  await step("a batch, until all results are stored and shown", async () => {
    const { code, states } = await cluster.check(cluster.writeChecks("a.json", { root: passing }));
    assertEquals([code, states["done"]?.length], [0, size + 1]);
    await crowd.done("batch");
  });
  await step("schedule add, with a receipt of each member", async () => {
    const checks = Array.from({ length: CHECKS }, (_, index) => [`check_${index}`, passing]);
    const file = cluster.writeChecks("base.json", Object.fromEntries(checks));
    const { members } = await gcheck("schedule", "add", "base", "-every=1m", `-file=${file}`);
    assertEquals(countBy(members, ({ state }) => state), { held: size + 1 });
  });
  const schedule = (await new FaultClient(daemon.clientAddress).schedules())[0]!;
  await step("collect the first summary of each member", () => {
    return crowd.order({ type: "run", schedule, failing: 0 });
  });
  await step(`at rest for ${REST_MS / 1_000} s, as collector and sender`, () => pause(REST_MS));
  await step("a check fails on half of the members, until the alert counts all", async () => {
    await crowd.order({ type: "run", schedule, failing: half });
    await alerted("check");
  });
  await step("history, from all members", async () => {
    const { events, unanswered } = await gcheck("history", "base/check_0");
    const failures = events.filter(({ status }: Json) => status === "fail");
    assertEquals([failures.length, unanswered], [half, []]);
  });
  await step("the page: availability, from all members", async () => {
    assertEquals((await (await get("api/v1/availability")).json()).unanswered, []);
  });
  await step("the other half is killed, until the alert counts all", async () => {
    await crowd.killHalf();
    await alerted("member_failed");
  });
  const expected = { ok: 1, failing: half, failed: half };
  await step("status", async () => assertEquals(standings(await gcheck("status")), expected));
  await step("the page: its files and the status", async () => {
    await (await get("")).bytes();
    const status = await (await get("api/v1/status?passing=false")).json();
    assertEquals(standings(status), expected);
  });
  await step("metrics", async () => void await (await get("metrics")).bytes());
  await step("history, with the failures", async () => {
    const { events, unanswered } = await gcheck("history");
    const failures = events.filter(({ change }: Json) => change === "failed");
    assertEquals([failures.length, unanswered.length], [half, half]);
  });
  await step("each living member drains itself", () => crowd.order({ type: "drain" }));
  assertEquals((await gcheck("status")).nodes.filter(({ drain }: Json) => drain).length, half);
  tell({ what: "resident memory at the end", value: memoryMb(daemon, "VmRSS"), unit: "MB" });
  tell({ what: "resident memory at its peak", value: memoryMb(daemon, "VmHWM"), unit: "MB" });
}

/** Returns a function that runs a step, and tells the daemon's processor time since the step before. */
function stepper(daemon: GossipcheckNode, tell: (figure: Figure) => void) {
  let beforeMs = 0;
  return async (what: string, work: () => Promise<unknown>): Promise<void> => {
    const startMs = performance.now();
    await work();
    const [usedMs, seconds] = [processorMsOf(daemon.pid), (performance.now() - startMs) / 1_000];
    const note = `in ${seconds.toFixed(1)} s, then ${memoryMb(daemon, "VmRSS").toFixed(0)} MB`;
    tell({ what, value: usedMs - beforeMs, unit: "ms", note });
    beforeMs = usedMs;
  };
}

/** A name that ranks before all stand-ins as a collector. */
function firstCollectorName(size: number): string {
  const [first] = rendezvous("collectors", Array.from({ length: size }, (_, n) => standInName(n)));
  let number = 0;
  while (weightOf("collectors", `hub-${number}`) <= weightOf("collectors", first!)) number++;
  return `hub-${number}`;
}

function memoryMb({ pid }: GossipcheckNode, field: string): number {
  const status = Deno.readTextFileSync(`/proc/${pid}/status`);
  return Number(new RegExp(`^${field}:\\s+(\\d+)`, "m").exec(status)![1]) * 1_024 / 1e6;
}

function countBy(items: readonly Json[], key: (item: Json) => string): Record<string, number> {
  return Object.fromEntries([...Map.groupBy(items, key)].map(([name, all]) => [name, all.length]));
}
