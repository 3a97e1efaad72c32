import { assertEquals } from "@std/assert";
import { inTemporaryFolder } from "../../../tests/support/temporary_folder.ts";
import { openNodeStore } from "../../base/deno/storage/state_directory.ts";
import type { OpenRecords } from "../../base/platform/records.ts";
import { memoryRecords, storedRecords } from "./records.ts";
import { JOURNAL_SCHEMA } from "./schema.ts";

async function exercise(open: OpenRecords) {
  const records = open("one");
  const keys = (options = {}) => records.list(options).map(([key]) => key).join("");
  await open("other").put("b", Uint8Array.of(9));
  for (const key of "cadbe") await records.put(key, Uint8Array.of(1));
  await records.put("a", Uint8Array.of(2), { lazy: true });
  await records.put("e", undefined);
  assertEquals(records.list({ limit: 1 }), [["a", Uint8Array.of(2)]]);
  assertEquals([keys(), keys({ from: "b", before: "d" })], ["abcd", "bc"]);
  assertEquals(keys({ reverse: true, limit: 3 }), "dcb");
  await records.deleteRange({ before: "c" });
  assertEquals([keys(), open("other").list().length], ["cd", 1]);
}

Deno.test("records in memory are listed in order, replaced and deleted", () =>
  exercise(memoryRecords()));

Deno.test("stored records behave alike, and survive a restart", () =>
  inTemporaryFolder(async (root) => {
    const first = openNodeStore({ root, name: "n", schema: JOURNAL_SCHEMA });
    await exercise(storedRecords(first).open);
    await first.close();
    const second = openNodeStore({ root, name: "n", schema: JOURNAL_SCHEMA });
    assertEquals(storedRecords(second).open("one").list().length, 2);
    await second.close();
  }));
