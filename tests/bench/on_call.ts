/**
 * What the operator on call waits for: the history with 10 and 10,000 crashes, and the page of a dead member.
 * @module
 */
import { assertEquals } from "@std/assert";
import { DatabaseSync } from "node:sqlite";
import { encodeMessage } from "../../lib/base/msgpack_codec.ts";
import { type CrashEvent, crashKey } from "../../lib/model/views/crash.ts";
import type { HistoryRecord } from "../../lib/model/views/records/fleet_records.ts";
import { EVENT } from "../../lib/monitoring/collectors/codec.ts";
import {
  CRASHES_MAX,
  CRASHES_WITH_LINES_MAX,
} from "../../lib/monitoring/collectors/crash_store.ts";
import { hasChromium, startBrowser } from "../support/browser.ts";
import { startCluster, type TestCluster } from "../support/cluster.ts";
import { pause } from "../support/faults/soak_batches.ts";
import { httpUrlOf, ownToken } from "../support/http_client.ts";
import { press } from "../support/page_steps.ts";
import { eventually } from "../support/process.ts";
import type { Figure, Section } from "./figure.ts";
import { timeInTurn } from "./timing.ts";

const MEMBERS = 10;
const LOG = "ERROR handler failed: no such column price in table products\n".repeat(20);
/** The numbers of measured values of the members that die. */
const VALUES = [5, 200];
/** A member sends its values to the keepers of its last hour within this time. */
const COPY_MS = 75_000;

/** The section `on-call`. */
export function onCall(rounds: number): Section {
  return {
    name: "on-call",
    missing: () => Promise.resolve(hasChromium() ? undefined : "Chromium"),
    async measure(tell) {
      await using cluster = await startCluster({ size: MEMBERS, flags: ["-http=127.0.0.1:0"] });
      const few = await timeHistory(cluster, 1, rounds);
      const many = await timeHistory(cluster, CRASHES_MAX, rounds);
      for (const what of Object.keys(few)) {
        const floor = { what: `${MEMBERS} crashes`, value: few[what]! };
        const crashes = MEMBERS * CRASHES_MAX;
        tell({ what: `${what}, ${crashes} crashes`, value: many[what]!, unit: "ms", floor });
      }
      await measurePages(cluster, rounds, tell);
    },
  };
}

async function gcheck(cluster: TestCluster, ...args: string[]): Promise<string> {
  const { code, stdout, stderr } = await cluster.origin.gcheck(args);
  assertEquals(code, 0, stderr);
  return stdout;
}

/** Restarts each member with this number of stored crashes, and times the ways to read them. */
async function timeHistory(
  cluster: TestCluster,
  count: number,
  rounds: number,
): Promise<Record<string, number>> {
  for (const [index, node] of cluster.nodes.entries()) {
    await node.kill();
    storeCrashes(cluster.path(`state/${node.name}/state.db`), node.name, count);
    await cluster.restart(index, { join: [cluster.nodes.at(index - 1)!.address] });
  }
  const readJson = () => gcheck(cluster, "history", "-timeline", "-output=json");
  await eventually(async () => {
    const { events }: HistoryRecord = JSON.parse(await readJson());
    const recorders = events.filter(({ event }) => event === "crash");
    assertEquals(new Set(recorders.map(({ node }) => node)).size, MEMBERS);
  }, { timeoutMs: 30_000 });
  const headers = ownToken(cluster.origin, cluster.path("state"));
  const get = async (round: number) => {
    // Each round has its own period, because the daemon shares the answer to equal requests.
    const path = `api/v1/history?timeline=true&since=${24 + round}h`;
    const response = await fetch(httpUrlOf(cluster.origin) + path, { headers });
    assertEquals([response.status, (await response.bytes()).length > 0], [200, true]);
  };
  const [text, json, api] = await timeInTurn(
    [() => gcheck(cluster, "history"), readJson, get],
    rounds,
  );
  return { "history": text!, "history as JSON": json!, "the history of the API": api! };
}

function storeCrashes(path: string, node: string, count: number): void {
  using database = new DatabaseSync(path);
  database.exec("BEGIN; DELETE FROM record WHERE collection = 'fleet.crash_events'");
  const insert = database.prepare("INSERT INTO record VALUES ('fleet.crash_events', ?, ?)");
  for (let index = 0; index < count; index++) {
    const atMs = Date.now() - 60_000 * (index + 1);
    const event: CrashEvent = {
      ...{ type: "crash", node, schedule: "app", check: "runs", workload: `w${index % 7}.service` },
      ...{ atMs, lastAtMs: atMs, count: 1, exitCode: 1 + index % 100 },
      log: index < CRASHES_WITH_LINES_MAX ? LOG : undefined,
    };
    insert.run(crashKey(event), encodeMessage(EVENT, event));
  }
  database.exec("COMMIT");
}

/** From the navigation until the first graph is there, before and after the death of the member. */
async function measurePages(
  cluster: TestCluster,
  rounds: number,
  tell: (figure: Figure) => void,
): Promise<void> {
  const dying = cluster.nodes.slice(-VALUES.length);
  for (const [index, { name }] of dying.entries()) {
    const values = Array.from({ length: VALUES[index]! }, (_, at) => `value_${at}=$$`).join(" ");
    const file = cluster.writeChecks("values.json", {
      values: { type: "command", plugin: true, command: `echo "OK | ${values}"` },
    });
    await gcheck(cluster, "schedule", "add", name, "-every=10s", `-nodes=${name}`, `-file=${file}`);
  }
  await pause(COPY_MS);
  await using chromium = await startBrowser();
  const page = await chromium.browser.newPage({ viewport: { width: 1400, height: 900 } });
  await page.goto(httpUrlOf(cluster.origin));
  const token = Deno.readTextFileSync(cluster.path(`state/${cluster.origin.name}/token`)).trim();
  await page.getByLabel("Or paste a token").fill(token);
  await press(page, "Log in");
  await page.getByLabel("Or paste a token").waitFor({ state: "detached" });
  const jobs = dying.map(({ name }) => async () => {
    await page.goto("about:blank");
    await page.goto(`${httpUrlOf(cluster.origin)}#/members/${name}`);
    await page.locator(".plot canvas").first().waitFor();
  });
  const alive = await timeInTurn(jobs, rounds);
  for (const node of dying) await node.kill();
  for (const { name } of dying) await cluster.origin.waitFor("failed", { name, timeoutMs: 60_000 });
  for (const [index, value] of (await timeInTurn(jobs, rounds)).entries()) {
    const floor = { what: "while it lived", value: alive[index]! };
    tell({ what: `the page of a dead member, ${VALUES[index]} values`, value, unit: "ms", floor });
  }
}
