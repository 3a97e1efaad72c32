/**
 * One session of an operator gives the same exit codes, outcomes and JSON fields with the last release
 * as with this version, and with the client of one and the daemon of the other.
 */
import { assertEquals } from "@std/assert";
import { eventually } from "../support/process.ts";
import { Fleet, PATIENT } from "./fleet.ts";
import { type Cast, Operator, testSessions, type Transcript } from "./sessions.ts";
import { parseOutput, statementsOf } from "./statements.ts";

testSessions("commands", session, { id: "commands" });

async function session(cast: Cast): Promise<Transcript> {
  const { client, daemon } = cast;
  await using fleet = await Fleet.create(client, { signed: true });
  await fleet.add("a", daemon, { role: "web", zone: "1" });
  await fleet.add("b", daemon, { role: "db" });
  await fleet.converged();
  const operator = await Operator.of(fleet, cast);
  await withoutDaemon(fleet, operator);
  await batches(fleet, operator);
  await cancellation(fleet, operator);
  await keysAndMembers(fleet, operator);
  const audit = Deno.readTextFileSync(fleet.statePath("a", "audit.log"));
  const varying = /\.(when|batch|command|reason)$/;
  const records = (parseOutput(audit, "jsonl") as { event: string }[])
    .flatMap((record) => statementsOf({ [record.event]: record }, varying));
  return operator.transcript.set("audit log", records.filter((text) => !text.includes("checks[]")));
}

function mixedFile(fleet: Fleet): string {
  const variables = 'echo "$GOSSIPCHECK_NODE $GOSSIPCHECK_CHECK ${#GOSSIPCHECK_BATCH}"; ' +
    'test -n "$GOSSIPCHECK_MESSAGE" && exit 3';
  const never = { type: "file_exists", path: fleet.path("never") };
  return fleet.file("mixed", {
    passes: { type: "file_contains", path: "/etc/passwd", check: "root" },
    no_process: { type: "process_running", path: "/no/such/program" },
    variables: { ...never, action: variables },
    signaled: { ...never, action: "kill -s KILL $$" },
    timed_out: { ...never, action: "sleep 60", action_timeout: "100ms" },
  });
}

async function withoutDaemon(fleet: Fleet, operator: Operator): Promise<void> {
  const local = { node: "none" };
  const good = mixedFile(fleet);
  const bad = fleet.file("bad", { bad: { type: "file_exists", pth: "/" } });
  await operator.run("validate", ["validate", good], local);
  await operator.run("validate a bad file", ["validate", bad], local);
  await operator.run("validate as lines", ["validate", bad], { ...local, format: "jsonl" });
  await operator.run("local-check", ["local-check", good], local);
  await operator.run("keygen", ["keygen"], local);
  const out = `-out=${fleet.path("bob.key")}`;
  await operator.run("keygen -sign", ["keygen", "-sign", "-name=bob", out], local);
}

async function batches(fleet: Fleet, operator: Operator): Promise<void> {
  const check = ["check", ...fleet.signing, PATIENT];
  const mixed = mixedFile(fleet);
  const there = fleet.file("there", { there: { type: "file_exists", path: "/" } });
  const absent = fleet.file("absent", { absent: { type: "file_exists", path: "/no/such/file" } });
  const id = await operator.run("check", [...check, mixed]);
  await operator.run("check as lines", [...check, mixed], { format: "jsonl" });
  await operator.run("results ID", ["results", id]);
  await operator.run("results ID, not at the origin", ["results", id], { node: "b" });
  await operator.run("check -target", [...check, there, "-target=role=web,zone!=2", "-nodes=*"]);
  await operator.run("check -expires never", [...check, there, "-expires=never", "-nodes=b"]);
  await operator.run("check -limit", [...check, there, "-limit=50%"], { random: true });
  const stages = ["-batch-size=1", "-max-failures=0"];
  await operator.run("check -batch-size", [...check, absent, ...stages], { random: true });
  await operator.run("check, not signed", ["check", there]);
  await operator.run("check of an unknown node", [...check, there, "-nodes=nobody"]);
  await operator.run("check -dry-run", [...check, mixed, "-dry-run"]);
  await operator.run("check -failed-of", [...check, there, `-failed-of=${id}`, "-strict"]);
  await operator.run("run", ["run", ...fleet.signing, PATIENT, "echo", "hello"]);
  await operator.run("results", ["results"]);
}

async function cancellation(fleet: Fleet, operator: Operator): Promise<void> {
  const held = fleet.repair("held", { held: true });
  const id = await operator.run("check -no-wait", ["check", ...fleet.signing, held, "-no-wait"]);
  await fleet.ran("held", ["a", "b"]);
  // Until a node has said that it runs the batch, it counts as still to run it.
  await eventually(async () => {
    assertEquals((await fleet.json("a", ["results", id])).summary.owed ?? 0, 0);
  });
  await operator.run("results of a running batch", ["results", id]);
  await operator.run("cancel", ["cancel", id]);
  await fleet.results("a", id, { a: "fail aborted", b: "fail aborted" });
  await operator.run("results of a cancelled batch", ["results", id]);
}

async function keysAndMembers(fleet: Fleet, operator: Operator): Promise<void> {
  const keys = [...fleet.signing, PATIENT];
  const key = `-key-file=${fleet.path("cluster.key")}`;
  await operator.run("keys use", ["keys", "use", key, ...keys]);
  await operator.run("keys list", ["keys", "list", ...keys], { random: true });
  const token = `-token-file=${fleet.statePath("a", "token")}`;
  await operator.run("list-members", ["list-members", token]);
  await operator.run("facts", ["facts"], { format: "jsonl" });
  await operator.run("a wrong token", ["list-members", token], { node: "b" });
  await fleet.node("b").leave();
  await eventually(async () =>
    assertEquals((await fleet.node("a").members()).get("b")?.state, "left")
  );
  const there = fleet.file("there", { there: { type: "file_exists", path: "/" } });
  await operator.run("check of a node that left", ["check", there, "-nodes=b", ...keys]);
}
