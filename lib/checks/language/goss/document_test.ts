import { assertEquals } from "@std/assert";
import { SourceText } from "../../../base/data_formats/source.ts";
import { parseYaml } from "../../../base/data_formats/yaml.ts";
import { readDocument } from "./document.ts";

Deno.test("a number with a leading zero is octal, as in Goss, unless it is quoted", () => {
  const source = new SourceText("user: {a: {uid: 010}, b: {uid: '010'}}");
  const { resources } = readDocument(parseYaml(source), source);
  assertEquals(resources.map((resource) => resource.value("uid")?.value), [8, "010"]);
});
