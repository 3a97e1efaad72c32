import { assertEquals, assertRejects } from "@std/assert";
import { join } from "@std/path";
import { inTemporaryFolder } from "../../../../tests/support/temporary_folder.ts";
import { CheckFileError, UsageError } from "../../errors.ts";
import { CHECK_FILE_MAX_BYTES } from "../../limits.ts";
import { readCheckFile, readInput } from "./check_file.ts";

Deno.test("a file is read whole up to the maximum, and a longer one is refused with its size", () =>
  inTemporaryFolder(async (folder) => {
    const path = join(folder, "checks.json");
    for (const size of [0, 5, CHECK_FILE_MAX_BYTES]) {
      const bytes = Uint8Array.from({ length: size }, (_, index) => index % 251);
      Deno.writeFileSync(path, bytes);
      assertEquals(await readCheckFile(path), bytes);
    }
    Deno.truncateSync(path, 5_000_000);
    const message = "is 5000000 bytes long; maximum 1048576";
    await assertRejects(() => readCheckFile(path), CheckFileError, message);
  }));

Deno.test("a file that cannot be read is an error that names it and says why", () =>
  inTemporaryFolder(async (folder) => {
    const missing = join(folder, "missing.json");
    const read = (path: string) => assertRejects(() => readCheckFile(path), UsageError);
    assertEquals(
      (await read(missing)).message,
      `cannot read the check file "${missing}": no such file`,
    );
    assertEquals(
      (await read(folder)).message,
      `cannot read the check file "${folder}": it is a directory`,
    );
  }));

Deno.test("the error for a missing input, such as a key, does not say that it would be sent", () =>
  inTemporaryFolder(async (folder) => {
    const path = join(folder, "id.pub");
    await assertRejects(() => readInput(path, 1), UsageError, `cannot read "${path}": no such`);
    Deno.writeTextFileSync(path, "ab");
    await assertRejects(() => readInput(path, 1), UsageError, `cannot send "${path}": it is 2`);
  }));
