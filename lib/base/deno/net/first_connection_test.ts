import { assertEquals, assertRejects } from "@std/assert";
import { firstConnection } from "./first_connection.ts";

/** A connection that notes its end. */
function connection(name: string, closed: string[]): { name: string; close(): void } {
  return { name, close: () => void closed.push(name) };
}

const signal = new AbortController().signal;

Deno.test("the next address is tried at once if one refuses", async () => {
  const closed: string[] = [];
  const open = (address: string) =>
    address === "a"
      ? Promise.reject(new Error("refused"))
      : Promise.resolve(connection(address, closed));
  assertEquals((await firstConnection(["a", "b", "c"], { open, signal })).name, "b");
  assertEquals(closed, []);
});

Deno.test("an address that does not answer does not hold up the next one", async () => {
  const closed: string[] = [];
  const late = Promise.withResolvers<ReturnType<typeof connection>>();
  const open = (address: string) =>
    address === "a" ? late.promise : Promise.resolve(connection(address, closed));
  assertEquals((await firstConnection(["a", "b"], { open, signal })).name, "b");
  late.resolve(connection("a", closed));
  await late.promise;
  assertEquals(closed, ["a"]);
});

Deno.test("if no address accepts, the error is that of the first", async () => {
  const open = (address: string) => Promise.reject(new Error(`${address} refused`));
  await assertRejects(() => firstConnection(["a", "b"], { open, signal }), Error, "a refused");
  const ended = new AbortController();
  const waits = (_: string, signal: AbortSignal) =>
    new Promise<never>((_, reject) =>
      signal.addEventListener("abort", () => reject(signal.reason))
    );
  const found = firstConnection(["a", "b"], { open: waits, signal: ended.signal });
  ended.abort(new Error("time is over"));
  await assertRejects(() => found, Error, "time is over");
});
