import { assertEquals, assertMatch } from "@std/assert";
import { checkType } from "../../checks/registry.ts";
import { packTemplate } from "../../checks/templates/packed.ts";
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
  assertEquals(checks.map((check) => needsReview([check], {}, checkType)), [true, true]);
  assertEquals(await reviewForMembers(checks, {}, members, checkType), [
    'check "a" has the field locked, which needs gossipcheckd 0.6.0 or later: upgrade old',
    'check "b" has the field action_user, which needs gossipcheckd 0.6.0 or later: upgrade old',
  ]);
});

Deno.test("a check is named if no targeted member would run it", async () => {
  const members = [member("a", "0.6.0", { role: "web" }), member("b", "0.6.0", { role: "db" })];
  const checks = [check("x", onlyIf("role=db")), check("y", onlyIf("role=db"))];
  assertEquals(await reviewForMembers(checks, {}, members, checkType), []);
  assertEquals(await reviewForMembers(checks, { where: "role=web" }, members, checkType), [
    'checks "x", "y" are left out on every member: none meets only_if "role=db"',
  ]);
  assertEquals(needsReview([check("plain")], {}, checkType), false);
});

Deno.test("a member of 0.5.0 is named for each thing that it lacks", async () => {
  const members = [member("new", "0.6.0"), member("old", "0.5.0")];
  const checks = [
    check("x", { fields: { name: '{{vars.a ("default": "b")}}' }, templates: ["name"] }),
    check("y", onlyIf("os_family!=redhat")),
    check("list", { fields: { name: ["a", "b"] } }),
    check("new", { fields: { name: "a", latest: true } }),
  ];
  assertEquals(await reviewForMembers(checks, {}, members, checkType), [
    'check "x" has values by target in a field, which needs gossipcheckd 0.6.0 or later: upgrade old',
    'check "y" has the fact os_family, which needs gossipcheckd 0.6.0 or later: upgrade old',
    'check "list" has a list of packages, which needs gossipcheckd 0.6.0 or later: upgrade old',
    'check "new" has the field latest, which needs gossipcheckd 0.6.0 or later: upgrade old',
  ]);
  assertEquals(await reviewForMembers(checks, { nodes: ["new"] }, members, checkType), []);
});

Deno.test("a section is named if its tag or value is near one that members have", async () => {
  const members = [member("a", "0.6.0", { role: "web", zone: "eu-1" })];
  const review = async (where) => {
    const name = `{{vars.a ("default": "b", "target ${where}": "c")}}`;
    const variables = [{ target: { where }, values: { a: 1 } }];
    const content = packTemplate({ file: "t", text: "{{vars.a}}", variables });
    const [inField, inTemplate] = await Promise.all(
      [{ fields: { name }, templates: ["name"] }, { type: "file_equals", fields: { content } }]
        .map((more) => [check("x", more)])
        .map((checks) =>
          needsReview(checks, {}, checkType) && reviewForMembers(checks, {}, members, checkType)
        ),
    );
    assertEquals(inField, inTemplate);
    return inField;
  };
  assertEquals(await review("rol=web"), [
    'the section "target rol=web" of the variables: no member has a tag or fact "rol": the nearest known one is "role"',
  ]);
  assertEquals(await review("role=wbe"), [
    'the section "target role=wbe" of the variables: no member has the value "wbe" of "role": the nearest known one is "web"',
  ]);
  for (const where of ["role=web", "role=db", "zone=eu-2", "gpu=yes"]) {
    assertEquals(await review(where), []);
  }
});

Deno.test("a section is named if it spells the name of a member otherwise", async () => {
  const members = [member("web-1", "0.6.0"), member("db.example.com", "0.6.0")];
  const review = async (pattern) => {
    const name = `{{vars.a ("default": "b", "member ${pattern}": "c")}}`;
    const checks = [check("x", { fields: { name }, templates: ["name"] })];
    return (await reviewForMembers(checks, {}, members, checkType)).map((it) =>
      it.split(" ").at(-1)
    );
  };
  for (const name of ["Web-1", "WEB-*", "web-1.example.com"]) {
    assertEquals(await review(name), ['"web-1"']);
  }
  assertEquals(await review("db"), ['"db.example.com"']);
  for (const name of ["web-1", "web-2", "db.*", "db.other.com"]) {
    assertEquals(await review(name), []);
  }
});

Deno.test("a member is named for the newest type or field of a check", async () => {
  const members = [member("n4", "0.4.0"), member("n5", "0.5.0"), member("n6", "0.6.0")];
  const checks = [
    { name: "lines", type: "file_lines", fields: { path: "/a", lines: ["a"] } },
    check("old", { fields: { name: "a", repair: true } }),
    check("new", { fields: { name: "a", repair: true, purge: true } }),
  ];
  assertEquals(await reviewForMembers(checks, {}, members, checkType), [
    'check "lines" has the type file_lines, which needs gossipcheckd 0.6.0 or later: upgrade n4, n5',
    'check "old" has the field repair, which needs gossipcheckd 0.5.0 or later: upgrade n4',
    'check "new" has the field purge, which needs gossipcheckd 0.6.0 or later: upgrade n4, n5',
  ]);
});

Deno.test("a target names the members that it cannot judge by a newer fact", async () => {
  const members = [
    { ...member("new", "0.6.0", { role: "web" }), facts: { os_family: "debian" } },
    member("old", "0.5.0", { role: "web" }),
    member("other", "0.5.0", { role: "db" }),
    member("tagged", "0.5.0", { role: "web", os_family: "debian" }),
  ];
  const review = async (where) =>
    needsReview([], { where }, checkType) &&
    await reviewForMembers([], { where }, members, checkType);
  const warning = (effect) =>
    `the target has the fact os_family, which needs gossipcheckd 0.6.0 or later, so it ${effect} ` +
    "whatever the value would be: upgrade first, or use a tag";
  for (const negated of ["os_family!=debian", "not os_family=redhat", "os_family !~ ^deb"]) {
    assertEquals(await review(`role=web, ${negated}`), [warning("selects old")], negated);
  }
  assertEquals(await review("role=web and os_family=suse"), [warning("leaves out old")]);
  assertEquals(await review("role=os_family"), false);
});

Deno.test("a negated condition that misreads a fact gets a warning", async () => {
  const facts = { hostname: "a", default_address: "10.8.0.5" };
  const members = [{ ...member("a", "0.7.0"), facts }];
  const review = (where) => reviewForMembers([check("x", onlyIf(where))], {}, members, checkType);
  assertMatch(`${await review("hostname!=a")}`, /the nearest known one is "facts.hostname"/);
  assertMatch(`${await review("facts.default_address!=10.8.0.0/24")}`, /not with a network/);
  assertEquals(await review("facts.hostname!=b, role!=db"), []);
});

Deno.test("a member of 0.7.0 is named for a template with the filter envfile", async () => {
  const content = packTemplate({ file: "a", text: 'A="{{secrets.a | envfile}}"', variables: [] });
  const checks = [check("x", { type: "file_equals", fields: { path: "/a", content } })];
  assertEquals(await reviewForMembers(checks, {}, [member("old", "0.7.0")], checkType), [
    'check "x" has the filter envfile, which needs gossipcheckd 0.8.0 or later: upgrade old',
  ]);
});
