import { assert, assertEquals, assertLess, assertMatch } from "@std/assert";
import { settle, VirtualTime } from "../../../../tests/support/fakes/virtual_time.ts";
import { largeFleet } from "../../../../tests/support/samples/large_fleet.ts";
import { OWNER } from "../../../operations/security/tokens/caller.ts";
import { statusPages } from "../../api/paged_replies.ts";
import { statusRecord } from "../../../model/views/records/fleet_records.ts";
import { Unsent } from "../unsent.ts";
import { EVENT_STREAMS_MAX } from "../limits.ts";
import { Api } from "./api.ts";

/** The API of a daemon whose fleet is `state.fleet`. */
function bench(size: number) {
  const time = new VirtualTime();
  const state = { fleet: largeFleet(size), reads: 0, watchers: 0 };
  const statusReplies = () => {
    state.reads++;
    const schedules = state.fleet.schedules.map((schedule) => ({ type: "schedule", schedule }));
    return [...schedules, ...statusPages(state.fleet)];
  };
  const context = {
    clock: time,
    timers: time,
    requests: {
      handle: (request) =>
        request.type === "status" ? statusReplies() : [{ type: "batches", batches: [] }],
    },
    watch: () => {
      state.watchers++;
      return () => state.watchers--;
    },
  };
  const api = new Api(context, { authenticate: () => ({ caller: OWNER, isValid: () => true }) });
  api.app.onError((error, c) => c.text(error.message, 503));
  const request = (path: string, init = {}) =>
    api.app.request(path, init, { unsent: new Unsent() });
  const follow = async () => {
    const reader = (await request("/events")).body!.getReader();
    const next = async () => new TextDecoder().decode((await reader.read()).value);
    assertMatch(await next(), /"topics":\["status","members","schedules","silences","batches"\]/);
    return { next, close: () => reader.cancel() };
  };
  return { time, state, request, follow };
}

Deno.test("open pages share one status a second, and none is read without them", async () => {
  const { time, state, request, follow } = bench(3);
  await request("/events", { method: "HEAD" });
  const pages = await Promise.all(Array.from({ length: 20 }, follow));
  for (let second = 0; second < 5; second++) {
    await time.pass(1_000);
    await Promise.all(pages.map(async () => await (await request("/status")).json()));
  }
  assertEquals([state.reads, state.watchers], [6, 1]);
  for (const page of pages) await page.close();
  await time.pass(2_000);
  assertEquals([state.reads, state.watchers, time.pending], [6, 0, 0]);
});

Deno.test("an event names a new outcome and not a new time, and the next answer has it", async () => {
  const { time, state, request, follow } = bench(3);
  const page = await follow();
  const change = async (fields: object) => {
    await (await request("/status")).json();
    const [first, ...others] = state.fleet.members;
    state.fleet = { ...state.fleet, members: [{ ...first!, ...fields }, ...others] };
    await time.pass(1_000);
  };
  await time.pass(1_500);
  await page.next();
  await change({ heardAtMs: 1 });
  assertMatch(await page.next(), /^event: heartbeat\ndata: \{"now":"[^"]+"\}\n\n$/);
  await change({ standing: "overdue" });
  assertEquals(await page.next(), 'event: changed\ndata: {"topics":["status"]}\n\n');
  assertEquals((await (await request("/status")).json()).nodes[0].standing, "overdue");
  await page.close();
});

Deno.test("a reader that stalls gets one event for all that it has missed", async () => {
  const { time, state, follow } = bench(1);
  const stalled = await follow();
  for (let second = 0; second < 30; second++) {
    state.fleet = { ...state.fleet, collectors: [`${second}`] };
    await time.pass(1_000);
  }
  assertEquals((await stalled.next()).match(/^event: \w+/gm), [
    "event: changed",
    "event: heartbeat",
  ]);
  const next = stalled.next();
  assertEquals(await Promise.race([next, time.pass(500)]), undefined);
  await stalled.close();
});

Deno.test("streams beyond the maximum are refused until one closes", async () => {
  const { request, follow } = bench(1);
  const pages = await Promise.all(Array.from({ length: EVENT_STREAMS_MAX }, follow));
  assertEquals((await request("/events")).status, 503);
  await pages[0]!.close();
  pages[0] = await follow();
  for (const page of pages) await page.close();
});

Deno.test("a status of 5,000 members with 20 checks is made in turns, and compressed", async () => {
  const { time, state, request } = bench(5_000);
  const answer = request("/status", { headers: { "accept-encoding": "gzip" } });
  await settle();
  assertEquals(time.nextInMs, 0, "it gives the daemon a turn");
  await time.pass(0);
  const response = await answer;
  const gzipped = await response.bytes();
  assertLess(gzipped.length, 200_000);
  const plain = new Response(gzipped).body!.pipeThrough(new DecompressionStream("gzip"));
  const status = await new Response(plain).json();
  assertEquals(
    [status.nodes.length, status.summary.passed, status.summary.failed],
    [5_000, 99_950, 50],
  );
  const some = { ...state.fleet, members: state.fleet.members.slice(-101) };
  assertEquals(status.nodes.slice(-101), JSON.parse(JSON.stringify(statusRecord(some).nodes)));
  assert(status.nodes.every(({ results }) => results.length === 20));
});

Deno.test("a parameter without a value restricts nothing, and the answer says so", async () => {
  const { request } = bench(1);
  const ignored = async (path) => (await request(path)).headers.get("x-gossipcheck-ignored");
  assertEquals(await ignored("/batches?nodes=&since"), "nodes, since");
  assertEquals(await ignored("/batches"), null);
});
