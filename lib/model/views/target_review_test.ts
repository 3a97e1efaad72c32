import { assertEquals, assertMatch, assertStringIncludes } from "@std/assert";
import { expandRanges } from "../node_patterns.ts";
import { findMistake, findMistypedName, reviewTarget } from "./target_review.ts";

const MEMBERS = [
  { tags: { role: "web", zone: "eu-1" }, facts: { os: "debian" } },
  { tags: { role: "db", zone: "eu-2", canary: "" } },
];

Deno.test("a condition that no member can be told by is named with the nearest known word", () => {
  const cases = {
    "rol!=db": /no member has a tag or fact "rol": the nearest known one is "role"/,
    "role=web or not (os=x, zon~a)": /"zon": the nearest known one is "zone"/,
    "facts.role!=db": /no member has a tag or fact "facts.role"/,
    "constructor!=x": /"constructor": "gcheck list-members" and "gcheck facts" show all/,
    "role!=bd": /value "bd" of "role", so none is excluded: the nearest known one is "db"/,
    "role=db,os=debian,role=web": /no member can have both role=db and role=web.*"or"/,
    "not os=Debian": /value "Debian" of "os".*"debian"/,
  };
  for (const [where, message] of Object.entries(cases)) {
    assertMatch(findMistake(where, MEMBERS) ?? "", message);
  }
});

Deno.test("conditions on what some member has, and other values, are no mistakes", () => {
  const cases = [
    "role!=db",
    "canary!=yes",
    "facts.os=debian",
    "role!=cache",
    "zone!=eu-3",
    "role=bd",
    "role=db or role=web",
    "role=db,role=db",
  ];
  for (const where of cases) assertEquals(findMistake(where, MEMBERS), undefined, where);
});

Deno.test("an excluded value that is empty, or more than one value, is a mistake", () => {
  const members = [{ tags: { role: "db", os: "Debian Linux" } }];
  assertStringIncludes(findMistake("role!=", members), "write a value after !=");
  const values = ["db*", "db|cache", "db zone!=b", "db cache", "db # old", "=db"];
  for (const where of [...values.map((value) => `role!=${value}`), "not role=db*"]) {
    assertStringIncludes(findMistake(where, members), "put a comma between conditions");
  }
  assertEquals(findMistake("os!=Alpine Linux", members), undefined);
});

const FLEET = [
  { name: "web-1", tags: { role: "web", zone: "eu-1", rack1: "a" } },
  { name: "lb-1", tags: { role: "lb", zone: "eu-2" } },
];

Deno.test("each name and value that matches no member gets a warning, with the nearest one", () => {
  const target = { where: "role=lb or role=wbe or zone=us", nodes: ["lb-1", "wbe-1", "wbe-*"] };
  assertEquals(reviewTarget(target, FLEET), {
    refusal: undefined,
    isDoubtful: false,
    isEmpty: false,
    mistake: undefined,
    typo: undefined,
    warnings: [
      'flag -target: no member has the value "wbe" of "role": the nearest known one is "web"',
      'flag -nodes: no member is named "wbe-1": the nearest known one is "web-1"',
      'flag -nodes: no member matches "wbe-*": the nearest known one is "web-*"',
      'flag -target: no member has the value "us" of "zone"',
    ],
  });
  assertEquals(reviewTarget({ where: "role=web", nodes: ["*", "web-1"] }, FLEET).warnings, []);
});

Deno.test("an empty target has a typo if it is a near miss, and not if its members may still join", () => {
  const hasTypo = (target, reviewed) => reviewTarget(target, FLEET, reviewed).typo !== undefined;
  for (const where of ["role=wbe", "role=Web", "role=bl", "rloe=web", "rloe!=web"]) {
    assertEquals(hasTypo({ where }), true, where);
    assertEquals(hasTypo({ where }, {}), false, where);
  }
  for (const where of ["role=cache", "role=db", "zone=eu-3", "rack2=a"]) {
    assertEquals(hasTypo({ where }), false, where);
  }
  const names = { "wbe-1": true, "wbe*": true, "web-12": false, "db-1": false, "mail*": false };
  for (const [name, expected] of Object.entries(names)) {
    assertEquals(hasTypo({ nodes: [name] }), expected, name);
  }
});

Deno.test("the next name of a series only warns, and other slips in it are typos", () => {
  const members = ["us-east-1a", "eu-west-a", "n0"].map((name) => ({ name, tags: { zone: name } }));
  const next = ["us-east-1b", "us-east-2c", "eu-west-b", "n0b", "n1"];
  const typos = ["us-east-1A", "us-east-1", "us-eats-1b", "eu-west-ab", "eu-west-1", "n0x", "m0"];
  for (const word of [...next, ...typos]) {
    for (
      const target of [{ where: `zone=${word}` }, { where: `zone!=${word}` }, { nodes: [word] }]
    ) {
      const { typo, warnings } = reviewTarget(target, members);
      assertEquals([!!typo, warnings.length], [typos.includes(word), 1], JSON.stringify(target));
    }
  }
});

Deno.test("an empty value is a typo if the target selects nobody", () => {
  for (const where of ["role=", "role=web,zone=", "not role!="]) {
    assertStringIncludes(reviewTarget({ where }, FLEET).typo, "write a value after");
  }
  for (const where of ["canary=", "role=web or role="]) {
    assertEquals(
      reviewTarget({ where }, [{ name: "a", tags: { role: "web", canary: "" } }]).typo,
      undefined,
      where,
    );
  }
});

Deno.test("a name is mistyped only if it resembles a member that is meant", () => {
  const find = (name, meant) => findMistypedName(["lb-1", name], FLEET, meant)?.nearest;
  assertEquals([find("wbe-1", ["web-1"]), find("wbe-*", ["web-1"])], ["web-1", "web-*"]);
  assertEquals(find("wbe-1", ["lb-1"]), undefined);
  for (const name of ["web-01", "web-1.example.com", "web-1 db-1"]) {
    assertEquals([find(name, ["web-1"]), find(name, ["lb-1"])], ["web-1", undefined], name);
  }
  assertEquals(find("mail", ["mail.example.com"]), "mail.example.com");
  for (const name of ["web-2", "web-10", "web-1b", "mail-1", "web-1"]) {
    assertEquals(find(name, ["web-1"]), undefined, name);
  }
});

Deno.test("the warnings about a long range are limited, and do not hide a typo", () => {
  const { warnings } = reviewTarget({ nodes: [...expandRanges("web-[1-50]"), "bl-1"] }, FLEET);
  assertEquals(warnings.length, 6);
  assertStringIncludes(warnings[0], '"bl-1"');
  assertStringIncludes(warnings[5], "45 more");
});
