/**
 * Tests the plans of a type as a table: the fields of a check, the state of the host, and the operations.
 * @module
 */
import { assertEquals, assertMatch } from "@std/assert";
import { checkType } from "../../lib/checks/registry.ts";
import { describeCall } from "../../lib/checks/repairs/plan_text.ts";
import { RepairRefusal } from "../../lib/checks/repairs/repair.ts";
import type { FakeHost } from "./fakes/fake_host.ts";

/** A line for each operation, with what it lacks; or why there is no plan. */
export function plan(type: string, fields: object, seen: object): string[] | string {
  try {
    return checkType(type)!.repair!.plan(fields, seen).operations.map((each) =>
      [
        describeCall(each).replaceAll("'", ""),
        ...each.lacks?.map(({ kind, name }) => `${kind} ${name}`) ?? [],
      ]
        .join(" after ")
    );
  } catch (error) {
    if (error instanceof RepairRefusal) return error.message;
    throw error;
  }
}

/** A row has what differs from the common fields and from what is commonly seen. */
export function table(
  type: string,
  common: object,
  seen: object,
  rows: [object, object, string[] | RegExp][],
) {
  Deno.test(`the plans of ${type}`, () => {
    for (const [fields, differing, expected] of rows) {
      const found = plan(type, { ...common, ...fields }, { ...seen, ...differing });
      if (expected instanceof RegExp) {
        assertMatch(typeof found === "string" ? found : "a plan", expected);
      } else assertEquals(found, expected, JSON.stringify(fields));
    }
  });
}

/** Runs a check on a fake host. `seen` is what its plan gets. */
export async function probeOn(host: FakeHost, type: string, fields: object) {
  let seen;
  const context = {
    host,
    signal: new AbortController().signal,
    keepSeen: (each) => {
      seen = each;
    },
  };
  return { outcome: await checkType(type)!.probe(fields, context), seen };
}
