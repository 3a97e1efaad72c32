import { assertEquals } from "@std/assert";
import { needsReview, reviewForMembers } from "./member_review.ts";

const member = (name, version, tags = {}) => ({ name, version, tags, runsGossipcheck: true });
const check = (name, more) => ({ name, type: "package", fields: { name: "a" }, ...more });
const onlyIf = (where) => ({ onlyIf: { type: "target", target: { where } } });

Deno.test("a member that lacks a field is named with the release that it needs", async () => {
  const checks = [
    { name: "a", type: "user", fields: { name: "a", locked: true } },
    { name: "b", type: "user", fields: { name: "b" }, action: "true", actionUser: "b" },
  ];
  const members = [["old", "0.5.0"], ["new", "0.6.0"]]
    .map(([name, version]) => ({ name, version, tags: {}, runsGossipcheck: true }));
  assertEquals(checks.map((check) => needsReview([check])), [true, true]);
  assertEquals(await reviewForMembers(checks, {}, members), [
    'check "a" has the field locked, which needs gossipcheckd 0.6.0 or later: upgrade old',
    'check "b" has the field action_user, which needs gossipcheckd 0.6.0 or later: upgrade old',
  ]);
});

Deno.test("a check is named if no targeted member would run it", async () => {
  const members = [member("a", "0.6.0", { role: "web" }), member("b", "0.6.0", { role: "db" })];
  const checks = [check("x", onlyIf("role=db")), check("y", onlyIf("role=db"))];
  assertEquals(await reviewForMembers(checks, {}, members), []);
  assertEquals(await reviewForMembers(checks, { where: "role=web" }, members), [
    'checks "x", "y" are left out on every member: none meets only_if "role=db"',
  ]);
  assertEquals(needsReview([check("plain")]), false);
});

Deno.test("a member of 0.5.0 is named for each thing that it lacks", async () => {
  const members = [member("new", "0.6.0"), member("old", "0.5.0")];
  const checks = [
    check("x", { fields: { name: '{{vars.a ("default": "b")}}' }, templates: ["name"] }),
    check("y", onlyIf("os_family!=redhat")),
    check("list", { fields: { name: ["a", "b"] } }),
    check("new", { fields: { name: "a", latest: true } }),
  ];
  assertEquals(await reviewForMembers(checks, {}, members), [
    'check "x" has values by target in a field, which needs gossipcheckd 0.6.0 or later: upgrade old',
    'check "y" has the fact os_family, which needs gossipcheckd 0.6.0 or later: upgrade old',
    'check "list" has a list of packages, which needs gossipcheckd 0.6.0 or later: upgrade old',
    'check "new" has the field latest, which needs gossipcheckd 0.6.0 or later: upgrade old',
  ]);
  assertEquals(await reviewForMembers(checks, { nodes: ["new"] }, members), []);
});
