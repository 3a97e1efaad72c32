import { assertEquals, assertRejects, assertStringIncludes } from "@std/assert";
import { encode } from "@std/msgpack";
import {
  answerDone,
  collect,
  Counter,
  hear,
  hearReply,
  hello,
  MEMBERS,
  say,
  sayRequest,
  SERVER,
  TestServer,
} from "../../../tests/support/fakes/api_server.ts";
import { MemoryNetwork } from "../../../tests/support/fakes/memory_network.ts";
import { VirtualTime } from "../../../tests/support/fakes/virtual_time.ts";
import { UnreachableError } from "../../base/errors.ts";
import { VERSION } from "../../base/version.ts";
import { Client } from "./client.ts";
import { decodeReply } from "./codec.ts";
import type { Handshake } from "./protocol.ts";
import { OLDEST_PEER } from "../../base/features.ts";

Deno.test("gcheck learns the daemon's release, and works with a later one", async () => {
  for (const token of [{}, { token: "secret" }]) {
    await using served = new TestServer({ ...token, release: "7.0.0" });
    const replies = await collect(
      served.client(token).request(({ release }) => {
        assertEquals(release, "7.0.0");
        return MEMBERS;
      }),
    );
    assertEquals(replies, [{ type: "done" }]);
  }
});

Deno.test("a request that the daemon is too old for is not sent, and names the version", async () => {
  let handled = 0;
  const handle = () => {
    handled++;
    return answerDone();
  };
  await using served = new TestServer({ release: "0.7.0", handle });
  const asking = () => collect(served.client().request(MEMBERS));
  const error = await assertRejects(asking, UnreachableError);
  assertEquals(
    error.message,
    `the gossipcheckd at 127.0.0.1:5924 is version 0.7.0, and this command needs ${OLDEST_PEER} or later: ` +
      "upgrade the daemon and restart it",
  );
  assertEquals([error.exitCode, handled], [4, 0]);
});

Deno.test("a daemon that names no release is too old", async () => {
  const network = new MemoryNetwork();
  const listener = network.listenStreams(SERVER);
  const [timers, random] = [new VirtualTime(), new Counter()];
  const client = new Client({ network, timers, random, server: SERVER, timeoutMs: 5_000 });
  const asking = assertRejects(
    () => collect(client.request(MEMBERS)),
    UnreachableError,
    "is version unknown",
  );
  const stream = (await listener.accept())!;
  await hear(stream);
  await say(stream, { ...hello(), node: "old", release: undefined } as Handshake);
  await asking;
});

Deno.test("a client that names no release is refused", async () => {
  await using served = new TestServer();
  const stream = await served.connect();
  await say(stream, { ...hello(), release: undefined } as Handshake);
  assertEquals(await hear(stream), { type: "refused", code: "version" });
});

Deno.test("a daemon names its version when it refuses a request of a later release", async () => {
  await using served = new TestServer();
  const stream = await served.connect();
  await say(stream, hello());
  await hear(stream);
  await say(stream, { type: "proof" });
  await hear(stream);
  await sayRequest(stream, encode({ type: "teleport" }));
  const reply = (await hearReply(stream))!;
  assertStringIncludes(reply.type === "error" ? reply.message : "", `is version ${VERSION}`);
});

Deno.test("an error with a code of a later release keeps its message", () => {
  const reply = encode({ type: "error", code: "quota", message: "used up", quota: 5 });
  assertEquals(decodeReply(reply), { type: "error", code: "refused", message: "used up" });
});
