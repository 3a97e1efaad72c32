import { assertEquals } from "@std/assert";
import { describeCopy, shortReasonText, withCauseFirst } from "./cause.ts";

/** A reason as a member without codes writes it, its short form, and that after a repair. */
const REASONS = [
  [
    "service nginx: running is false (failed), expected true",
    "nginx has failed",
    "nginx had failed",
  ],
  [
    "service a: running is false (inactive), expected true; enabled is false (static), expected true",
    "a is not running; a is not enabled (static)",
  ],
  [
    "still failing 5s after the action: service a: running is true (active), expected false",
    "still failing 5s after the action: a is running, but should not be",
  ],
  [
    "updates (apt, by lists of 5m40s ago): pending is 1 (shoplib), expected 0",
    "1 update pending: shoplib",
    "1 update was pending: shoplib",
  ],
  [
    "updates (dnf): security is 2 (a, b), expected 0; pending is 3 (a, b, c), expected <=2",
    "2 security updates pending: a, b; 3 updates pending, expected <=2: a, b, c",
  ],
  ['packages "a", "b" do not exist', 'packages "a", "b" are not installed'],
  ['package "telnet" exists', 'package "telnet" is installed'],
  [
    "no content has a majority of the members with role=web: web-1 | web-2",
    "web-1 and web-2 differ",
  ],
  [
    'no version has a majority of the members: "1" on a | "2" on b',
    'the version differs among the members: "1" on a | "2" on b',
  ],
  ['flapping: "lag": status is 1 ($& behind), expected 0', 'flapping: $& behind (exit 1 of "lag")'],
  ['/a: mode is "0644", expected "0600"', '/a: mode is "0644", expected "0600"'],
];

Deno.test("a reason without codes is shortened by its form, but not in an alert", () => {
  for (const [reason, short, past] of REASONS) {
    assertEquals(shortReasonText({ status: "fail", reason }), short);
    if (past) assertEquals(shortReasonText({ status: "repaired", reason }), past);
  }
  assertEquals(withCauseFirst(REASONS[0][0]), REASONS[0][0]);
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
