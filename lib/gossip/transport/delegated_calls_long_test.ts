import { assertEquals } from "@std/assert";
import { MemoryCalls } from "../../../tests/support/fakes/memory_calls.ts";
import { VirtualTime } from "../../../tests/support/fakes/virtual_time.ts";
import { boolean, text } from "../../base/msgpack_codec.ts";
import { askThroughDelegates, serveAsDelegate } from "./delegated_calls.ts";
import type { Method } from "./peer_calls.ts";

const GREET: Method<boolean, string> = {
  name: "greet",
  request: boolean,
  response: text({ max: 200_000 }),
};

async function ask(size: number, answer: (name: string) => string, down: string[] = []) {
  const time = new VirtualTime();
  const network = new MemoryCalls(time);
  const members = Array.from({ length: size }, (_, index) => `n${index}`);
  for (const name of members) {
    const calls = network.of(name);
    calls.serve(GREET, () => answer(name));
    serveAsDelegate(calls, GREET);
  }
  let ownCalls = 0;
  network.delivers = (from, to) => {
    if (from === "caller") ownCalls++;
    return !down.includes(to);
  };
  const responses = new Map<string, string>();
  const asking = askThroughDelegates(members, {
    calls: network.of("caller"),
    method: GREET,
    request: () => true,
    onResponse: (member, response) => responses.set(member, response),
  });
  await time.pass(15_000);
  return { left: await asking, responses, ownCalls };
}

Deno.test("the caller makes one call for 64 members, and gets the response of each", async () => {
  const { left, responses, ownCalls } = await ask(650, (name) => name === "n70" ? "odd" : "usual");
  assertEquals([left, responses.size, ownCalls], [[], 650, 11]);
  assertEquals([...responses].filter(([, response]) => response !== "usual"), [["n70", "odd"]]);
});

Deno.test("a few members are all left to the caller", async () => {
  const { left, ownCalls } = await ask(255, () => "");
  assertEquals([left.length, ownCalls], [255, 0]);
});

Deno.test("a silent member is left to the caller, and so is the group of a silent delegate", async () => {
  const { left } = await ask(256, () => "", ["n3", "n64"]);
  assertEquals(left, ["n3", ...Array.from({ length: 64 }, (_, index) => `n${64 + index}`)]);
});

Deno.test("a response that does not fit beside the others is left to the caller", async () => {
  const { left } = await ask(256, (name) => ["n1", "n2"].includes(name) ? name.repeat(99_000) : "");
  assertEquals(left, ["n2"]);
});
