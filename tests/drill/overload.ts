/**
 * `deno task drill --overload`: all five daemons run under a CPU quota, with more work than it allows.
 * They must stay correct, answer, page a real failure in time, and recover when the quota ends.
 */
import { assert } from "@std/assert";
import { rmSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import type { Notification } from "../../lib/monitoring/alerts/alert.ts";
import { print } from "../../scripts/print.ts";
import { SeededRandom } from "../sim/simulator/time.ts";
import { bearer } from "../support/http_client.ts";
import { eventually } from "../support/process.ts";
import { enterLab } from "./enter.ts";
import { actionLog, loggedAction } from "./features/action_log.ts";
import { audit } from "./features/audit.ts";
import { PORT } from "./features/http.ts";
import { addSchedule, signed, trust } from "./features/trust.ts";
import type { Notice } from "./judge/evidence.ts";
import { noticesOf } from "./judge/reading.ts";
import { MEMBERS } from "./lab.ts";
import type { Member } from "./member.ts";
import { addReceiver, record, serveHttp } from "./receivers/receiver.ts";

const RECEIVERS = ["pager", "chat", "tickets", "archive"];
const HOOK_PORT = 8080;
const SERVICE_PORT = 8081;
const PAGE_MS = 90_000;
const RECOVERY_MS = 30_000;
const DRIFT_MS = 30_000;
const STATUS_PAUSE_MS = 15_000;

const { lab, seed, minutes } = await enterLab();
const random = new SeededRandom(seed);
const critical: Notice[] = [];

function prepare(): void {
  for (const name of RECEIVERS) {
    addReceiver(lab, { name }, () => ({ webhook: `http://${lab.outside.address}:${HOOK_PORT}/` }));
  }
  serveHttp(lab, HOOK_PORT, (_, body) => {
    const notification: Notification = JSON.parse(body);
    const notices = noticesOf(notification, Date.now());
    record(lab, notices);
    critical.push(...notices.filter((_, at) => notification.alerts[at]!.severity === "critical"));
    return new Response("ok");
  });
  serveHttp(lab, SERVICE_PORT, () => new Response("ok"));
  lab.settings.push(({ host }) => ({ http: `${host.address}:${PORT}` }));
  lab.provisions.push((member) => {
    for (const name of ["config", "shop"]) {
      Deno.writeTextFileSync(member.file(name), "on");
    }
  });
}

async function addSchedules(): Promise<void> {
  const file = (name: string) => ({ type: "file_exists", path: lab.path("host", name) });
  const url = `http://${lab.outside.address}:${SERVICE_PORT}/`;
  const healthy = [
    file("config"),
    { type: "file_contains", path: lab.path("host", "config"), check: "on" },
    { type: "http", url },
    { type: "http", url: `${url}health` },
    { type: "command", command: "true" },
    { type: "command", command: "test -d /" },
    { type: "disk", path: lab.path("state"), free: ">1%" },
  ].map((check, at) => [`check_${at}`, { ...check, action: loggedAction(lab, "repair", "false") }]);
  await addSchedule(lab, "healthy", "-every 30s", Object.fromEntries(healthy));
  await addSchedule(lab, "shop", "-every 10s", { up: file("shop") });
  const action = loggedAction(lab, "repair", "heal", `touch '${lab.write("worker", "")}'`);
  await addSchedule(lab, "heal", "-every 3s -max-repairing 1 -max-repairs 1000", {
    worker: { type: "file_exists", path: lab.path("worker"), action },
  });
}

/** All members share this file, so all of them ask for the lease. */
function drift(): void {
  rmSync(lab.path("worker"), { force: true });
}

/** Asks the members in turn. Returns the time of each answer, or `Infinity` if there was none. */
async function timeStatus(untilMs: number): Promise<number[]> {
  const times: number[] = [];
  while (Date.now() < untilMs) {
    const [member, startMs] = [lab.members[times.length % MEMBERS]!, Date.now()];
    await using client = member.startClient(["status"], "1m");
    const { code } = await client.status;
    times.push(code === 1 || code === 0 || code === 3 ? Date.now() - startMs : Infinity);
    lab.note(`status on ${member.name}: exit code ${code} after ${seconds(Date.now() - startMs)}`);
    await sleep(Math.max(0, Math.min(STATUS_PAUSE_MS, untilMs - Date.now())));
  }
  return times;
}

/** The time until a scrape shows that all queues of a member are empty. */
async function timeRecovery(member: Member): Promise<number> {
  const startMs = Date.now();
  const headers = bearer(Deno.readTextFileSync(lab.path("token")));
  try {
    await eventually(async () => {
      const url = `http://${member.host.address}:${PORT}/metrics`;
      const text = await (await fetch(url, { headers, signal: AbortSignal.timeout(RECOVERY_MS) }))
        .text();
      lab.write(`logs/${member.name}.metrics`, text);
      if (!/^gcheck_queue_length/m.test(text)) throw new Error("it exports no queue lengths");
      const full = text.match(/^gcheck_(queue_length|notifications_queued)\S* [^0].*/gm);
      if (full) throw new Error(full.join(", "));
    }, { timeoutMs: 2 * RECOVERY_MS, intervalMs: 1000 });
    return Date.now() - startMs;
  } catch (error) {
    lab.note(`${member.name}: ${error}`);
    return Infinity;
  }
}

function seconds(ms: number): string {
  return ms === Infinity ? "never" : `${(ms / 1000).toFixed(1)} s`;
}

/** Returns each figure, and whether it meets its goal. */
async function run(): Promise<[string, boolean][]> {
  const features = [trust, actionLog, audit].map((create) => create(lab));
  for (const feature of features) await feature.prepare?.();
  prepare();
  await Promise.all(Array.from({ length: MEMBERS }, () => lab.addMember()));
  await lab.formed();
  const token = ["token", "create", "scraper", "-role", "metrics", "-out", lab.path("token")];
  await lab.members[0]!.gcheck(signed(lab, ...token));
  const isWarned = (name: string) =>
    lab.evidence.notices.some(({ receiver, about }) => receiver === name && /^audit/.test(about));
  // The warnings either begin under the quota, or are all open when it begins.
  let lift = Number(seed) % 2 === 1 ? lab.throttle(lab.members) : undefined;
  await addSchedules();
  for (const feature of features) await feature.start?.();
  if (lift === undefined) {
    await eventually(() => assert(RECEIVERS.every(isWarned), "the warnings were not sent"), {
      timeoutMs: 180_000,
    });
    lift = lab.throttle(lab.members);
  }

  const drifting = setInterval(drift, DRIFT_MS);
  const durationMs = Math.max(PAGE_MS, minutes * 60_000);
  const asking = timeStatus(Date.now() + durationMs);
  // The failure comes as late as possible, when a backlog would be longest.
  await sleep(durationMs - PAGE_MS);
  const [broken, brokenMs] = [random.pick(lab.members), Date.now()];
  lab.note(`shop/up breaks on ${broken.name}`);
  Deno.removeSync(broken.file("shop"));
  const statusMs = Math.max(...await asking);
  clearInterval(drifting);
  const warned = RECEIVERS.filter(isWarned);
  lift();
  const recoveryMs = Math.max(...await Promise.all(lab.members.map(timeRecovery)));

  const isPage = ({ about, state, nodes, atMs }: Notice) =>
    about === "shop/up" && state !== "resolved" && atMs > brokenMs && nodes.join() === broken.name;
  const pagedMs = Math.max(
    ...RECEIVERS.map((name) =>
      critical.find((it) => it.receiver === name && isPage(it))?.atMs ?? Infinity
    ),
  ) - brokenMs;
  const untrue = critical.filter((it) =>
    !isPage(it) && !(it.kind === "check" && it.about === "heal/worker")
  );
  const subjects = new Set(untrue.map(({ kind, about, nodes }) => `${kind} ${about} ${nodes}`));
  for (const subject of subjects) lab.note(`false alert: ${subject}`);
  const { heal = [], false: needless = [] } = Object.groupBy(lab.evidence.actions, (it) => it.name);
  return [
    [`necessary repairs: ${heal.length}`, heal.length > 0],
    [`false repairs: ${needless.length}`, needless.length === 0],
    [`false critical alerts: ${subjects.size}`, subjects.size === 0],
    [`receivers warned of the audit: ${warned.length}`, warned.length === RECEIVERS.length],
    [`slowest answer of status: ${seconds(statusMs)}`, statusMs < Infinity],
    [`all receivers paged: ${seconds(pagedMs)}`, pagedMs <= PAGE_MS],
    [`all queues empty: ${seconds(recoveryMs)}`, recoveryMs <= RECOVERY_MS],
  ];
}

const crashed = lab.crashed.then((): [string, boolean][] => [["a daemon has exited", false]]);
const figures = await Promise.race([run(), crashed]);
for (const [text, isMet] of figures) print(`seed ${seed}: ${isMet ? "" : "VIOLATED: "}${text}`);
Deno.exit(figures.every(([, isMet]) => isMet) ? 0 : 1);
