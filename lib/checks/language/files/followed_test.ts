import { assertEquals, assertMatch, assertThrows } from "@std/assert";
import { findChangeGroups } from "../../../model/change_groups.ts";
import { formatProblem } from "../problems.ts";
import { parseCheckFile } from "../../../../tests/support/samples/check_file.ts";

const file = (path, more = {}) => (
  { type: "file_equals", path, content: "x", mode: "0644", repair: true, ...more }
);
const service = (name, more) => ({ type: "service", name, repair: true, ...more });
const parse = (checks) => parseCheckFile(new TextEncoder().encode(JSON.stringify(checks)));

Deno.test("services that follow one file are one group, and a pattern passes over what changes nothing", () => {
  const checks = parse({
    "tls key": file("/key"),
    "tls looks": { type: "file_exists", path: "/key" },
    conf: file("/conf"),
    other: file("/other"),
    web: service("web", { reload_after: ["tls *", "conf"] }),
    mail: service("mail", { restart_after: "tls key" }),
    apart: service("apart", { restart_after: "other" }),
  });
  assertEquals(findChangeGroups(checks).map(({ members }) => [...members]), [
    ["tls key", "conf", "web", "mail"],
    ["other", "apart"],
  ]);
});

Deno.test("a mistake in a service's change is refused with its remedy", () => {
  const runs = (more) => service("shop", { reload_after: "conf", ...more });
  const mistakes = [
    [
      { runs: runs({ reload_after: "cnof" }) },
      /names "cnof", but no check has that name; the nearest is "conf"/,
    ],
    [{ runs: runs({ reload_after: "x*" }) }, /matches no check with a repair/],
    [{ runs: runs({ repair: false }) }, /needs "repair: true"/],
    [{ runs: service("shop", { validate: "true" }) }, /needs "reload_after" or "restart_after"/],
    [{ runs: runs(), conf: { type: "file_exists", path: "/a" } }, /changes nothing/],
    [{ runs: runs({ serial: "x" }) }, /is not allowed with reload_after or restart_after/],
    [{ runs: runs({ after: "nothing" }) }, /field "after": names "nothing"/],
    [{
      runs: runs({ reload_after: ["conf", "last"] }),
      between: file("/b", { depends_on: "conf" }),
      last: file("/c", { depends_on: "between" }),
    }, /"between" would have to run both before and after/],
  ];
  for (const [checks, expected] of mistakes) {
    const { problems } = assertThrows(() => parse({ conf: file("/a"), ...checks }));
    assertMatch(problems.map(formatProblem).join("\n"), expected);
  }
});
