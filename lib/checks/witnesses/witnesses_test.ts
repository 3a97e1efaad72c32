/** A witness spares a probe, and never changes an outcome. */
import { assertEquals, assertMatch } from "@std/assert";
import { runnerBench } from "../../../tests/support/fakes/runner_bench.ts";
import { settle } from "../../../tests/support/fakes/virtual_time.ts";
import type { Check } from "../../model/check.ts";
import { Owed } from "../runner/actions/owed.ts";
import type { RunnerOptions } from "../runner/task.ts";

const FILE: Check = {
  name: "file",
  type: "file_equals",
  fields: { path: "/a", content: "good", owner: "root", group: "root" },
  actionTimeoutMs: 1_000,
};

function start(options: Partial<RunnerOptions> = {}) {
  const bench = runnerBench(options);
  bench.host.files.set("/a", "good");
  const decide = async (...checks: Check[]) =>
    (await bench.run(checks, { usesWitnesses: true })).at(-1)!.outcome;
  return { ...bench, decide };
}

Deno.test("a file that changes just after its probe has read it fails in the next run", async () => {
  const { host, decide } = start();
  const openFile = host.openFile.bind(host);
  host.openFile = (path) => openFile(path).finally(() => host.files.set(path, "evil"));
  assertEquals((await decide(FILE)).status, "pass");
  assertEquals((await decide(FILE)).status, "fail");
});

for (const database of ["passwd", "group"] as const) {
  Deno.test(`a renamed account in ${database} ends a witness`, async () => {
    const { host, decide } = start();
    assertEquals((await decide(FILE)).status, "pass");
    host[database] = host[database].replace("root", "toor");
    assertMatch((await decide(FILE)).reason!, /is "toor"/);
  });
}

Deno.test("a file that was read only in part leaves no witness", async () => {
  const { host, decide } = start();
  const check = { ...FILE, type: "file_contains", fields: { path: "/a", check: "good" } };
  host.readBytes = 4_096;
  host.files.set("/a", "good".repeat(10_000));
  assertEquals((await decide(check)).status, "pass");
  host.files.set("/a", "evil".repeat(10_000));
  assertEquals((await decide(check)).status, "fail");
});

Deno.test("a file that can no longer be opened is an error", async () => {
  const { host, decide } = start();
  await decide(FILE);
  host.files.set("/a", { kind: "denied" });
  assertEquals((await decide(FILE)).status, "error");
});

Deno.test("a witness is verified after the actions that its check waits for", async () => {
  const { host, decide, end } = start();
  await decide(FILE);
  const first = { ...FILE, name: "first", fields: { path: "/b", content: "b" }, action: "edit" };
  const deciding = decide(first, { ...FILE, after: ["first"] });
  await settle();
  host.files.set("/a", "evil");
  await end(0);
  assertEquals((await deciding).status, "fail");
});

Deno.test("a witness does not lift the limits of a token or of the policy", async () => {
  const policy = { refusal() {}, commandRefusal() {}, checkTypeAllowed: () => true };
  const { decide } = start({ policy });
  assertEquals((await decide(FILE)).status, "pass");
  assertMatch((await decide({ ...FILE, confinedTo: ["/srv"] })).reason!, /outside the paths/);
  policy.checkTypeAllowed = () => false;
  assertMatch((await decide(FILE)).reason!, /policy/);
});

Deno.test("an owed action fails a check that has a witness, and can be planned", async () => {
  const check = {
    ...FILE,
    fields: { ...FILE.fields, mode: "0644", repair: true },
    action: "reload",
  };
  const stored = new Map<string, Uint8Array>();
  const owedActions = { list: () => [...stored], put: (key, value) => void stored.set(key, value) };
  await new Owed(owedActions).starting(check);
  const { run } = start({ owedActions });
  const plan = () => run([check], { mode: "dry_run", usesWitnesses: true });
  const probed = await plan();
  assertMatch(probed[0].outcome.reason!, /the action after that has not succeeded/);
  assertEquals(await plan(), probed);
});

Deno.test("types with equal fields share no witness", async () => {
  const { host, decide } = start();
  host.files.set("/a", "a: 1");
  const check = { ...FILE, fields: { path: "/a", values: { a: 1 } } };
  assertEquals((await decide({ ...check, type: "yaml" })).status, "pass");
  assertEquals((await decide({ ...check, type: "json" })).status, "error");
});
