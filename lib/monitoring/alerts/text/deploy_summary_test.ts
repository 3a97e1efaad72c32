/** The summary of a deployment, through each place that shortens it. */
import { assert, assertEquals, assertMatch, assertStringIncludes } from "@std/assert";
import { utf8Length } from "../../../base/utf8.ts";
import {
  abridgeDeployment,
  headlineFailure,
  summarizeDeployment,
} from "../../../model/views/deployment_story.ts";
import { RECORD_REASON_BYTES } from "../log/log_codec.ts";
import { describeMessage } from "./news.ts";
import { composeNotification, escapeForChat, listForms, makeSubjectLine } from "./notification.ts";
import { withErrorLine } from "./wording.ts";

function aborted(id, checks = ["migrate"]) {
  return {
    id,
    source: "site.yaml",
    outcome: "aborted",
    ending: "changes_stay",
    cause: "é".repeat(400),
    schedules: [{ schedule: "db", state: "deployed" }, { schedule: "app", state: "rolled_back" }],
    not_rolled_back: checks.map((check) => ({ schedule: "app", check, count: 1, nodes: ["n1"] })),
  };
}

function notify(records, { textBytes, errorLine } = {}) {
  const incidents = records.map((record) =>
    withErrorLine({
      node: record.node ?? "n1",
      reason: summarizeDeployment(record),
      brief: abridgeDeployment(record),
      headline: headlineFailure(record),
      isRoutine: record.outcome === "deployed",
      errorLine,
    })
  );
  const groups = [{ state: "shown", incidents, record: { node: "n1" } }];
  const compared = { subject: { kind: "deploy" }, groups };
  const news = describeMessage({
    compared,
    state: "firing",
    record: { severity: "warning" },
    reported: groups,
  });
  const receiver = { name: "ops", kind: "webhook", textBytes };
  return composeNotification([news], 1, { cluster: { name: "prod" }, receiver, wallMs: 0 });
}

Deno.test("each form of a summary has the ids, and what was not rolled back", () => {
  const ids = ["aaaaaaa", "bbbbbbb"];
  for (const options of [{}, { textBytes: 500 }, { errorLine: "bad port" }]) {
    const full = notify(ids.map((id) => aborted(id)), options);
    for (const { text, alerts: [{ reasons }] } of listForms(full, options.textBytes)) {
      assert(utf8Length(escapeForChat(text)) <= (options.textBytes ?? 4_000));
      for (const [index, id] of ids.entries()) {
        const kept = `${id}: rolled back, changes stay; not rolled back: app/migrate, db`;
        assertStringIncludes(text, kept);
        assertStringIncludes(reasons[index].reason, kept);
      }
    }
  }
});

Deno.test("each form of a failure begins with that fact, also beside a success", () => {
  const failure = { ...aborted("aaaaaaa"), source: `${"/long".repeat(30)}/shop.yaml` };
  const success = { id: "bbbbbbb", source: "shop.yaml", outcome: "deployed", schedules: [] };
  const full = notify([success, failure]);
  for (const text of [makeSubjectLine(full), ...listForms(full).map((form) => form.text)]) {
    assertMatch(text, /^\[DEPLOY] Deploy of shop.yaml failed/);
  }
  assertMatch(notify([success]).text, /^\[DEPLOY] the cluster has finished deploying/);
});

Deno.test("a summary that fits is sent whole", () => {
  const record = { ...aborted("aaaaaaa"), cause: "n1 fails" };
  assertEquals(notify([record]).alerts[0].reasons[0].reason, summarizeDeployment(record));
});

Deno.test("a brief summary fits the log, and counts the names that it omits", () => {
  const many = Array.from({ length: 50 }, (_, index) => `step_${index}`);
  for (const checks of [many, ["é".repeat(100)]]) {
    const brief = abridgeDeployment(aborted("aaaaaaa", checks));
    assert(utf8Length(brief) <= RECORD_REASON_BYTES);
    assertMatch(brief, /aaaaaaa.*not rolled back: app\/.* and \d+ more$/);
  }
});

Deno.test("the headline of several deployments names each file that has failed", () => {
  const success = { id: "ccccccc", source: "shop.yaml", outcome: "deployed", schedules: [] };
  const full = notify([aborted("aaaaaaa"), success, { ...aborted("bbbbbbb"), source: "db.yaml" }]);
  assertStringIncludes(
    makeSubjectLine(full),
    "[DEPLOY] Deploy of site.yaml failed; Deploy of db.yaml failed (2 of 3 deployments failed), ",
  );
});

Deno.test("a message about several deployments names each canary once", () => {
  const success = (id, node) => ({
    id,
    node,
    source: "a.yaml",
    outcome: "deployed",
    schedules: [],
  });
  const { text } = notify([success("aaaaaaa", "n0"), success("bbbbbbb", "n1")]);
  assertMatch(text, /canary n0, n1: a.yaml is deployed \(a+\); a.yaml is deployed \(b+\)/);
});
