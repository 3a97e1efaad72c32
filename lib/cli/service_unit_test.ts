import { assertEquals } from "@std/assert";
import { UNIT_TEXT } from "./service_unit.ts";

Deno.test("gcheck init installs the settings that the packages install", () => {
  const settingsOf = (text: string) => text.split("\n").filter((line) => /^[^#]/.test(line));
  const packaged = new URL("../../packaging/gossipcheck.service", import.meta.url);
  assertEquals(settingsOf(UNIT_TEXT), settingsOf(Deno.readTextFileSync(packaged)));
});
