import { assertEquals, assertLessOrEqual } from "@std/assert";
import { shareFiles } from "./file_shares.ts";
import {
  CLIENT_UNAUTHENTICATED_MAX,
  SENDS_MAX,
  STREAMS_MAX,
  STREAMS_MAX_PER_HOST,
} from "../limits.ts";

Deno.test("connections leave a quarter of the open files to everything else", () => {
  for (const max of [64, 512, 1_000, 1_024, 4_096, 65_536]) {
    const { streams, sends, unauthenticatedClients } = shareFiles(max);
    assertLessOrEqual(streams + sends + unauthenticatedClients, 0.75 * max);
  }
  assertEquals(shareFiles(1_024), {
    streams: 256,
    streamsPerHost: 64,
    sends: 256,
    unauthenticatedClients: 256,
    checks: 16,
  });
});

Deno.test("without a limit on open files the limits of each kind hold", () => {
  assertEquals(shareFiles(Infinity), {
    streams: STREAMS_MAX,
    streamsPerHost: STREAMS_MAX_PER_HOST,
    sends: SENDS_MAX,
    unauthenticatedClients: CLIENT_UNAUTHENTICATED_MAX,
    checks: Infinity,
  });
});

Deno.test("however few files may be open, one check can run", () => {
  assertEquals(shareFiles(8).checks, 1);
});
