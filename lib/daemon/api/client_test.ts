import { assertEquals, assertRejects } from "@std/assert";
import { collect, Counter, MEMBERS } from "../../../tests/support/fakes/api_server.ts";
import { MemoryNetwork } from "../../../tests/support/fakes/memory_network.ts";
import { settle, VirtualTime } from "../../../tests/support/fakes/virtual_time.ts";
import { AddressError, UnreachableError } from "../../base/errors.ts";
import type { Network } from "../../base/platform/runtime.ts";
import { Client } from "./client.ts";

/** A client of a daemon at `web-1:5924`, with that resolver. */
function clientWith(time: VirtualTime, resolve: Network["resolve"]): Client {
  const network = Object.assign(new MemoryNetwork(), { resolve });
  const server = { hostname: "web-1", port: 5924 };
  return new Client({ network, timers: time, random: new Counter(), server, timeoutMs: 3_000 });
}

Deno.test("a name that cannot be resolved is named, and not taken for a stopped daemon", async () => {
  const client = clientWith(new VirtualTime(), () => {
    throw new AddressError('cannot resolve the name "web-1": no such name');
  });
  const error = await assertRejects(() => collect(client.request(MEMBERS)), UnreachableError);
  assertEquals(
    error.message,
    'cannot resolve the name "web-1": no such name: give -server another name, or an address as in ' +
      "127.0.0.1:5924; for a host that ssh knows, write ssh://HOST",
  );
});

Deno.test("a name server that never answers costs the timeout, or ends with the request", async () => {
  const time = new VirtualTime();
  const client = clientWith(time, () => new Promise(() => {}));
  const late = assertRejects(() => collect(client.request(MEMBERS)), UnreachableError);
  await settle();
  await time.pass(3_000);
  assertEquals(
    (await late).message,
    'cannot resolve the name "web-1": no answer within 3000 ms: give -server another name, or an ' +
      "address as in 127.0.0.1:5924; for a host that ssh knows, write ssh://HOST",
  );
  const ending = new AbortController();
  const ended = assertRejects(
    () => collect(client.request(MEMBERS, { signal: ending.signal })),
    Error,
    "enough",
  );
  await settle();
  ending.abort(new Error("enough"));
  await ended;
});
