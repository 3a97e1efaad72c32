/**
 * The sections `graphs` and `graphs-disk`: the costs of 200 measured values that are kept for 30 days.
 * @module
 */
import { join } from "@std/path";
import { openGraphStore } from "../../lib/base/deno/storage/state_directory.ts";
import { RETENTION_MS } from "../../lib/monitoring/collectors/graphs/graph_clock.ts";
import { DAY_MS } from "../../lib/monitoring/collectors/graphs/time_series.ts";
import { ValueStore } from "../../lib/monitoring/collectors/graphs/value_store.ts";
import {
  compact,
  VALUES_LAYOUT,
  VALUES_SCHEMA,
  writeChange,
} from "../../lib/monitoring/collectors/graphs/value_tables.ts";
import { hasChromium, startBrowser } from "../support/browser.ts";
import { nodeName, startAll, TestCluster } from "../support/cluster.ts";
import { GRAPHED, GraphMember } from "../support/fakes/graph_member.ts";
import { pause } from "../support/faults/soak_batches.ts";
import { httpUrlOf } from "../support/http_client.ts";
import { press } from "../support/page_steps.ts";
import { removeFolder } from "../support/temporary_folder.ts";
import { type Figure, median, type Section } from "./figure.ts";
import { meanProcessorMs, memoryMb } from "./programs.ts";
import { missingExecutables, ofRelease } from "./release.ts";

const VALUES = 200;
const DAEMONS = 3;
const DRAWN_MEMBERS = 20;
const ROUNDS = 3;
/** V8 and the allocator give back the memory of the start within this time. */
const SETTLE_MS = 35_000;
/** Two writes of the values. The memory rises and falls with the garbage, so it is read once a second. */
const MEASURED_SECONDS = 110;
const MINUTE_MS = 60_000;
const HOUR_MS = 3_600_000;

/** `release`: the folder with `gossipcheckd` and `gcheck` of the earlier release. Takes under four minutes. */
export function graphsBeside(release: string | undefined): Section {
  return {
    name: "graphs",
    missing: async () =>
      !release ? "--release=FOLDER" : hasChromium() ? await missingExecutables() : "Chromium",
    async measure(tell) {
      await using current = new TestCluster();
      const month = await writeMonth({ root: current.directory, name: "month" }, Date.now());
      await compareDaemons(current, { month, release: release! }, tell);
      await startMembers(current, { size: DRAWN_MEMBERS, month });
      await measureDrawing(current, tell);
    },
  };
}

/** Runs the daemon's own code on a real file for two days of virtual time, after a month of samples. */
export const GRAPHS_DISK: Section = {
  name: "graphs-disk",
  async measure(tell) {
    const place = { root: Deno.makeTempDirSync(), name: "month" };
    try {
      const wallStartMs = Date.now();
      await writeMonth(place, wallStartMs);
      const member = new GraphMember({ ...place, wallStartMs });
      member.start();
      const readSize = (suffix: string) => Deno.statSync(member.path + suffix).size;
      let [sizeBytes, writtenBytes, writes] = [0, 0, 0];
      for (let minute = 0; minute < 2 * DAY_MS / MINUTE_MS; minute++) {
        if (minute * MINUTE_MS === DAY_MS) [writtenBytes, writes] = [readWritten(), member.writes];
        member.run(printValues());
        await member.time.pass(MINUTE_MS);
        sizeBytes = Math.max(sizeBytes, readSize("") + readSize("-wal"));
        // SQLite's log is emptied after a second of real time without a commit.
        if (readSize("-wal") >= 4 * 2 ** 20) await pause(1_500);
      }
      const what = `${VALUES} values that are measured every minute`;
      tell({ what: `largest size on disk of ${what}`, value: sizeBytes / 1e6, unit: "MB" });
      tell({
        what: `written in a day for ${what}`,
        value: (readWritten() - writtenBytes) / 1e6,
        unit: "MB",
        note: `in ${member.writes - writes} commits`,
      });
      await member.archive.close();
    } finally {
      await removeFolder(place.root);
    }
  },
};

/** The bytes that this process has sent to a disk, in whole pages. It is 0 on tmpfs. */
function readWritten(): number {
  return Number(/^write_bytes: (\d+)/m.exec(Deno.readTextFileSync("/proc/self/io"))![1]);
}

function printValues(read = () => (4e6 * Math.random()).toFixed(1)): string {
  return Array.from({ length: VALUES }, (_, at) => `value_${at}=${read()};5000000;9000000`).join(
    " ",
  );
}

/**
 * Writes the database of a member that has run for 30 days, and returns its path. Two samples an hour fill its
 * history as far as more would.
 */
async function writeMonth(place: { root: string; name: string }, endMs: number): Promise<string> {
  Deno.mkdirSync(join(place.root, place.name), { mode: 0o700 });
  const database = openGraphStore(place, { schema: VALUES_SCHEMA, maxLayout: VALUES_LAYOUT });
  let nowMs = endMs - RETENTION_MS;
  const store = new ValueStore({ nowMs: () => nowMs, wallMs: () => nowMs });
  database.transaction(() => {
    for (let compactedMs = nowMs; nowMs < endMs;) {
      const result = { ...GRAPHED, outcome: { status: "pass" }, performance: printValues() };
      store.record(GRAPHED.schedule, result, HOUR_MS);
      nowMs += endMs - nowMs > DAY_MS ? HOUR_MS / 2 : 5 * MINUTE_MS;
      if (nowMs - compactedMs < 3 * HOUR_MS) continue;
      compact(database, store.listSeries(), nowMs);
      compactedMs = nowMs;
    }
    writeChange(database, { ...store.listChanges(), droppedIds: [] });
  });
  await database.close();
  return join(place.root, place.name, "graphs.db");
}

/** Starts daemons until there are `size`, each with a copy of the database `month`. */
async function startMembers(
  cluster: TestCluster,
  { size, month, ...options }: {
    size: number;
    month?: string;
    wrap?: ReturnType<typeof ofRelease>;
  },
): Promise<void> {
  const add = (name: string) => {
    const folder = cluster.path(`state/${name}`);
    Deno.mkdirSync(folder, { recursive: true, mode: 0o700 });
    if (month !== undefined) Deno.copyFileSync(month, join(folder, "graphs.db"));
    const isLast = name === nodeName(DRAWN_MEMBERS - 1);
    return cluster.add(name, { ...options, flags: isLast ? ["-http=127.0.0.1:0"] : [] });
  };
  const names = Array.from({ length: size }, (_, at) => nodeName(at)).slice(cluster.nodes.length);
  await startAll(names, add);
  await cluster.together();
}

async function runEvery(cluster: TestCluster, interval: string): Promise<void> {
  const command = `echo "OK | ${printValues(() => "$$.5")}"`;
  const file = cluster.writeChecks("values.json", {
    [GRAPHED.check]: { type: "command", plugin: true, command },
  });
  const args = ["schedule", "add", GRAPHED.schedule, `-every=${interval}`, `-file=${file}`];
  const { code, stderr } = await cluster.origin.gcheck(args);
  if (code !== 0) throw new Error(`schedule add has exited with ${code}: ${stderr}`);
}

async function compareDaemons(
  current: TestCluster,
  { month, release }: { month: string; release: string },
  tell: (figure: Figure) => void,
): Promise<void> {
  await using released = new TestCluster();
  const clusters = [current, released];
  await Promise.all([
    startMembers(current, { size: DAEMONS, month }),
    startMembers(released, { size: DAEMONS, wrap: ofRelease(release) }),
  ]);
  await Promise.all(clusters.map((cluster) => runEvery(cluster, "10s")));
  await pause(SETTLE_MS);
  const beforeMs = clusters.map(meanProcessorMs);
  const readings: number[][] = [];
  while (readings.length < MEASURED_SECONDS) {
    readings.push(clusters.map((cluster) => memoryMb(cluster, "Pss_Anon")));
    await pause(1_000);
  }
  const figure = (what: string, unit: Figure["unit"], read: (at: number) => number) =>
    tell({
      what: `${what} with ${VALUES} values every 10 s`,
      value: read(0),
      unit,
      floor: { what: "the release", value: read(1) },
    });
  figure("own memory of a daemon", "MB", (at) => median(readings.map((each) => each[at]!)));
  figure(
    `CPU time of a daemon in ${MEASURED_SECONDS} s`,
    "ms",
    (at) => meanProcessorMs(clusters[at]!) - beforeMs[at]!,
  );
}

/** From the navigation until the twelve graphs of the first page are painted, each with ten lines. */
async function measureDrawing(cluster: TestCluster, tell: (figure: Figure) => void): Promise<void> {
  await runEvery(cluster, "1m");
  const server = cluster.nodes.find(({ name }) => name === nodeName(DRAWN_MEMBERS - 1))!;
  await using chromium = await startBrowser();
  const page = await chromium.browser.newPage({ viewport: { width: 1400, height: 900 } });
  const url = `${httpUrlOf(server)}#/check/${GRAPHED.schedule}/${GRAPHED.check}`;
  await page.goto(url);
  const token = Deno.readTextFileSync(cluster.path(`state/${server.name}/token`)).trim();
  await page.getByLabel("Or paste a token").fill(token);
  await press(page, "Log in");
  await page.getByText(`Showing the 10 of ${DRAWN_MEMBERS} members`).waitFor({ timeout: 60_000 });
  for (const since of ["24h", "30d"]) {
    const timesMs: number[] = [];
    for (let round = 0; round < ROUNDS; round++) {
      await page.goto("about:blank");
      const startMs = performance.now();
      await page.goto(`${url}?since=${since}`);
      await page.locator(".plot canvas").nth(11).waitFor();
      await page.evaluate("new Promise((painted) => requestAnimationFrame(painted))");
      timesMs.push(performance.now() - startMs);
    }
    const what = `until a check's view has drawn ${since} of ${DRAWN_MEMBERS} members`;
    tell({ what: `${what}, median of ${ROUNDS}`, value: median(timesMs), unit: "ms" });
  }
}
