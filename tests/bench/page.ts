/**
 * The page in Chromium with a fleet of 5,000 members and 20 checks. The fleet is made up; its status
 * is encoded and compressed for each request by the daemon's code, and changes every two seconds.
 * @module
 */
import { buildPage } from "../../lib/base/deno/startup/page_files.ts";
import type { CallerClient } from "../../lib/daemon/http/api/client.ts";
import { statusBody } from "../../lib/daemon/http/api/reads.ts";
import { PAGE_TYPES, type PageFiles } from "../../lib/base/platform/page.ts";
import { availabilityRecord } from "../../lib/model/views/availability.ts";
import type { FleetStatus, MemberStatus } from "../../lib/model/views/fleet_model.ts";
import type { ScheduleInfo } from "../../lib/model/views/schedule_model.ts";
import { type Browser, hasChromium, startBrowser } from "../support/browser.ts";
import { MEMBER_SAMPLE, RUN_SAMPLE } from "../support/samples/fleet_samples.ts";
import { median, type Section } from "./figure.ts";

const MEMBERS = 5_000;
const CHECKS = 20;
/** One in this many members has a failing check. */
const FAILING_EVERY = 20;
const CHANGE_MS = 2_000;
const SCROLL_MS = 10_000;
const ROUNDS = 5;

/** What each view has when it is usable. */
const VIEWS = {
  overview: ["", ".cause, .audit"],
  map: ["members", ".dots a"],
  grid: ["grid", ".cell"],
};

/** Scrolls the grid by two rows in each frame for `SCROLL_MS`; resolves with their number. */
const SCROLL = `new Promise((resolve) => {
  const [grid, startMs] = [document.querySelector(".grid"), performance.now()];
  const frame = (frames) => {
    grid.scrollTop += 68;
    if (performance.now() - startMs > ${SCROLL_MS}) resolve(frames);
    else requestAnimationFrame(() => frame(frames + 1));
  };
  frame(0);
})`;

/** The section `page`. */
export const PAGE: Section = {
  name: "page",
  missing: () => Promise.resolve(hasChromium() ? undefined : "Chromium"),
  measure: async (tell) => {
    const files = await buildPage();
    const bytes = files.values().reduce((sum, { length }) => sum + length, 0);
    tell({ what: "all files of the page, compressed", value: bytes, unit: "B" });
    await using server = serveFleet(files);
    await using chromium = await startBrowser();
    const page = await chromium.browser.newPage({ viewport: { width: 1400, height: 900 } });
    const fleet = `${MEMBERS} members with ${CHECKS} checks`;
    for (const [name, [route, selector]] of Object.entries(VIEWS)) {
      const timesMs: number[] = [];
      for (let round = 0; round < ROUNDS; round++) {
        await page.goto("about:blank");
        const startMs = performance.now();
        await page.goto(`http://127.0.0.1:${server.addr.port}/#/${route}`);
        await page.waitForFunction(`document.querySelector("${selector}") !== null`);
        await page.evaluate("new Promise((painted) => requestAnimationFrame(painted))");
        timesMs.push(performance.now() - startMs);
      }
      const what = `until the ${name} shows ${fleet}, median of ${ROUNDS}`;
      tell({ what, value: median(timesMs), unit: "ms" });
    }
    const beforeMs = await processorMs(chromium.browser);
    const frames: number = await page.evaluate(SCROLL);
    const usedMs = await processorMs(chromium.browser) - beforeMs;
    tell({ what: "frames while that grid scrolls", value: 1_000 * frames / SCROLL_MS, unit: "/s" });
    tell({
      what: "processor time of all of Chromium for a frame",
      value: usedMs / frames,
      unit: "ms",
    });
  },
};

async function processorMs(browser: Browser): Promise<number> {
  const session = await browser.newBrowserCDPSession();
  const { processInfo } = await session.send("SystemInfo.getProcessInfo");
  return 1_000 * processInfo.reduce((sum, { cpuTime }) => sum + cpuTime, 0);
}

/** Serves the page, and as much of the API as its views of the fleet need. */
export function serveFleet(files: PageFiles): Deno.HttpServer<Deno.NetAddr> {
  const status = largeFleet();
  const client = { pause: () => Promise.resolve() } as CallerClient;
  const gzipped = (bytes: BodyInit, type: string) =>
    new Response(bytes, { headers: { "content-type": type, "content-encoding": "gzip" } });
  return Deno.serve({ hostname: "127.0.0.1", port: 0, onListen() {} }, async ({ url }) => {
    const name = new URL(url).pathname.split("/").at(-1) || "index.html";
    if (name === "events") return events();
    if (name === "session") {
      return Response.json({ node: "web-1", now: new Date(), may: {}, why_not: {} });
    }
    if (name === "batches") return Response.json({ batches: [] });
    if (name === "availability") {
      const bar = Array.from({ length: 24 }, () => [95, 0, 5, 0]);
      const rows = [{ schedule: RUN_SAMPLE.schedule, bar }];
      return Response.json(availabilityRecord("day", { fromMs: 0, rows, unanswered: [] }));
    }
    if (name === "status") {
      const body = await statusBody(client, status, { passing: false });
      return gzipped(await body.gzipped(), "application/json");
    }
    const file = files.get(name);
    if (file === undefined) return new Response(null, { status: 404 });
    return gzipped(file, PAGE_TYPES[name as keyof typeof PAGE_TYPES]);
  });
}

function events(): Response {
  const event = new TextEncoder().encode('event: changed\ndata: {"topics":["status"]}\n\n');
  let timer: ReturnType<typeof setInterval>;
  const stream = new ReadableStream({
    start(controller) {
      controller.enqueue(event);
      timer = setInterval(() => controller.enqueue(event), CHANGE_MS);
    },
    cancel: () => clearInterval(timer),
  });
  return new Response(stream, { headers: { "content-type": "text/event-stream" } });
}

function largeFleet(): FleetStatus {
  const schedule: ScheduleInfo = {
    name: RUN_SAMPLE.schedule,
    version: RUN_SAMPLE.version,
    timing: { type: "every", everyMs: 60_000 },
    target: {},
    brakes: { maxRepairs: 3, repairWindowMs: 3_600_000, arbiters: [] },
    alertAfter: 1,
    writer: "web-1",
    paused: false,
    checks: Array.from({ length: CHECKS }, (_, index) => (
      { name: `service_${index}`, type: "service", severity: "critical", hasAction: false }
    )),
  };
  const members = Array.from({ length: MEMBERS }, (_, index): MemberStatus => {
    const checks = index % FAILING_EVERY > 0 ? [] : RUN_SAMPLE.checks.map((state) => (
      { ...state, result: { ...state.result, check: `service_${index % (CHECKS - 1)}` } }
    ));
    const counts = { ...RUN_SAMPLE.counts, pass: CHECKS - checks.length, fail: checks.length };
    const role = ["web", "db", "cache"][index % 3]!;
    return {
      ...MEMBER_SAMPLE,
      name: `${role}-${index}`,
      tags: { role, zone: `z${index % 7}` },
      standing: checks.length > 0 ? "failing" : "ok",
      runs: [{ ...RUN_SAMPLE, counts, checks }],
      repairs: [],
    };
  });
  return { members, schedules: [schedule], collectors: [] };
}
