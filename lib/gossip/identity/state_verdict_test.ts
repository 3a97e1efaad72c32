import { assertEquals } from "@std/assert";
import { judgeState } from "./state_verdict.ts";

const STORED = { id: "a", state: "native", label: "", keys: ["old", "next"] };

function judge(stored, settings, more = {}) {
  const verdict = judgeState(stored && { ...STORED, ...stored }, { ...STORED, ...settings }, more);
  return verdict.refused ?? verdict;
}

Deno.test("a node with a configured id keeps only the state of that cluster", () => {
  for (
    const [why, stored, settings, expected] of [
      ["a restart", {}, {}, "keep"],
      ["a new key", {}, { keys: ["other"] }, "keep"],
      ["a new label", {}, { label: "other" }, "keep"],
      ["the id ends a doubt of 0.14.0", { state: "rekeyed" }, {}, "keep"],
      ["a move", {}, { id: "b", keys: ["other"] }, "set_aside"],
      ["a move by the label", {}, { id: "b", label: "other" }, "set_aside"],
      ["a move with the old key left", {}, { id: "b", keys: ["other", "old"] }, "set_aside"],
      ["a move whose key came first", { state: "rekeyed" }, { id: "b" }, "set_aside"],
      ["state of an unknown cluster", { state: "upgraded" }, { id: "b" }, "set_aside"],
      ["state without an id", undefined, {}, "set_aside"],
      ["a node that has never joined", { state: "new" }, { id: "b" }, "keep"],
      ["a cluster without entries", { state: "empty" }, { id: "b" }, "keep"],
      ["a wrong id", {}, { id: "b" }, "id"],
      ["a changed id", { state: "carried" }, { id: "b" }, "id"],
      ["a wrong id in a change of keys", {}, { id: "b", keys: ["next"] }, "id"],
    ]
  ) assertEquals(judge(stored, settings), expected, why);
});

Deno.test("a node without a configured id refuses a used state under another key or label", () => {
  for (
    const [why, stored, settings, expected, more] of [
      ["a restart", {}, {}, "keep"],
      ["a rotation", { keys: ["old"] }, { keys: ["next", "old"] }, "keep"],
      ["a first key", { keys: [""] }, { keys: ["first"] }, "keep"],
      ["encryption ends in steps", { keys: ["", "old"] }, { keys: [""] }, "keep"],
      ["state without an id", undefined, {}, "keep"],
      ["a mistyped key is corrected", { state: "new" }, { keys: ["other"] }, "keep"],
      ["a young cluster", { state: "empty" }, { keys: ["other"] }, "set_aside"],
      ["after leave", {}, { keys: ["other"] }, "set_aside", { hasLeft: true }],
      ["a return after leave", {}, {}, "keep", { hasLeft: true }],
      ["another key", {}, { keys: ["other"] }, "key"],
      ["only plaintext is shared", { keys: ["old", ""] }, { keys: ["other", ""] }, "key"],
      ["a lost setting of the key", {}, { keys: [""] }, "key"],
      ["a doubt of 0.14.0", { state: "rekeyed" }, {}, "key"],
      ["another label", { state: "carried" }, { label: "other" }, "label"],
    ]
  ) assertEquals(judge(stored, { ...settings, id: undefined }, more), expected, why);
});
