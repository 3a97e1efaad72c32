import { assertEquals } from "@std/assert";
import { judgeState } from "./own_claim.ts";

const STORED = { id: "a", state: "native", label: "", keys: ["old", "next"] };

Deno.test("a node with a configured id keeps only the state of that cluster", () => {
  for (
    const [why, stored, configured, expected] of [
      ["a restart", {}, {}, "keep"],
      ["a new key", {}, { keys: ["other"] }, "keep"],
      ["a new label", {}, { label: "other" }, "keep"],
      ["the id ends a doubt", { state: "rekeyed" }, {}, "keep"],
      ["a move", {}, { id: "b", keys: ["other"] }, "set_aside"],
      ["a move by the label", {}, { id: "b", label: "other" }, "set_aside"],
      ["a move with the old key left", {}, { id: "b", keys: ["other", "old"] }, "set_aside"],
      ["a move whose key came first", { state: "rekeyed" }, { id: "b" }, "set_aside"],
      ["state of an unknown cluster", { state: "upgraded" }, { id: "b" }, "set_aside"],
      ["state without an id", undefined, {}, "set_aside"],
      ["a node that has never joined", { state: "new" }, { id: "b" }, "keep"],
      ["a cluster without entries", { state: "empty" }, { id: "b" }, "keep"],
      ["a wrong id", {}, { id: "b" }, "refuse"],
      ["a changed id", { state: "carried" }, { id: "b" }, "refuse"],
      ["a wrong id in a change of keys", {}, { id: "b", keys: ["next"] }, "refuse"],
    ]
  ) {
    const verdict = judgeState(stored && { ...STORED, ...stored }, { ...STORED, ...configured });
    assertEquals(verdict, expected, why);
  }
});
