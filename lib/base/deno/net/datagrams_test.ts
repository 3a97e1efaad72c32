import { assertEquals, assertRejects } from "@std/assert";
import { firstAnswer } from "./datagrams.ts";

const LISTEN = { transport: "udp", hostname: "127.0.0.1", port: 0 } as const;
const NEVER = new AbortController().signal;

Deno.test("a lost request is sent again, and only the answer from that service counts", async () => {
  const service = Deno.listenDatagram(LISTEN);
  const other = Deno.listenDatagram(LISTEN);
  const { port } = service.addr as Deno.NetAddr;
  const requests: string[] = [];
  const serving = (async () => {
    for await (const [bytes, from] of service) {
      requests.push(new TextDecoder().decode(bytes));
      if (requests.length < 3) continue;
      await other.send(Uint8Array.of(1), from);
      for (const answer of [0, 1, 2]) await service.send(Uint8Array.of(answer, 5), from);
      break;
    }
  })();
  let sent = 0;
  const answer = await firstAnswer(["127.0.0.1"], {
    port,
    pauseMs: 10,
    signal: NEVER,
    request: () => new TextEncoder().encode(String(++sent)),
    isAnswer: ([first]) => first === 1,
  });
  await serving;
  other.close();
  assertEquals([[...answer], requests.slice(0, 3)], [[1, 5], ["1", "2", "3"]]);
});

Deno.test("the next address is asked if one does not answer, until the time is over", async () => {
  const service = Deno.listenDatagram(LISTEN);
  const { port } = service.addr as Deno.NetAddr;
  const asking = { port, pauseMs: 10, request: () => Uint8Array.of(7), isAnswer: () => true };
  const served = service.receive().then(([bytes, from]) => service.send(bytes, from));
  const answer = await firstAnswer(["127.0.0.2", "127.0.0.1"], { ...asking, signal: NEVER });
  assertEquals([...answer], [7]);
  await served;
  const ended = new AbortController();
  const silence = firstAnswer(["127.0.0.1"], { ...asking, signal: ended.signal });
  ended.abort(new Error("time is over"));
  await assertRejects(() => silence, Error, "time is over");
  service.close();
});
