import { assertEquals, assertMatch } from "@std/assert";
import { UsageError } from "../../base/errors.ts";
import { Steering } from "./steering.ts";

const batchId = "01MARDTD1B7A5SNQHK4TAFWWTP";

/** An origin and a member. `deliver` gets a function that hands the call to the origin. */
function pair(steer, deliver) {
  let handler;
  const calls = {
    serve: (_, serve) => {
      handler ??= serve;
      return handler;
    },
    call: (_to, _method, request) => Promise.resolve(deliver(() => handler(request))),
  };
  const batches = { batch: () => ({ origin: { name: "origin" } }), steer };
  const random = { next: Math.random };
  return ["origin", "member"].map((name) =>
    new Steering({ self: () => name, batches, calls, random })
  );
}

Deno.test("a request to resume that reaches the origin twice resumes once", async () => {
  const steps = [];
  const twice = (arrive) => ({ ok: true, response: [arrive(), arrive()][1] });
  const [, member] = pair((_, step) => steps.push(step), twice);
  for (const step of ["resume", "pause", "resume"]) {
    assertEquals(await member.steer({ batchId, step }), { type: "done" });
  }
  assertEquals(steps, ["resume", "pause", "resume"]);
});

Deno.test("a member passes the refusal of the origin on, and says if it has no answer", async () => {
  const refuse = () => {
    throw new UsageError("no stages");
  };
  const request = { batchId, step: "pause" };
  for (const node of pair(refuse, (arrive) => ({ ok: true, response: arrive() }))) {
    const refusal = { type: "error", code: "bad_request", message: "no stages" };
    assertEquals(await node.steer(request), refusal);
  }
  const [, cutOff] = pair(refuse, () => ({ ok: false, failure: "unanswered" }));
  assertMatch((await cutOff.steer(request)).message, /^origin, .* does not answer .* cancel/);
});
