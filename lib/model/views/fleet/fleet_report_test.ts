import { assertStringIncludes } from "@std/assert";
import { largeFleet } from "../../../../tests/support/samples/large_fleet.ts";
import { chooseNoteStyle, fleetReport } from "./fleet_report.ts";

Deno.test("the notes call a member down only in text on a terminal", () => {
  const fleet = largeFleet(3);
  const off = {
    state: "failed",
    standing: "failed",
    why: "it does not answer",
    stale: true,
  } as const;
  const status = { ...fleet, members: [{ ...fleet.members[0]!, ...off }] };
  const notes = (output: string, terminal: boolean) =>
    fleetReport(status, chooseNoteStyle(output, terminal)).fleet!.notes.join("\n");
  assertStringIncludes(notes("text", true), "down, it does not answer (1)");
  assertStringIncludes(notes("text", false), "failed, it does not answer (1)");
  assertStringIncludes(notes("markdown", true), "failed, it does not answer (1)");
});
