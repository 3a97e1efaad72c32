import { assertEquals } from "@std/assert";
import { describeCopy, shortReasonText, withCauseFirst } from "./cause.ts";

const flag = (attribute, value, note) => ({ type: "flag", subject: "a", attribute, value, note });
const updates = (kind, count, names, expected) => ({
  type: "updates",
  kind,
  count,
  names,
  expected,
});
const differing = (noun, groups) => ({ type: "no_majority", noun, scope: "", groups });

/** A code, its short form, and that after a repair. */
const CODES = [
  [flag("running", false, "failed"), "a has failed", "a had failed"],
  [flag("running", false, "inactive"), "a is not running"],
  [flag("enabled", false, "static"), "a is not enabled (static)"],
  [flag("running", true, "active"), "a is running, but should not be"],
  [updates("pending", 1, "lib", "0"), "1 update pending: lib", "1 update was pending: lib"],
  [updates("security", 2, "a, b", "0"), "2 security updates pending: a, b"],
  [updates("pending", 3, "a, b, c", "<=2"), "3 updates pending, expected <=2: a, b, c"],
  [{ type: "not_installed", names: '"a", "b"', count: 2 }, 'packages "a", "b" are not installed'],
  [{ type: "installed", name: '"telnet"' }, 'package "telnet" is installed'],
  [differing("content", "web-1 | web-2"), "web-1 and web-2 differ"],
  [
    differing("version", '"1" on a | "2" on b'),
    'the version differs among the members: "1" on a | "2" on b',
  ],
];

Deno.test("each code has a short form", () => {
  for (const [code, short, past] of CODES) {
    const reason = Object.values(code).join(" ");
    const outcome = { reason, codes: [{ ...code, text: reason }] };
    assertEquals(shortReasonText({ status: "fail", ...outcome }), short);
    if (past) assertEquals(shortReasonText({ status: "repaired", ...outcome }), past);
  }
});

Deno.test("without codes, only the reason of a failed command is reworded", () => {
  const command = 'flapping: "lag": status is 1 ($& behind), expected 0';
  const service = "service nginx: running is false (failed), expected true";
  for (const reword of [withCauseFirst, (reason) => shortReasonText({ reason })]) {
    assertEquals(reword(command), 'flapping: $& behind (exit 1 of "lag")');
    assertEquals(reword(service), service);
  }
});

Deno.test("the words follow from the codes of an outcome, whatever its reason says", () => {
  const reason = "a is not up, and more";
  const code = { type: "flag", text: "a is not up", subject: "a", attribute: "up", value: true };
  assertEquals(shortReasonText({ reason, codes: [code] }), "a is up, but should not be, and more");
});

Deno.test("the repair of a folder is counted in files", () => {
  const copy = (status, words, files, removed) => {
    const code = { type: "folder", text: "/a differs", path: "/a", files, removed, missing: false };
    return describeCopy({ status, reason: code.text, codes: [code] }, words);
  };
  assertEquals(copy("repaired", "added 43", 41, 0), "copied 41 files to /a");
  assertEquals(copy("repaired", "removed 2", 0, 2), "removed 2 paths from /a");
  assertEquals(
    copy("fail", "change 1, remove 1 in /a, then reload b", 1, 1),
    "would remove 1 path and copy 1 file to /a, then reload b",
  );
  assertEquals(copy("repaired", "reloaded b", 41, 0), undefined);
  assertEquals(copy("fail", "added 43", 41, 0), undefined);
});
