import { assertEquals } from "@std/assert";
import { listEnded } from "./member_ends.ts";

Deno.test("an end with a target, as a limited key must sign it, applies only to that target", () => {
  const ends = new Map([["00000000", [{ nodes: ["db-1"], target: "role=web" }]]]);
  assertEquals(listEnded("00000000", { nodes: ["db-1", "db-2"] }, ends), []);
  assertEquals(listEnded("00000000", { target: "role=db" }, ends), []);
  assertEquals(listEnded("00000000", { target: "role=web" }, ends), ["db-1"]);
});
