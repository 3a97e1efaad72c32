import { assertEquals } from "@std/assert";
import { replaceRulesFile } from "../../base/deno/storage/replace_secret.ts";
import * as secretFiles from "../../base/deno/storage/secret_file.ts";
import { TakenListFile } from "./taken_list_file.ts";

Deno.test("the record is written although a crash has left half of it", async () => {
  const folder = Deno.makeTempDirSync();
  using _folder = { [Symbol.dispose]: () => Deno.removeSync(folder, { recursive: true }) };
  const runtime = { ...secretFiles, replaceRulesFile, log: { write() {} } };
  const open = () => new TakenListFile(() => `${folder}/keys`, runtime);
  for (const atMs of [1, 2]) {
    Deno.writeTextFileSync(`${folder}/keys.taken.new`, "pro");
    const list = { cluster: "prod", atMs, id: "a".repeat(64) };
    await open().write(list);
    assertEquals([open().find("prod"), open().find("test")], [list, undefined]);
  }
});
