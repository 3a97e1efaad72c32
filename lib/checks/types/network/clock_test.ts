import { assertEquals, assertMatch, assertRejects } from "@std/assert";
import { probeHere, problemOf } from "../../../../tests/support/hosts/service_servers.ts";
import { FakeHost } from "../../../../tests/support/fakes/fake_host.ts";
import { HostError } from "../../../base/errors.ts";
import type { FieldValues } from "../../check_type.ts";
import { checkType } from "../../registry.ts";

/** Seconds from 1900 to 1970. */
const UNIX_EPOCH = 2_208_988_800;

/** Asks a time server whose clock is ahead by some time; `change` changes its answer. */
async function check(
  aheadMs: number,
  { fields = {}, change = () => {} }: {
    readonly fields?: FieldValues;
    readonly change?: (answer: Uint8Array) => void;
  } = {},
): Promise<string> {
  const server = Deno.listenDatagram({ transport: "udp", hostname: "127.0.0.1", port: 0 });
  const served = server.receive().then(async ([request, from]) => {
    const answer = new Uint8Array(48);
    const view = new DataView(answer.buffer);
    answer.set([0x24, 2]);
    answer.set(request.subarray(40, 48), 24);
    const seconds = (Date.now() + aheadMs) / 1_000 + UNIX_EPOCH;
    for (const at of [32, 40]) {
      view.setUint32(at, Math.floor(seconds) % 2 ** 32);
      view.setUint32(at + 4, (seconds % 1) * 2 ** 32);
    }
    change(answer);
    // An answer to another question comes first.
    await server.send(new Uint8Array(48).fill(0x24), from);
    await server.send(answer, from);
  });
  try {
    const { port } = server.addr as Deno.NetAddr;
    const outcome = await probeHere({ type: "clock", server: "127.0.0.1", port, ...fields });
    return "reason" in outcome ? outcome.reason : outcome.status;
  } finally {
    await served;
    server.close();
  }
}

Deno.test("clock compares with a time server", async () => {
  assertEquals(await check(0), "pass");
  assertMatch(
    await check(90_500),
    /^clock: offset is 1m30\.\d+s \(behind 127.0.0.1\), expected <1s$/,
  );
  assertMatch(await check(-5_000), /^clock: offset is [45][.\d]*s \(ahead of 127.0.0.1\)/);
  assertEquals(await check(-5_000, { fields: { offset: ">4s,<6s" } }), "pass");
  // After 2036 the seconds of NTP begin again.
  const years = 3_600_000 * 24 * 365 * 15;
  assertEquals(await check(years, { fields: { offset: ">5474d,<5476d" } }), "pass");
});

Deno.test("clock is an error if the time server has no time", async () => {
  const unset = "the clock of the time server is not set";
  const changes: readonly ((answer: Uint8Array) => void)[] = [
    (answer) => answer.set([0xe4]),
    (answer) => answer.set([0x24, 0]),
    (answer) => answer.set([0x23]),
  ];
  for (const change of changes) {
    await assertRejects(() => check(0, { change }), HostError, unset);
  }
});

Deno.test("clock compares with the node that sent the batch, as exactly as that could be measured", async () => {
  const origin = (offsetMs: number, marginMs: number) => ({
    host: new FakeHost(),
    signal: new AbortController().signal,
    origin: { name: "web-1", clockOffset: () => Promise.resolve({ offsetMs, marginMs }) },
  });
  const clock = checkType("clock")!;
  assertEquals(await clock.probe({}, origin(-900, 90)), {
    status: "pass",
    performance: "offset=0.9s",
  });
  assertEquals(await clock.probe({}, origin(-1_500, 400)), {
    status: "fail",
    reason: "clock: offset is 1.5s (ahead of web-1), expected <1s",
    performance: "offset=1.5s",
  });
  for (
    const [offsetMs, fields] of [[900, {}], [1_100, {}], [50, { offset: ">1ms,<80ms" }]] as const
  ) {
    await assertRejects(
      () => Promise.resolve(clock.probe(fields, origin(offsetMs, 200))),
      HostError,
      "give or take 200ms, which does not decide whether it is ",
    );
  }
  const { origin: _, ...alone } = origin(0, 0);
  await assertRejects(() => clock.probe({}, alone), HostError, "name a time server");
});

Deno.test("clock refuses bad values", () => {
  const server = "time.test";
  const cases: readonly (readonly [FieldValues, string])[] = [
    [{ server, offset: "1 month" }, 'offset is "1 month"; expected a comparison such as "<30s"'],
    [{ server, port: "ntp" }, "port must be a number, not a string"],
  ];
  for (const [fields, problem] of cases) {
    assertEquals(problemOf({ type: "clock", ...fields }), problem);
  }
});

Deno.test("clock needs a server in a schedule, which has no origin", () => {
  const clock = checkType("clock")!;
  assertMatch(clock.whyUnschedulable!({})!, /a schedule has none: give it a server$/);
  assertEquals(clock.whyUnschedulable!({ server: "ntp" }), undefined);
});
