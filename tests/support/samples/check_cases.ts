/**
 * Cases of check types: fields with their outcomes on a fake host, and values that are refused.
 * @module
 */
import { assertEquals, assertThrows } from "@std/assert";
import type { FieldValue } from "../../../lib/model/check.ts";
import type { FieldValues } from "../../../lib/checks/check_type.ts";
import { carriedCodes } from "../../../lib/model/outcome_code.ts";
import { parseCheckFile } from "./check_file.ts";
import { checkType } from "../../../lib/checks/registry.ts";
import { CheckFileError, HostError } from "../../../lib/base/errors.ts";
import { FakeHost } from "../fakes/fake_host.ts";

/** Fields of a check, and its outcome: `pass`, the reason of a failure, or an error. */
export type Case = readonly [FieldValues, string];

/** Probes a type with the fields of each case. The reason must contain the strings of its codes. */
export async function assertOutcomes(
  type: string,
  { host = new FakeHost(), cases }: { readonly host?: FakeHost; readonly cases: readonly Case[] },
): Promise<void> {
  const signal = new AbortController().signal;
  for (const [fields, expected] of cases) {
    const probing = checkType(type)?.probe(fields, { host, signal });
    const found = await probing?.then(
      (outcome) => {
        assertEquals(carriedCodes(outcome), outcome.codes, `the codes of ${outcome.reason}`);
        return outcome.status === "pass" ? "pass" : outcome.reason;
      },
      (error) => error instanceof HostError ? `error: ${error.message}` : Promise.reject(error),
    );
    assertEquals(found, expected, `${type} ${JSON.stringify(fields)}`);
  }
}

/** A type, a field, a bad value of it, and what is wrong with that. */
export type BadValue = readonly [string, string, FieldValue, string];

/** Each bad value is refused with its place and what was expected. */
export function assertRefused(values: readonly BadValue[]): void {
  for (const [name, field, value, expected] of values) {
    const { [field]: _, ...example } = checkType(name)?.example ?? {};
    const text = `{"a": {"type": "${name}",\n"${field}": ${JSON.stringify(value)}, `;
    const rest = JSON.stringify({ ...example, title: "x" }).slice(1);
    const error = assertThrows(
      () => parseCheckFile(new TextEncoder().encode(`${text}${rest}}`)),
      CheckFileError,
    );
    const place = { check: "a", field, line: 2, column: field.length + 5 };
    assertEquals(error.problems, [{ ...place, message: expected }], `${name}.${field}`);
  }
}
