import { assertEquals } from "@std/assert";
import { findErrorLine } from "./error_line.ts";

Deno.test("the line that explains a failure is not the first harmless one", () => {
  const cases = [
    ["", "", ""],
    ["Warning: old syntax\n", "checking\nreplica is behind\n", "replica is behind"],
    [
      "nginx: [warn] cannot cache\nnginx: [emerg] bad\nnginx: test failed",
      "",
      "nginx: [emerg] bad",
    ],
    ["Traceback:\n  raise KeyError(name)\nKeyError: 'a'\n", "", "KeyError: 'a'"],
    ["+ test -e x\n", "0 errors in a\nb: permission denied\ndone", "b: permission denied"],
    ["gone\nmore\n", "out\n", "gone"],
    ["warning: only this\n", "", "warning: only this"],
  ];
  for (const [stderr, stdout, line] of cases) assertEquals(findErrorLine(stderr, stdout), line);
});
