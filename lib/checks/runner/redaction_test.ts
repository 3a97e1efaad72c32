import { assertEquals, assertStringIncludes } from "@std/assert";
import { nodeNamed, runnerBench } from "../../../tests/support/fakes/runner_bench.ts";
import { fillChecks } from "../variables/node.ts";
import { Revealed } from "../secrets/secrets.ts";
import { packTemplate } from "../templates/packed.ts";
import { RunRedactor } from "./redaction.ts";

Deno.test("a command of a schedule shows no line of a confidential file that is not in its run", () => {
  const fields = { path: "/f", content: "licence AB-1234\n", secret: true };
  const check = { name: "a", type: "command", fields: { command: "a" }, isOutputUnasked: true };
  const redactor = new RunRedactor(() => [check, { name: "b", type: "file_equals", fields }]);
  const revealed = new Revealed({ check, real: check, redacted: [] });
  redactor.add(revealed);
  const text = "error: licence AB-1234";
  assertEquals(revealed.output(text), "error: (hidden)");
  const { output } = redactor.result(
    { pipeline: {}, run: {}, check, revealed },
    {
      check: "a",
      outcome: { status: "fail", reason: "status is 1" },
      output: { text, droppedBytes: 0, status: 1 },
    },
  );
  assertEquals(output.text, "error: (hidden)");
});

Deno.test("a log check waits for the lines of a confidential template", async () => {
  const files = new Map([["s", "a-password"]]);
  const bench = runnerBench({
    self: nodeNamed("n0"),
    async readSecrets(names) {
      if (names.length > 0) await new Promise((resolve) => setTimeout(resolve, 50));
      return { directories: [], files };
    },
  });
  bench.host.files.set("/log", "ERROR licence AB-1234\n");
  const content = packTemplate({
    file: "t",
    text: 'licence {{print "AB-" 1234}}\npw {{secrets.s}}\n',
    variables: [],
  });
  const [{ outcome }] = await bench.run(fillChecks([
    { name: "log", type: "log", fields: { path: "/log", regex: "ERROR" } },
    { name: "conf", type: "file_equals", fields: { path: "/f", content, secret: true } },
  ], {}));
  assertStringIncludes(outcome.reason, '"ERROR (hidden)"');
});

Deno.test("the audit log gets no line of a confidential file in an outcome", () => {
  const fields = { path: "/f", content: "licence AB-1234\n", secret: true };
  const redactor = new RunRedactor(() => [{ name: "b", type: "file_equals", fields }]);
  const outcomes = [];
  const audit = redactor.audit({ after: ({ outcome }) => outcomes.push(outcome) });
  audit.after({
    event: "recheck_ended",
    check: "a",
    command: "a",
    outcome: "fail: licence AB-1234",
  });
  assertEquals(outcomes, ["fail: (hidden)"]);
});

Deno.test("each password in the values of a confidential JSON file is hidden by itself", () => {
  const fields = { path: "/f", values: { port: 80, "db.password": "correct-horse" }, secret: true };
  const redactor = new RunRedactor(() => [{ name: "a", type: "json", fields }]);
  assertEquals(redactor.text("port 80: correct-horse is wrong"), "port 80: (hidden) is wrong");
});
