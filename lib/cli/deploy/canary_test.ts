import { assertEquals } from "@std/assert";
import { orderMembers } from "./canary.ts";

Deno.test("the canary is the healthy member on which a change does most", () => {
  const order = ["interrupted", "restarts", "writes", "failing", "drifted", "idle"];
  const steps = [
    { node: "restarts", kind: "change", restarts: ["shop"] },
    { node: "writes", kind: "change", restarts: [] },
    { node: "failing", kind: "change", restarts: ["shop"] },
    { node: "drifted", kind: "drift", restarts: ["shop"] },
  ];
  const plan = { name: "app", versions: { stage: { nodes: ["interrupted"] } } };
  const failures = new Map([["failing", new Set(["disk"])]]);
  const preview = { plan, steps, targeted: order.toSorted() };
  assertEquals(orderMembers(preview, failures, new Map([["restarts", 1]])), order);
});
