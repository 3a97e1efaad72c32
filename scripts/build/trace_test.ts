import { assertEquals } from "@std/assert";
import module from "node:module";
import { withSourcePositions } from "./trace.ts";

/** The map of a bundle whose first line is line 3 of `lib/a.ts`, from column 5 on. */
const MAP = JSON.stringify({
  version: 3,
  sources: ["../../lib/a.ts"],
  names: [],
  mappings: "AAEI",
});

const ignore = !("SourceMap" in module);

Deno.test({ name: "positions in bundles become those of the sources", ignore }, () => {
  const trace = (a: string, b: string) => `TypeError: x\n    at t (${a})\n    at async ${b}\n`;
  assertEquals(
    withSourcePositions(
      trace("file:///tmp/deno-compile-gossipcheck/main.js:1:1", "file:///x/other.js:1:7"),
      (bundle) => bundle === "main.js" ? MAP : undefined,
    ),
    trace("lib/a.ts:3:5", "file:///x/other.js:1:7"),
  );
});
