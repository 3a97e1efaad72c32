import { assertEquals } from "@std/assert";
import { ReportBuilder } from "../batch_report.ts";
import { TEXT_FORMAT } from "../formats/text.ts";
import { screenLabel, summaryText } from "./summary.ts";

const FAIL = { outcome: { status: "fail", reason: "no" } };
const PASS = { outcome: { status: "pass" } };
const PLANNED = { ...FAIL, action: { end: { type: "would_run", command: "x" }, output: "" } };
const REFUSED = { ...FAIL, action: { end: { type: "refused", reason: "no" } } };
const SKIPPED = { outcome: { status: "skipped", reason: "skip", planned: true } };
const wrote = (text) => ({ ...PASS, output: { text } });

/** The last line of a report and its exit code. A member has a list of results, or a state. */
function lastLine(members, { command, dryRun } = {}) {
  const builder = new ReportBuilder();
  Object.assign(builder, { batchId: "1", state: { target: {}, command } });
  members.forEach((each, index) =>
    builder.update({
      node: `n${index}`,
      ...Array.isArray(each) ? { state: "done", about: "checks", results: each } : each,
    })
  );
  const report = builder.report({ dryRun });
  return `${report.exitCode} ${screenLabel(report).text} ${summaryText(report, "member")}`;
}

Deno.test("a dry run is a plan, unless something else is wrong", () => {
  const line = (...members) => lastLine(members, { dryRun: true });
  assertEquals(line([PLANNED], [PLANNED]), "1 PLAN 2 members would change");
  assertEquals(line([PASS], [PASS]), "0 PASS nothing would change on 2 members");
  assertEquals(
    line([PLANNED], [REFUSED]),
    "1 FAIL 1 of 2 members would change: 1 planned, 1 failed",
  );
  const missing = "1 of 2 members answered, 1 member would change";
  assertEquals(line([PLANNED], { state: "pending" }), `3 INCOMPLETE ${missing}, 1 not answered`);
  const down = { state: "unreached", memberState: "dead" };
  assertEquals(line([PLANNED], down), `3 FAIL ${missing}, 1 down`);
});

Deno.test("a copy says whether it has changed a file, and another command is not read so", () => {
  const [changed, same] = [[{ ...PASS, copy: "changed" }], [wrote("unchanged")]];
  const copy = { command: "copy a /a" };
  assertEquals(lastLine([changed, changed], copy), "0 PASS 2 members changed");
  assertEquals(lastLine([same], copy), "0 PASS nothing changed on 1 member");
  assertEquals(lastLine([[{ ...PASS, copy: "planned" }]], copy), "0 PLAN 1 member would change");
  assertEquals(
    lastLine([[wrote("changed: content")]], { command: "cat a" }),
    "0 PASS 1 member answered: 1 passed",
  );
  const planned = { command: "uptime", dryRun: true };
  assertEquals(lastLine([[SKIPPED]], planned), "0 PLAN 1 member would run the command");
});

Deno.test("a terminal does not say that a planned dependency has failed", () => {
  const skipped = (name) => ({
    check: `after ${name}`,
    outcome: { status: "skipped", reason: `it depends on "${name}", which failed` },
  });
  const results = [{ check: "a", ...PLANNED }, { check: "b", ...FAIL }, skipped("a"), skipped("b")];
  const builder = new ReportBuilder();
  builder.update({ node: "n0", state: "done", about: "checks", results });
  const causes = (options) =>
    TEXT_FORMAT.write(builder.report({ dryRun: true }), options).match(/"\w", which( \w+)+/g);
  const planned = ['"a", which would be repaired first', '"b", which failed'];
  assertEquals(causes({ terminal: true, columns: 80 }), planned);
  assertEquals(causes({ terminal: true, verbose: true }), planned);
  assertEquals(causes({}), ['"a", which failed', '"b", which failed']);
});
