/**
 * Schedules, fleet files, status, history, silences of all kinds, drains, tokens, notifications, the
 * HTTP API and the metrics state the same as with the last release.
 */
import { assert, assertEquals } from "@std/assert";
import type { Json } from "../support/http_client.ts";
import { eventually } from "../support/process.ts";
import { Fleet, PATIENT } from "./fleet.ts";
import { type Cast, Operator, testSessions, type Transcript } from "./sessions.ts";
import { statementsOf, VARYING } from "./statements.ts";
import { callHttp, findingsOf, Inbox, Switches } from "./watching.ts";

const BOTH = ["a", "b"];
/** Routes that change nothing. */
const READS = [
  ...[
    "status",
    "status?passing=true&nodes=b",
    "members",
    "members/b",
    "schedules",
    "schedules/base",
  ],
  ...["schedules/none", "batches", "history?check=base", "session", "no/such/route"],
].map((path) => `/api/v1/${path}`).concat("/healthz", "/healthz/base", "/readyz", "/sd");
/** Metrics whose values do not vary from run to run. */
const STEADY = /^gcheck_(check|schedule|repairs|members|silences)(?!\w*_seconds)/;
/** Addresses, the words of errors, and secrets vary as well. */
const OF_HTTP = new RegExp(
  `${VARYING.source}|\\.(error|targets\\[\\]|\\w+_version|description|summary|generatorURL)$`,
);

testSessions("schedules, alerts, tokens and routes", session, {
  id: "watch_commands",
  // A pause leaves the health endpoints at their last answer, so there is nothing to warn of.
  dropped: { "POST /api/v1/schedules/base/pause": /^\.body\.warnings(: list|.* with 503 )/ },
});

async function session(cast: Cast): Promise<Transcript> {
  await using inbox = new Inbox();
  await using fleet = await Fleet.create(cast.client);
  await fleet.add("a", cast.daemon, {}, inbox.flags({ ops: "webhook", pager: "alertmanager" }));
  await fleet.add("b", cast.daemon, { role: "db" }, ["-http=127.0.0.1:0"]);
  await fleet.converged();
  const operator = await Operator.of(fleet, cast);
  await watch(fleet, operator);
  await notifications(inbox, operator);
  await routes(fleet, operator);
  await changes(fleet, operator);
  if (operator.knows("apply")) {
    await fleetFile(fleet, operator);
    await holds(fleet, operator);
    await roles(fleet, operator);
    await changedFleetFile(fleet, operator);
  }
  return operator.transcript;
}

/** Adds a schedule, which runs once: one check fails on `b`, and one is repaired there. */
async function watch(fleet: Fleet, operator: Operator): Promise<void> {
  const switches = new Switches(fleet);
  for (const check of ["fails", "mended"]) switches.break(check, "b");
  const file = fleet.file("base", {
    fails: switches.check("fails"),
    mended: { ...switches.check("mended"), action: `rm ${switches.path("mended", "b")}` },
  });
  await operator.run("status without a schedule", ["status"], { random: true });
  const add = [
    "schedule",
    "add",
    "base",
    file,
    "-every=168h",
    "-alert-after=1",
    "-max-repairing=1",
  ];
  await operator.run("schedule add", [...add, "-arbiters=a"]);
  await operator.run("schedule add, unchanged", [...add, "-arbiters=a"]);
  await operator.run("schedule add -dry-run", [...add, "-max-repairs=5", "-dry-run"]);
  await eventually(async () => {
    const status = await fleet.json("a", ["status"]);
    assertEquals(findingsOf(status), ["b base/fails fail", "b base/mended repaired"]);
    assertEquals(status.nodes.map(({ standing }: Json) => standing), ["ok", "failing"]);
  });
  await operator.run("schedule list", ["schedule", "list"]);
  await operator.run("schedule show", ["schedule", "show", "base"]);
  await operator.run("status", ["status"]);
  await operator.run("status as lines", ["status"], { format: "jsonl" });
  await operator.run("status -nodes", ["status", "-nodes=a", "-v"], { node: "b" });
  await operator.run("history", ["history", "base", "-since=1h"]);
}

async function notifications(inbox: Inbox, operator: Operator): Promise<void> {
  await inbox.told("ops", { "check fails": ["firing"], "repair mended": ["firing"] });
  const posted = await eventually(() => {
    const alert = inbox.bodies("pager").flat().find(({ labels }) => labels.check === "fails");
    assert(alert !== undefined, "Alertmanager has not been told");
    return alert;
  });
  operator.transcript.set("notifications", statementsOf(inbox.bodies("ops")));
  operator.transcript.set("alert for Alertmanager", statementsOf(posted, OF_HTTP));
  await operator.run("notify test", ["notify", "test"]);
}

async function routes(fleet: Fleet, { transcript }: Operator): Promise<void> {
  const record = async (route: string, { node = "a", subject = route, body = {} } = {}) => {
    const answer = await callHttp(fleet, node, route, { body });
    transcript.set(subject, statementsOf(answer, OF_HTTP));
    return answer.body;
  };
  const { batch } = await fleet.check("a", [
    fleet.file("there", { a: { type: "file_exists", path: "/" } }),
  ]);
  for (const path of READS) await record(`GET ${path}`);
  await record("GET /healthz/base", { node: "b", subject: "GET /healthz/base, failing" });
  await record(`GET /api/v1/batches/${batch}`, { subject: "GET a batch" });
  for (const node of BOTH) {
    transcript.set(
      `metrics of ${node}`,
      seriesOf((await callHttp(fleet, node, "GET /metrics")).body),
    );
  }
  const { body: { paths } } = await callHttp(fleet, "a", "GET /api/v1/openapi.json");
  transcript.set("OpenAPI document", statementsOf(paths, /\.(summary|description)$/));
  const { id } = await record("POST /api/v1/silences", { body: { check: "fails", for: "1h" } });
  await record("GET /api/v1/silences");
  await record(`DELETE /api/v1/silences/${id}`, { subject: "DELETE a silence" });
  for (const step of ["pause", "resume"]) await record(`POST /api/v1/schedules/base/${step}`);
}

/** The type of each metric, and each series: with its value, if that is steady. */
function seriesOf(text: string): string[] {
  return text.split("\n").filter((line) => !line.startsWith("# HELP"))
    .map((line) => line.startsWith("#") || STEADY.test(line) ? line : line.replace(/ \S+$/, ""))
    .map((line) => line.replaceAll(/\b(version|commit|runtime)="[^"]*"/g, "$1"));
}

async function changes(fleet: Fleet, operator: Operator): Promise<void> {
  const scope = ["-nodes=b", "-schedule=base", "-check=fails"];
  const id = await operator.run("silence add", [
    "silence",
    "add",
    ...scope,
    "-for=1h",
    "-comment=x",
  ]);
  await operator.run("silence list", ["silence", "list"], { node: "b" });
  await operator.run("silence remove", ["silence", "remove", id]);
  const file = fleet.path("ops.token");
  await operator.run("token create", ["token", "create", "ops", "-role=view", `-out=${file}`]);
  const named = `-token-file=${file}`;
  await operator.run("token list", ["token", "list"], { node: "b" });
  await operator.run("a named token", ["schedule", "list", named], { node: "b" });
  await operator.run("a role that is too low", ["schedule", "pause", "base", named]);
  await operator.run("token revoke", ["token", "revoke", "ops"]);
  await operator.run("a revoked token", ["schedule", "list", named], { node: "b" });
  await operator.run("tags set", ["tags", "set", "zone=1"]);
  for (const step of ["pause", "run", "resume", "remove"]) {
    await operator.run(`schedule ${step}`, ["schedule", step, "base"]);
  }
}

/** Leaves the schedule `web`, whose check `serves` passes and whose check `known` fails on `b`. */
async function fleetFile(fleet: Fleet, operator: Operator): Promise<void> {
  const switches = new Switches(fleet);
  switches.break("known", "b");
  switches.file("web", ["serves", "known"]);
  const path = writeFleetFile(fleet, "168h");
  await operator.run("apply", ["apply", path, "-comment=first"]);
  await operator.run("apply, unchanged", ["apply", path, "-dry-run", "-strict"]);
  await eventually(async () => {
    const status = await fleet.json("a", ["status"]);
    assertEquals(findingsOf(status), ["b web/known fail"]);
    assertEquals(status.nodes.map(({ standing }: Json) => standing), ["ok", "failing"]);
  });
}

async function changedFleetFile(fleet: Fleet, operator: Operator): Promise<void> {
  const path = writeFleetFile(fleet, "100h");
  await operator.run("apply, with drift", ["apply", path, "-dry-run", "-strict"]);
  await operator.run("apply a change", ["apply", path, "-prune"]);
  await operator.run("schedule rollback", ["schedule", "rollback", "web"]);
}

function writeFleetFile(fleet: Fleet, every: string): string {
  const path = fleet.path("fleet.json");
  const web = { file: "web.json", every, "alert-after": 1 };
  Deno.writeTextFileSync(path, JSON.stringify({ schedules: { web } }));
  return path;
}

async function holds(fleet: Fleet, operator: Operator): Promise<void> {
  const record = async (subject: string, route: string, body = {}) => {
    const answer = await callHttp(fleet, "b", route, { body });
    operator.transcript.set(subject, statementsOf(answer, OF_HTTP));
  };
  await operator.run("ack", ["ack", "web/known", "-comment=seen"]);
  await operator.run("ack of no problem", ["ack", "web/serves"]);
  await operator.run("status with an acknowledgement", ["status", "-nodes=b"]);
  // It would end by itself, at any time after the finding is accepted.
  const { silences } = await fleet.json("a", ["silence", "list"]);
  await fleet.change("a", `silence remove ${silences.find(({ kind }: Json) => kind === "ack").id}`);
  await operator.run("accept", ["accept", "web/known", "-for=180d", "-comment=known"]);
  await eventually(async () => assertEquals((await fleet.gcheck("a", ["status"])).code, 0));
  await operator.run("status with an accepted finding", ["status", "-nodes=b"]);
  const later = ["silence", "add", "-target=role=db", "-for=1h"];
  await operator.run("silence add -from -hold", [...later, "-from=1h", "-hold=repairs"]);
  await operator.run("silence add -cron", [...later, "-cron=0 3 29 2 *", "-time-zone=Asia/Tokyo"]);
  await operator.run("maintenance start", ["maintenance", "start", "-nodes=b"]);
  await record("GET /readyz in maintenance", "GET /readyz");
  await operator.run("maintenance end", ["maintenance", "end", "-nodes=b"]);
  const guarded = ["run", "-nodes=b", "-drain=0s", "-healthy=web", PATIENT];
  await operator.run("run -healthy", [...guarded, "true"]);
  await operator.run("run -healthy that fails", [...guarded, "false"]);
  await record("GET /readyz in a drain", "GET /readyz");
  await record("POST /api/v1/maintenance/end", "POST /api/v1/maintenance/end", { nodes: "b" });
}

async function roles(fleet: Fleet, operator: Operator): Promise<void> {
  for (const role of ["metrics", "operator"]) {
    const file = fleet.path(`${role}.token`);
    const create = ["token", "create", role, `-role=${role}`, "-expires=1h", `-out=${file}`];
    await operator.run(`token create -role ${role}`, create);
    await operator.run(`a run by ${role}`, ["schedule", "run", "web", `-token-file=${file}`]);
  }
}
