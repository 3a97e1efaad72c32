import { assertEquals } from "@std/assert";
import { batchesText } from "./batches.ts";

/** The state and the subject of a finished batch on three members. */
function describeRow(command, { dryRun, changes }, options = { terminal: true, columns: 80 }) {
  const none = { unreached: 0, owed: 0, skipped: 0, refused: 0, notPassing: 0, repaired: 0 };
  const batch = {
    batchId: "01JGFJJZ00ABCDEFGHJKMNPQRS",
    issuedAtMs: 0,
    origin: "a",
    target: {},
    cancelled: false,
    command,
    summary: { type: "checks", names: ["command"], dryRun },
    counts: { ...none, targeted: 3, answered: 3, changes },
  };
  const cells = batchesText([batch], 0, { color: false, ...options }).split("\n")[1].split(/  +/);
  return `${cells[2]}: ${cells.at(-1)}`;
}

Deno.test("the list of batches says what a copy has changed or would change", () => {
  const dry = "copy -dry-run -mode=600 '-validate=sh -n a' a /etc/a";
  assertEquals(describeRow(dry, { dryRun: true, changes: 3 }), "3 to change: copy a /etc/a");
  assertEquals(describeRow(dry, { dryRun: true }), "dry run: copy a /etc/a");
  assertEquals(describeRow("copy - /etc/a", { changes: 2 }), "2 changed: copy - /etc/a");
  assertEquals(describeRow("copy a /etc/a", {}), "finished: copy a /etc/a");
  assertEquals(describeRow(dry, { dryRun: true, changes: 3 }, {}), `finished: dry run: $ ${dry}`);
});
