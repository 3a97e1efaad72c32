import { assertEquals, assertRejects } from "@std/assert";
import { FakeHost } from "../../../../tests/support/fakes/fake_host.ts";
import { problemOf } from "../../../../tests/support/hosts/service_servers.ts";
import { HostError } from "../../../base/errors.ts";
import type { ShellOptions, ShellResult } from "../../../base/platform/host.ts";
import type { FieldValues } from "../../check_type.ts";
import { PING } from "./ping.ts";

/** What `ping` of iputils and of BusyBox print. */
const OUTPUTS = {
  answered: "64 bytes from 10.0.0.1: icmp_seq=1 ttl=64 time=12.5 ms\n",
  silent: "2 packets transmitted, 0 received, 100% packet loss, time 1002ms\n",
  unreachable: "ping: connect: Network is unreachable\n",
  noRoute: "From 10.0.0.9 icmp_seq=1 Destination Host Unreachable\n",
  noName: "ping: web: Name or service not known\n",
  noNameServer: "ping: web: Temporary failure in name resolution\n",
  badAddress: "ping: bad address 'web'\n",
  refused: "ping: socket: Operation not permitted\n",
};

async function check(
  output: keyof typeof OUTPUTS,
  { code, fields = {}, seconds = [] }: { code: number; fields?: FieldValues; seconds?: number[] },
): Promise<string> {
  const host = new FakeHost();
  const signal = new AbortController().signal;
  const runShell = (_command: string, { environment }: ShellOptions): Promise<ShellResult> => {
    // The name is no part of the command.
    assertEquals(environment.GOSSIPCHECK_HOST, "web");
    seconds.push(Number(environment.GOSSIPCHECK_SECONDS));
    return Promise.resolve({
      output: OUTPUTS[output],
      end: { type: "exited", code },
      droppedBytes: 0,
    });
  };
  const context = { host: Object.assign(host, { runShell }), signal };
  const outcome = await PING.probe({ host: "web", ...fields }, context);
  return "reason" in outcome ? `${outcome.status}: ${outcome.reason}` : outcome.status;
}

Deno.test("ping: which answer of the program is which outcome", async () => {
  assertEquals(await check("answered", { code: 0, fields: { latency: "<20ms" } }), "pass");
  assertEquals(
    await check("answered", { code: 0, fields: { latency: "<10ms" } }),
    "fail: web: latency is 13ms, expected <10ms",
  );
  assertEquals(await check("silent", { code: 1 }), "fail: web: no answer within 10 s");
  assertEquals(await check("unreachable", { code: 2 }), "fail: web: unreachable");
  assertEquals(await check("noRoute", { code: 1 }), "fail: web: unreachable");
  assertEquals(await check("noName", { code: 2 }), "fail: web: the name does not exist");
});

Deno.test("ping tries again after an ICMP error, in the time that is left", async () => {
  const seconds: number[] = [];
  await check("noRoute", { code: 1, fields: { within: "3s" }, seconds });
  assertEquals(seconds, [3, 2, 1]);
});

Deno.test("ping is an error if the node cannot tell", async () => {
  const cases = [["noNameServer", 2], ["badAddress", 1], ["refused", 2]] as const;
  for (const [output, code] of cases) {
    await assertRejects(() => check(output, { code }), HostError, "web: ping failed: ping: ");
  }
  await assertRejects(() => check("silent", { code: 127 }), HostError, "ping is not installed");
});

Deno.test("ping passes without an answer if the host should not be reachable", async () => {
  const fields = { reachable: false };
  assertEquals(await check("silent", { code: 1, fields }), "pass");
  assertEquals(await check("answered", { code: 0, fields }), "fail: web answers");
  assertEquals(await check("noName", { code: 2, fields }), "error: web: the name does not exist");
});

Deno.test("ping refuses bad values", () => {
  const cases: readonly (readonly [FieldValues, string])[] = [
    [{ host: "a b" }, 'host is "a b"; expected a name or an IP address, without a port'],
    [{ host: "a", reachable: "no" }, "reachable must be true or false, not a string"],
    [{ host: "a", latency: "1" }, 'latency is "1"; expected a comparison such as "<30s"'],
  ];
  for (const [fields, problem] of cases) {
    assertEquals(problemOf({ type: "ping", ...fields }), problem);
  }
});
