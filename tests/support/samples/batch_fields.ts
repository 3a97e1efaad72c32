/**
 * Holds a test's table of the fields of a batch to the product's, since tests are not type-checked.
 * @module
 */
import { assertEquals } from "@std/assert";
import { interfacesIn } from "../../../scripts/docs/references.ts";

/** Asserts that the keys of `rows` are the fields of `BatchContent`; `origin` counts as `originName`. */
export function assertHasAllBatchFields(rows: object): void {
  const content = interfacesIn("lib/model/batch.ts").find(({ name }) => name === "BatchContent")!;
  assertEquals(
    Object.keys(rows).map((key) => key === "origin" ? "originName" : key).sort(),
    content.properties.map(({ name }) => name).sort(),
  );
}
