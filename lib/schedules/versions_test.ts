import { assertEquals, assertThrows } from "@std/assert";
import { checkNamed } from "../../tests/support/samples/batches.ts";
import { definitionWith } from "../../tests/support/samples/schedules.ts";
import { UsageError } from "../base/errors.ts";
import { matchesTarget } from "../model/target.ts";
import { decodeDefinition, encodeDefinition, SCHEDULE_MAX_BYTES } from "./definition.ts";
import { decodeVersions, definitionForMember, encodeVersions } from "./versions.ts";

const LEASED = { maxRepairs: 9, maxFailures: 1, arbiters: ["a"] };
const OLD = definitionWith();
const NEW = definitionWith({ checks: [checkNamed("new")], alertAfter: 5, brakes: LEASED });
const OLD_LEASED = definitionWith({ brakes: { maxFailures: 7, arbiters: ["b"] } });
const stage = { definition: NEW, nodes: ["canary"] };
const defined = (versions) =>
  Object.fromEntries(Object.entries(versions).filter(([, value]) => value !== undefined));

Deno.test("a stage runs the new checks under the brakes that hold for all members", () => {
  // The check, -alert-after, -max-repairs and -max-failures.
  for (
    const [versions, member, expected] of [
      [{ present: OLD }, "other", ["motd", 2, 3, undefined]],
      [{ stage }, "other", undefined],
      [{ stage }, "canary", ["new", 5, 9, 1]],
      [{ present: OLD, stage }, "other", ["motd", 2, 3, 1]],
      [{ present: OLD, stage }, "canary", ["new", 2, 3, 1]],
      [{ present: OLD_LEASED, stage }, "canary", ["new", 2, 3, 7]],
    ]
  ) {
    const own = definitionForMember(versions, member);
    assertEquals(
      own && [own.checks[0].name, own.alertAfter, own.brakes.maxRepairs, own.brakes.maxFailures],
      expected,
    );
  }
});

Deno.test("each combination of versions is decoded as it was encoded", () => {
  for (
    const versions of [
      { present: OLD },
      { present: NEW, previous: encodeDefinition(OLD), isRollback: true },
      { stage },
      { present: OLD, stage },
      { present: OLD_LEASED, stage },
    ]
  ) assertEquals(defined(decodeVersions(encodeVersions(versions))), versions);
});

Deno.test("a reader of one version runs the present one, and nothing of a first roll-out", () => {
  const read = (versions) => decodeDefinition(encodeVersions(versions));
  assertEquals(read({ present: OLD, stage }).checks, OLD.checks);
  for (const tags of [new Map(), new Map([["staged", "true"]])]) {
    assertEquals(matchesTarget(read({ stage }).target, { name: "canary", tags }), false);
  }
});

Deno.test("a schedule of over half the limit loses its rollback, and is refused in stages", () => {
  const length = Math.ceil(0.6 * SCHEDULE_MAX_BYTES / 1_000);
  const large = definitionWith({
    checks: Array.from({ length }, (_, at) => checkNamed(`c${at}`, { action: "x".repeat(1_000) })),
  });
  const encoded = encodeVersions({ present: large, previous: encodeDefinition(large) });
  assertEquals(defined(decodeVersions(encoded)), { present: large });
  const staged = { present: large, stage: { ...stage, definition: large } };
  assertThrows(() => encodeVersions(staged), UsageError, "leave out -batch-size");
});
