/** One written story of each model. The models' own folders have the others, and the seeds. */
import { assertEquals } from "@std/assert";
import * as alerts from "./monitoring/alert_model/main.ts";
import * as changes from "./checks/change_model/main.ts";
import * as deploys from "./operations/deploy_model/main.ts";

Deno.test("alerts: a failure pages once, and so does its recovery", async () => {
  const { messages } = await alerts.assertPromises({
    seed: 1,
    crowd: 1,
    waitMs: 4_000,
    repeatMs: 600_000,
    leftAfterMs: 40_000,
    members: ["n0", "n1"],
    senders: ["n0"],
    schedules: { base: { checks: ["disk"], everyMs: 20_000, alertAfter: 2 } },
    steps: [{ type: "outcomes", afterMs: 0, node: "n1", check: "base/disk", runs: "fffp" }],
    restMs: 160_000,
  });
  const pages = messages.filter(({ receiver }) => receiver === "pager");
  assertEquals(pages.map(({ state }) => state), ["firing", "resolved"]);
});

Deno.test("changes: a configuration that breaks its service is rolled back", async () => {
  await changes.assertHolds({ seed: 1, size: 1, rounds: [{ part: "conf", effect: "sick" }] });
});

Deno.test("deploys: a release that does not answer is rolled back", async () => {
  await deploys.assertHolds({ seed: 1, size: 2, rounds: [{ edits: [], flaw: "no answer" }] });
});
