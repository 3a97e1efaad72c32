/**
 * What twenty open pages and a scrape a second cost the daemon that serves them, and how long the
 * status of a large fleet takes to encode.
 * @module
 */
import { assertEquals } from "@std/assert";
import { cpuUsage } from "node:process";
import { statusBody } from "../../lib/daemon/http/api/reads.ts";
import { startCluster } from "../support/cluster.ts";
import { pause } from "../support/faults/soak_batches.ts";
import { processorMsOf } from "../support/faults/soak_gauge.ts";
import { ApiClient, httpUrlOf, ownToken } from "../support/http_client.ts";
import { largeFleet } from "../support/samples/large_fleet.ts";
import { median, type Section } from "./figure.ts";
import { twentyChecks } from "./schedules.ts";

const PAGES = 20;
const WARM_UP_SECONDS = 10;
const SECONDS = 30;

/** The section `http`. */
export const HTTP: Section = {
  name: "http",
  measure: async (tell) => {
    await using cluster = await startCluster({ size: 5, flags: ["-http=127.0.0.1:0"] });
    const { origin } = cluster;
    const headers = ownToken(origin, cluster.path("state"));
    const get = async (path: string) => {
      const response = await fetch(httpUrlOf(origin) + path, { headers });
      assertEquals([response.status, (await response.bytes()).length > 0], [200, true]);
    };
    const schedule = async (name: string, checks: Record<string, unknown>, flags: string[]) => {
      const file = `-file=${cluster.writeChecks(`${name}.json`, checks)}`;
      const { code, stdout, stderr } = await origin.gcheck([
        "schedule",
        "add",
        name,
        file,
        ...flags,
      ]);
      assertEquals(code, 0, stdout + stderr);
    };
    const percentOver = async (seconds: number, eachSecond = async () => {}) => {
      const [beforeMs, startMs] = [processorMsOf(origin.pid), performance.now()];
      for (let second = 0; second < seconds; second++) {
        await Promise.all([eachSecond(), pause(1_000)]);
      }
      return 100 * (processorMsOf(origin.pid) - beforeMs) / (performance.now() - startMs);
    };
    await schedule("base", twentyChecks(cluster), ["-every=1m"]);
    await percentOver(WARM_UP_SECONDS);
    const floor = { what: "without clients", value: await percentOver(SECONDS) };

    await using pages = new AsyncDisposableStack();
    for (let page = 0; page < PAGES; page++) {
      pages.use(await new ApiClient(origin, headers).follow()).follow(({ topics = [] }) => {
        if (topics.includes("status") && !pages.disposed) void get("api/v1/status?passing=false");
      });
    }
    const measure = async (when: string) => {
      await percentOver(WARM_UP_SECONDS, () => get("metrics"));
      const value = await percentOver(SECONDS, () => get("metrics"));
      tell({ what: `${PAGES} pages and a scrape a second, ${when}`, value, unit: "%", floor });
    };
    await measure("nothing changes");
    const failing = { clock: { type: "command", command: "date +%N; exit 1" } };
    await schedule("burning", failing, ["-every=1s", `-nodes=${cluster.node(1).name}`]);
    await measure("a new failure every second");

    for (const passing of [false, true]) {
      const what = `status of 5,000 members with 20 checks, passing=${passing}`;
      const { processorMs, bytes } = await encodeLargeFleet(passing);
      tell({ what: `${what}: processor time`, value: processorMs, unit: "ms" });
      tell({ what: `${what}: before compression`, value: bytes / 1e6, unit: "MB" });
    }
  },
};

/** The median of five rounds in this process, with compression. */
async function encodeLargeFleet(passing: boolean): Promise<{ processorMs: number; bytes: number }> {
  const fleet = largeFleet(5_000);
  const timesMs: number[] = [];
  let bytes = 0;
  for (let round = 0; round < 5; round++) {
    const before = cpuUsage();
    const body = await statusBody({ pause: () => pause(0) }, fleet, { passing });
    await body.gzipped();
    const { user, system } = cpuUsage(before);
    timesMs.push((user + system) / 1_000);
    bytes = body.bytes.length;
  }
  return { processorMs: median(timesMs), bytes };
}
