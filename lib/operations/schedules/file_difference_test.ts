import { assertEquals } from "@std/assert";
import { listVersionChanges } from "./file_difference.ts";

Deno.test("the diff of a folder names its two artifacts", () => {
  const release = (digit: string, size: number) => ({
    timing: { type: "every", everyMs: 60_000 },
    target: {},
    brakes: { arbiters: [], maxRepairs: 3, repairWindowMs: 60_000 },
    checks: [{
      name: "code",
      type: "directory_equals",
      fields: { path: "/srv/app", content: { list: digit.repeat(64), size } },
    }],
  });
  assertEquals(listVersionChanges("app", release("a", 10), release("b", 20)), [
    " check code:",
    "-  content: artifact aaaaaaaa, 10 bytes",
    "+  content: artifact bbbbbbbb, 20 bytes",
  ]);
});

Deno.test("the diff of a new check has the timeout of its repair only if that is not the default", () => {
  const listTimeouts = (actionTimeoutMs) => {
    const fields = { name: "nginx", repair: true };
    const definition = {
      timing: { type: "every", everyMs: 60_000 },
      target: {},
      brakes: { arbiters: [], maxRepairs: 3, repairWindowMs: 3_600_000 },
      checks: [{ name: "nginx", type: "package", fields, action: ":", actionTimeoutMs }],
    };
    return listVersionChanges("web", undefined, definition).filter((it) => it.includes("timeout"));
  };
  assertEquals(listTimeouts(3_600_000), []);
  assertEquals(listTimeouts(7_200_000), ["+  action_timeout: 2h"]);
});
