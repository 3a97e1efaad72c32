import { assertEquals, assertRejects } from "@std/assert";
import { createHash } from "node:crypto";
import { memoryScratch } from "../../../../tests/support/fakes/memory_scratch.ts";
import { HostError } from "../../../base/errors.ts";
import { Downloader } from "./downloader.ts";

const encode = (text: string) => new TextEncoder().encode(text);
const SOURCE = {
  url: new URL("https://example.test/tool"),
  sha256: createHash("sha256").update("right").digest("hex"),
};

/** Opens `SOURCE`, of which the server and the cache have these texts. `events` gets what the cache does. */
async function download(served: string, cached: string | undefined, events: string[]) {
  const createDownload = () =>
    Object.assign(memoryScratch(), {
      keep: () => events.push("kept") > 0,
      discard: () => events.push("discarded"),
    });
  const downloader = new Downloader({
    cache: { find: () => cached && memoryScratch(encode(cached)), createDownload },
    get: (_url, sink) => Promise.resolve(sink.write(encode(served))),
    showProgress: () => () => {},
  });
  using file = (await downloader.open(SOURCE, "file")).open("/");
  return new TextDecoder().decode(file.readAt(0, new Uint8Array(10)));
}

Deno.test("a download with a wrong sha256 is refused, and is not cached", async () => {
  const events = [];
  await assertRejects(() => download("wrong", undefined, events), HostError, SOURCE.sha256);
  assertEquals(events, ["discarded"]);
});

Deno.test("a cached file with a wrong sha256 is downloaded again", async () => {
  const events = [];
  assertEquals([await download("right", "wrong", events), events], ["right", ["kept"]]);
});
