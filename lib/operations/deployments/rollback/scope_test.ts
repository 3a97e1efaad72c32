import { assertEquals } from "@std/assert";
import { describeLasting, isIrreversible } from "./scope.ts";

const repair = (type, fields, action = ":") => ({
  type,
  fields: { ...fields, repair: true },
  action,
});
const file = (action?) => repair("file_equals", { path: "/a", content: "" }, action);

Deno.test("files, services and repeated actions can be rolled back; migrations, packages and accounts cannot", () => {
  const rows = [
    [file(), [], false],
    [file("systemctl reload nginx"), [], false],
    [file("postmap /a"), [file("postmap /a")], false],
    [repair("service", { name: "nginx" }), [], false],
    [file("psql -f /a"), [], true],
    [{ type: "command", fields: { command: "migrated" }, action: "migrate" }, [], true],
    [repair("package", { name: "nginx" }), [], true],
    [repair("user", { name: "shop" }), [], true],
  ];
  for (const [check, old, expected] of rows) {
    assertEquals(isIrreversible(check, old), expected, JSON.stringify(check));
  }
});

Deno.test("a package is rolled back only if the old version has installed its exact version", () => {
  const upgrade = {
    check: "shop",
    subjects: ["package shop"],
    services: [],
    writes: "",
    lasting: "upgrade shop to 2",
  };
  const describe = (entry, fields, hasRun = true) => {
    const old = [{ name: "shop", ...repair("package", { name: "shop", ...fields }) }];
    const found = describeLasting(entry, { old, repaired: hasRun ? old : [], hasFiles: true });
    return found?.split(";")[0];
  };
  const pinned = { version: "1", allow_downgrade: true };
  assertEquals(describe(upgrade, pinned), undefined);
  assertEquals(describe({ ...upgrade, action: "migrate" }, pinned), "run: migrate");
  assertEquals(describe(upgrade, pinned, false), upgrade.lasting);
  assertEquals(describe(upgrade, { version: ">=1" }), upgrade.lasting);
  const both = { ...upgrade, subjects: ["package shop", "package tools"] };
  assertEquals(describe(both, pinned), upgrade.lasting);
});
