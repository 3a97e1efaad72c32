/**
 * Cases of check types on this host, under the daemon's permissions.
 * @module
 */
import { assertEquals } from "@std/assert";
import type { FieldValues } from "../../../lib/checks/check_type.ts";
import { type Answer, ask } from "./ask_host.ts";
import type { OtherMachine } from "./other_machine.ts";
import { mustRun } from "../process.ts";

/** Type and fields of a check, and its outcome: `pass`, the reason of a failure, or an error. */
export type Case = readonly [string, FieldValues, string | RegExp];

/** What a shell command prints. */
export async function sh(command: string): Promise<string> {
  return (await mustRun({ program: "/bin/sh", args: ["-c", command] })).trimEnd();
}

function found({ result, error }: Answer): string {
  return error ?? (result?.status === "pass" ? "pass" : String(result?.reason));
}

/** Runs all checks in one process. */
export async function assertOutcomes(
  cases: readonly Case[],
  machine?: OtherMachine,
): Promise<void> {
  const requests = cases.map(([type, fields]) => ({ do: "probe", type, fields }) as const);
  const answers = await ask(requests, { machine });
  const label = (index: number, text: string) =>
    `${JSON.stringify(cases[index]?.slice(0, 2))} ${text}`;
  assertEquals(
    answers.map((answer, index) => {
      const expected = cases[index]?.[2];
      const outcome = found(answer);
      const isExpected = expected instanceof RegExp ? expected.test(outcome) : expected === outcome;
      return label(index, isExpected ? String(expected) : outcome);
    }),
    cases.map(([, , expected], index) => label(index, String(expected))),
  );
}

/** Whether a program is on this machine. */
export function has(program: string): boolean {
  const args = ["-c", `command -v ${program}`];
  return new Deno.Command("/bin/sh", { args, stdout: "null" }).outputSync().success;
}
