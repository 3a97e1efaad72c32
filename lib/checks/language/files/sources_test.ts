import { assertRejects } from "@std/assert";
import { UsageError } from "../../../base/errors.ts";
import { readCheckFile } from "../../../base/deno/storage/check_file.ts";
import { withSources } from "./sources.ts";

Deno.test("a missing source is not called a check file", async () => {
  const fields = { path: "/a", source: "/nonexistent" };
  const check = { name: "a", type: "file_equals", fields, actionTimeoutMs: 1 };
  const reading = () => withSources(check, "a.yaml", { read: readCheckFile });
  await assertRejects(reading, UsageError, 'cannot read "/nonexistent": no such file');
});
