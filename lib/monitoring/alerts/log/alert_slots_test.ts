import { assertEquals } from "@std/assert";
import { assignSlots } from "./alert_slots.ts";

const makeAlert = (check: string, marks = {}, list = "incidents") => ({
  ...{ kind: "check", schedule: "audit", check, incidents: [], held: [] },
  [list]: [{ id: 1, node: "web", reason: "missing", severity: "warning", ...marks }],
});
const makeFlood = (marks?) => Array.from({ length: 100 }, (_, at) => makeAlert(`c${at}`, marks));
const assign = (alerts) =>
  Array.from(
    assignSlots(alerts, new Map(), { isSlow: true }).values(),
    (it) => it.check ?? it.kind,
  );

Deno.test("log lines keep their own alerts beside a flood, also if they are silenced", () => {
  const lines = makeAlert("lines", { hasLines: true });
  const silenced = makeAlert("silenced", { hasLines: true, isSilenced: true }, "held");
  assertEquals(assign([...makeFlood(), lines, silenced]), ["lines", "silenced", "overflow"]);
});

Deno.test("the last results of a member that is down are no flood", () => {
  assertEquals(assign(makeFlood({ isStale: true })).includes("overflow"), false);
});
