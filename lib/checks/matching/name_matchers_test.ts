import { assertEquals } from "@std/assert";
import type { FieldValue } from "../../model/check.ts";
import { canonicalName, NAMES_MATCHER } from "./name_matchers.ts";

Deno.test("names and addresses match in every spelling", async () => {
  const cases: readonly (readonly [FieldValue, string, boolean])[] = [
    ["10 MX.Test.", "10 mx.TEST", true],
    ["2001:DB8:0::000A/64", "2001:db8::a/64", true],
    [{ not: "WEB.test" }, "web.test.", false],
    [{ "have-suffix": ".Test." }, "web.test", true],
    [{ "have-prefix": "Web." }, "web.test", true],
    [{ "have-prefix": "Web." }, "webmail.test", false],
    [{ "match-regexp": "^WEB\\D" }, "web.test", true],
    [{ "have-patterns": ["!/^WEB/"] }, "web.test", false],
    [{ "have-patterns": ["WEB."] }, "web.test", true],
  ];
  for (const [notation, actual, matches] of cases) {
    const found = await NAMES_MATCHER.read(notation).matches(canonicalName(actual));
    assertEquals(found, matches, JSON.stringify(notation));
  }
});
