/**
 * Runs the probe and the plan of a type that edits a file, on a fake host.
 * @module
 */
import { assertEquals, assertMatch } from "@std/assert";
import { Prober } from "../../lib/checks/probe.ts";
import { checkType } from "../../lib/checks/registry.ts";
import { RepairRefusal } from "../../lib/checks/repairs/repair.ts";
import { FakeHost } from "./fakes/fake_host.ts";

/** The outcome, and the file after the repair. Texts have one character for each byte. */
export async function editFile(name: string, given: object, before?: string) {
  const type = checkType(name)!;
  const { longIntegers, links = {}, ...fields } = { path: "/a", repair: true, ...given };
  const host = new FakeHost();
  for (const [path, target] of Object.entries(links)) host.links.set(path, target);
  if (before !== undefined) {
    host.files.set(
      fields.path,
      Uint8Array.from(before, (each) => each.charCodeAt(0)),
    );
  }
  let seen;
  const outcome = await new Prober({
    host,
    clock: { nowMs: () => 0 },
    timers: { after: () => () => {} },
  }).outcome({
    check: { name, type: name, fields, action: ":", longIntegers },
    type,
    stopping: new AbortController().signal,
    options: {
      node: "a",
      batchId: "1",
      keepSeen: (each) => {
        seen = each;
      },
    },
  });
  if (outcome.status === "error" && seen === undefined) {
    return { outcome, after: before, refusal: outcome.reason };
  }
  if (outcome.noAction || !fields.repair) return { outcome, after: before };
  try {
    const [write] = type.repair!.plan(fields, seen).operations;
    assertEquals(outcome.status === "pass", write === undefined);
    return { outcome, after: write ? atob(write.content.base64) : before, lacks: write?.lacks };
  } catch (error) {
    if (!(error instanceof RepairRefusal)) throw error;
    return { outcome, after: before, refusal: error.message };
  }
}

/** Each row has a file, the fields, and either the repaired file, which must pass, or the refusal. */
export function testEdits(
  name: string,
  type: string,
  rows: [string | undefined, object, string | RegExp][],
) {
  Deno.test(name, async () => {
    for (const [before, fields, expected] of rows) {
      const label = JSON.stringify([before, fields]);
      const { after, refusal } = await editFile(type, fields, before);
      if (expected instanceof RegExp) assertMatch(refusal ?? `wrote ${after}`, expected, label);
      else {
        assertEquals(refusal ?? after, expected, label);
        assertEquals((await editFile(type, fields, after)).outcome, { status: "pass" }, label);
      }
    }
  });
}

/**
 * Each row has a file, fields that are refused, the message, and for each advice in it the changed fields. With
 * those, one repair must make the check pass.
 */
export function testAdvice(
  name: string,
  type: string,
  common: object,
  rows: [string, object, RegExp, ...object[]][],
) {
  Deno.test(name, async () => {
    for (const [before, fields, message, ...fixes] of rows) {
      const { refusal } = await editFile(type, { ...common, ...fields }, before);
      assertMatch(refusal ?? `accepted ${JSON.stringify(fields)}`, message);
      for (const fix of fixes) {
        const fixed = JSON.parse(JSON.stringify({ ...common, ...fields, ...fix }));
        const { after, refusal } = await editFile(type, fixed, before);
        assertEquals(refusal, undefined, JSON.stringify(fixed));
        assertEquals((await editFile(type, fixed, after)).outcome, { status: "pass" });
      }
    }
  });
}
