import { assertEquals } from "@std/assert";
import { peerOf } from "../../../tests/support/fakes/gossip_recorder.ts";
import { OriginRates } from "./origin_rates.ts";
import { DEFAULT_GOSSIP_SETTINGS } from "./settings.ts";

/** Members a and b; an origin sends 10 a second, and 40 at once, of which 100 are remembered. */
function make() {
  const clock = { now: 0, nowMs: () => clock.now, wallMs: () => clock.now };
  const rates = new OriginRates({
    settings: {
      ...DEFAULT_GOSSIP_SETTINGS,
      originBatchesPerSecond: 10,
      originBurst: 40,
      maxBatches: 100,
    },
    peers: {
      self: peerOf("self"),
      peers: () => [].values(),
      peer: (name) => ["a", "b"].includes(name) ? peerOf(name) : undefined,
    },
    clock,
  });
  const accepted = (origin: string, tries: number) =>
    Array.from({ length: tries }, () => rates.refusal(origin)).filter((one) => one === undefined)
      .length;
  return { rates, clock, accepted };
}

Deno.test("a receiver allows at once what is remembered, and twice the origin's rate after that", () => {
  const { accepted, clock, rates } = make();
  assertEquals(accepted("a", 200), 100);
  assertEquals(rates.refusal("a"), '"a" sends more than 20 batches a second');
  clock.now += 49;
  assertEquals(accepted("a", 9), 0);
  clock.now += 1;
  assertEquals(accepted("a", 9), 1);
  clock.now += 1_000;
  assertEquals(accepted("a", 99), 20);
  clock.now += 3_600_000;
  assertEquals(accepted("a", 200), 100);
});

Deno.test("origins that are no members share one bucket", () => {
  const { accepted, rates } = make();
  assertEquals(accepted("x", 60), 60);
  assertEquals(accepted("y", 60), 40);
  assertEquals(accepted("b", 60), 60);
  assertEquals(
    rates.refusal("z"),
    "origins that are no members send more than 20 batches a second",
  );
  assertEquals(rates.size, 2);
});

Deno.test("buckets that are full again are removed, once in the time that one takes to fill", () => {
  const { accepted, clock, rates } = make();
  accepted("a", 100);
  accepted("b", 1);
  assertEquals(rates.size, 2);
  clock.now += 4_999;
  accepted("b", 1);
  assertEquals(rates.size, 2, "no sweep yet");
  clock.now += 1;
  rates.refusal("c");
  assertEquals(rates.size, 2, "a is full again, b and c are not");
  clock.now += 4_999;
  rates.refusal("c");
  assertEquals(rates.size, 2);
  clock.now += 1;
  rates.refusal("c");
  assertEquals(rates.size, 1);
});

Deno.test("what this node issues without asking counts as well, at its own rate", () => {
  const { clock, rates } = make();
  for (let count = 0; count < 40; count++) rates.issued();
  assertEquals(rates.busy, true);
  clock.now += 1_000;
  rates.issued();
  let more = 0;
  for (; !rates.busy; more++) rates.issued();
  assertEquals(more, 9);
});

Deno.test("this node issues what one origin may send at once, and goes on at its rate", () => {
  const { clock, rates } = make();
  const issue = () => {
    let count = 0;
    for (; !rates.busy && count < 1_000; count++) rates.issued();
    return count;
  };
  assertEquals(issue(), 40);
  clock.now += 99;
  assertEquals(issue(), 0);
  clock.now += 1;
  assertEquals(issue(), 1);
  clock.now += 3_999;
  assertEquals(issue(), 39);
  clock.now += 3_600_000;
  assertEquals(issue(), 40);
});
