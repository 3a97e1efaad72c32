import { assertEquals, assertMatch } from "@std/assert";
import { OLDEST_PEER } from "../../base/features.ts";
import { VERSION } from "../../base/version.ts";
import { checkType } from "../../checks/registry.ts";
import { packTemplate } from "../../checks/templates/packed.ts";
import { dependsOnMembers, reviewOnMembers } from "./member_mistakes.ts";
import { needsReview, reviewForMembers } from "./member_review.ts";

const member = (name, version, tags = {}) => ({ name, version, tags, runsGossipcheck: true });
const check = (name, more) => ({ name, type: "package", fields: { name: "a" }, ...more });
const onlyIf = (where) => ({ onlyIf: { type: "target", target: { where } } });
const listMistakes = async (checks, members) =>
  (await reviewOnMembers(checks, members)).filter((it) => it.isCertain).map((it) => it.message);

Deno.test("a member that lacks a field is named with the release that it needs", async () => {
  const checks = [check("a", { type: "process_running", fields: { comm: "a", exact: true } })];
  const checkType = () => ({ fields: {}, addedFields: { [VERSION]: ["exact"] } });
  const members = [member("old", OLDEST_PEER), member("unknown"), member("new", VERSION)];
  assertEquals(needsReview(checks, checkType), true);
  assertEquals(await reviewForMembers(checks, {}, members, checkType), [
    `check "a" has the field exact, which needs gossipcheckd ${VERSION} or later: upgrade old, unknown`,
  ]);
  assertEquals(await reviewForMembers(checks, { nodes: ["new"] }, members, checkType), []);
});

Deno.test("a member that refuses a value is named", async () => {
  const checkType = () => ({
    fields: {},
    addedValues: () => [{ what: "an empty list", since: VERSION }],
  });
  const members = [member("old", OLDEST_PEER), member("new", VERSION)];
  assertEquals(await reviewForMembers([check("a")], {}, members, checkType), [
    `check "a" has an empty list, which needs gossipcheckd ${VERSION} or later: upgrade old`,
  ]);
});

Deno.test("a check is named if no targeted member would run it", async () => {
  const members = [
    member("a", OLDEST_PEER, { role: "web" }),
    member("b", OLDEST_PEER, { role: "db" }),
  ];
  const checks = [check("x", onlyIf("role=db")), check("y", onlyIf("role=db"))];
  assertEquals(await reviewForMembers(checks, {}, members, checkType), []);
  assertEquals(await reviewForMembers(checks, { where: "role=web" }, members, checkType), [
    'checks "x", "y" are left out on every member: none meets only_if "role=db"',
  ]);
  assertEquals(needsReview([check("plain")], checkType), false);
});

Deno.test("a section is refused if its tag or value is near one that members have", async () => {
  const members = [member("a", OLDEST_PEER, { role: "web", zone: "eu-1" })];
  const review = async (where) => {
    const name = `{{vars.a ("default": "b", "target ${where}": "c")}}`;
    const variables = [{ target: { where }, values: { a: 1 } }];
    const content = packTemplate({ file: "t", text: "{{vars.a}}", variables });
    const [inField, inTemplate] = await Promise.all(
      [{ fields: { name }, templates: ["name"] }, { type: "file_equals", fields: { content } }]
        .map((more) => [check("x", more)])
        .map((checks) => checks.some(dependsOnMembers) && listMistakes(checks, members)),
    );
    assertEquals(inField, inTemplate);
    return inField;
  };
  assertEquals(await review("rol=web"), [
    'the section "target rol=web" of the variables: no member has a tag or fact "rol": the nearest known one is "role"; if your condition is right, write rol~^web$',
  ]);
  assertEquals(await review("role=wbe"), [
    'the section "target role=wbe" of the variables: no member has the value "wbe" of "role": the nearest known one is "web"; if your condition is right, write role~^wbe$',
  ]);
  for (const where of ["role=web", "role=db", "zone=eu-2", "gpu=yes"]) {
    assertEquals(await review(where), []);
  }
});

Deno.test("a section is refused if it spells the name of a member otherwise", async () => {
  const members = [member("web-1", OLDEST_PEER), member("db.example.com", OLDEST_PEER)];
  const review = async (pattern) => {
    const name = `{{vars.a ("default": "b", "member ${pattern}": "c")}}`;
    const checks = [check("x", { fields: { name }, templates: ["name"] })];
    return (await listMistakes(checks, members)).map((it) => it.split(" ").at(-1));
  };
  for (const name of ["Web-1", "WEB-*", "web-1.example.com", "wbe-1"]) {
    assertEquals(await review(name), ['"web-1"']);
  }
  assertEquals(await review("db"), ['"db.example.com"']);
  for (const name of ["web-1", "web-2", "db.*", "db.other.com"]) {
    assertEquals(await review(name), []);
  }
});

Deno.test("a negated condition that misreads a fact is refused", async () => {
  const facts = { hostname: "a", default_address: "10.8.0.5" };
  const members = [{ ...member("a", OLDEST_PEER), facts }];
  const review = async (where) =>
    (await reviewOnMembers([check("x", onlyIf(where))], members)).filter((it) => it.isCertain)
      .map((it) => it.message);
  assertMatch(`${await review("hostname!=a")}`, /the nearest known one is "facts.hostname"/);
  assertMatch(`${await review("facts.default_address!=10.8.0.0/24")}`, /not with a network/);
  assertEquals(await review("facts.hostname!=b, role!=db"), []);
});
