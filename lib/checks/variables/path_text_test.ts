import { assertEquals, assertMatch } from "@std/assert";
import { fillChecks } from "./node.ts";

Deno.test("a member repairs no path in which its value leaves a name empty", () => {
  const fill = (path: string, repair = true) =>
    fillChecks(
      [{ name: "a", type: "file_exists", fields: { path, repair }, templates: ["path"] }],
      { tags: new Map([["app", ""]]) },
    )[0]!;
  assertMatch(fill("/srv/www/{{tags.app}}").problem!, /^field path has .*, which is empty/);
  assertEquals(fill("/srv/www/{{tags.app}}", false).fields.path, "/srv/www/");
  assertEquals(fill('/srv/www/{{tags.app | default ""}}').fields.path, "/srv/www/");
});
