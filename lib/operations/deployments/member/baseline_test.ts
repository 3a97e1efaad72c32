import { assertEquals } from "@std/assert";
import { encodeMessage, tryDecode } from "../../../base/msgpack_codec.ts";
import { BASELINES, makeBaseline, withPasses } from "./baseline.ts";

const STATUSES = { well: "pass", down: "fail", drifted: "fail", stuck: "fail", full: "warning" };
const CHECKS = [{ name: "drifted", action: "fix" }, { name: "stuck", action: "fix" }];
const BASELINE = makeBaseline(
  { name: "app", definition: { checks: CHECKS } },
  {
    isWhole: true,
    results: Object.entries(STATUSES).map(([check, status]) => ({ check, outcome: { status } })),
  },
  { last: { results: [{ check: "stuck" }] }, failedAtMs: new Map() },
);

Deno.test("a stored baseline tells lasting failures from drift and from warnings", () => {
  const [{ failing, lasting, warned }] = tryDecode(BASELINES, encodeMessage(BASELINES, [BASELINE]));
  assertEquals(
    [failing, lasting, warned],
    [["down", "drifted", "stuck"], ["down", "stuck"], ["full"]],
  );
});

Deno.test("a pass ends an old failure, and makes a check flaky unless it had only drifted", () => {
  const { failing, lasting, flaky, warned } = withPasses(
    BASELINE,
    new Set(["down", "drifted", "full"]),
  );
  assertEquals([failing, lasting, flaky, warned], [["stuck"], ["stuck"], ["down"], []]);
});
