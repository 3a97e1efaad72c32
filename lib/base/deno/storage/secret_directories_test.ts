import { assertEquals, assertStringIncludes } from "@std/assert";
import { Buffer } from "node:buffer";
import { inTemporaryFolder } from "../../../../tests/support/temporary_folder.ts";
import { secretsReader } from "./secret_directories.ts";

Deno.test("a secret is its file without what editors add, or an error that names the cause", () =>
  inTemporaryFolder(async (folder) => {
    const same = {
      plain: " pä ss",
      unix: " pä ss\n",
      windows: "\ufeff pä ss\r\n",
      powershell: Buffer.from("\ufeff pä ss\r\n", "utf16le"),
    };
    const refused = { latin: Buffer.from("pä", "latin1"), long: "x".repeat(65_537) };
    for (const [name, content] of Object.entries({ ...same, ...refused })) {
      Deno.writeFileSync(`${folder}/${name}`, Buffer.from(content));
    }
    Deno.mkdirSync(`${folder}/..data`);
    const read = secretsReader([folder, `${folder}/none`]);
    const { files, problem } = await read([]);
    assertEquals([problem, files.has("..data")], [undefined, false]);
    for (const name of Object.keys(same)) assertEquals(files.get(name), " pä ss", name);
    assertStringIncludes(files.get("latin").message, "is not text in UTF-8");
    assertStringIncludes(files.get("long").message, "is over 65536 bytes long");
    Deno.writeTextFileSync(`${folder}/plain`, " pö ss");
    assertEquals((await read([])).files.get("plain"), " pö ss");
  }));
