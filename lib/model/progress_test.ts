import { assertEquals } from "@std/assert";
import { type MemberProgress, owedMembers } from "./progress.ts";

const PARTS: Readonly<Record<string, MemberProgress>> = {
  pending: { state: "pending" },
  running: { state: "running" },
  done: { state: "done", passed: true, report: new Uint8Array(0) },
  failed: { state: "unreached", memberState: "dead" },
  suspect: { state: "unreached", memberState: "suspect" },
  left: { state: "unreached", memberState: "left" },
  leftOut: { state: "skipped", reason: "not_alive" },
  cancelled: { state: "skipped", reason: "cancelled" },
  retagged: { state: "skipped", reason: "not_targeted" },
};
const OPEN = { held: false, cancelled: false, expired: false, stopped: false };

function owed(names: readonly string[], changes: Partial<typeof OPEN> = {}): string[] {
  const members = names.map((name) => [name, PARTS[name]!] as const);
  return owedMembers(members, { ...OPEN, ...changes });
}

Deno.test("a batch is owed to members that have not started it and may still do", () => {
  const all = Object.keys(PARTS);
  assertEquals(owed(all), ["pending", "failed", "suspect", "left", "leftOut"]);
  for (const end of ["cancelled", "expired", "stopped"]) {
    assertEquals(owed(all, { [end]: true }), [], end);
  }
});

Deno.test("a held batch is owed while its origin waits for a member, and not to those left out", () => {
  const held = { held: true };
  assertEquals(owed(Object.keys(PARTS), held), ["pending", "failed", "suspect", "left"]);
  assertEquals(owed(["done", "failed", "leftOut"], held), []);
  for (const awaited of ["pending", "running", "suspect"]) {
    assertEquals(owed(["failed", awaited], held).includes("failed"), true, awaited);
  }
});
