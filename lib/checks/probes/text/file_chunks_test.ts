import { assertEquals, assertRejects } from "@std/assert";
import { streamChunks } from "./file_chunks.ts";

Deno.test("a quick reader gets larger chunks after 8 MiB, if the file fills them", async () => {
  const listChunks = async (isQuick: boolean, maxBytes = Infinity) => {
    let reads = 0;
    const read = (buffer: Uint8Array) =>
      Promise.resolve(++reads > 35 ? undefined : Math.min(maxBytes, buffer.fill(reads).length));
    const { signal } = new AbortController();
    const chunks = streamChunks({ read, close() {} }, { signal, isQuick });
    return (await Array.fromAsync(chunks, (chunk) => `${chunk.at(-1)}: ${chunk.length / 1024}`))
      .slice(31);
  };
  assertEquals(await listChunks(true), ["32: 256", "33: 2048", "34: 2048", "35: 2048"]);
  assertEquals(await listChunks(false), ["32: 256", "33: 256", "34: 256", "35: 256"]);
  assertEquals(await listChunks(true, 65_536), ["32: 64", "33: 64", "34: 64", "35: 64"]);
});

Deno.test("a check that has ended before the first read leaves no unhandled rejection", async () => {
  const file = { read: () => Promise.reject(new Error("the check has ended")), close() {} };
  await assertRejects(() => streamChunks(file, { signal: AbortSignal.abort() }).next());
});
