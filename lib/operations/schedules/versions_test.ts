import { createHash } from "node:crypto";
import { assertEquals, assertThrows } from "@std/assert";
import { checkNamed } from "../../../tests/support/samples/batches.ts";
import { definitionWith } from "../../../tests/support/samples/schedules.ts";
import { UsageError, WireError } from "../../base/errors.ts";
import { matchesTarget } from "../../model/target.ts";
import { decodeDefinition, encodeDefinition, SCHEDULE_MAX_BYTES } from "./definition.ts";
import { decodeVersions, definitionForMember, encodeVersions } from "./versions.ts";
import { isPacked, pack, UNPACKED_MAX_BYTES } from "./packing.ts";

const LEASED = { maxRepairs: 9, maxFailures: 1, arbiters: ["a"] };
const OLD = definitionWith();
const NEW = definitionWith({ checks: [checkNamed("new")], alertAfter: 5, brakes: LEASED });
const OLD_LEASED = definitionWith({ brakes: { maxFailures: 7, arbiters: ["b"] } });
const stage = { definition: NEW, nodes: ["canary"] };
const defined = (versions) =>
  Object.fromEntries(Object.entries(versions).filter(([, value]) => value !== undefined));

Deno.test("a stage runs the new checks under the repair limits that hold for all members", () => {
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

Deno.test("a schedule of over half the limit is packed, and keeps its previous version", () => {
  const length = Math.ceil(0.6 * SCHEDULE_MAX_BYTES / 1_000);
  const large = definitionWith({
    checks: Array.from({ length }, (_, at) => checkNamed(`c${at}`, { action: "x".repeat(1_000) })),
  });
  const encoded = encodeVersions({ present: large, previous: encodeDefinition(large) });
  assertEquals(decodeDefinition(decodeVersions(encoded).previous!), large);
  const staged = { present: large, stage: { ...stage, definition: large } };
  assertEquals([encoded, encodeVersions(staged)].map(isPacked), [true, true]);
  assertEquals(decodeVersions(encodeVersions(staged)).stage?.definition, large);
});

const withNoise = (length: number, seed: string) =>
  definitionWith({
    checks: Array.from(
      { length },
      (_, at) =>
        checkNamed(`c${at}`, { action: createHash("sha512").update(seed + at).digest("hex") }),
    ),
  });

Deno.test("what the versions of 5,000 checks share is stored once", () => {
  const present = withNoise(5_000, "a");
  const definition = { ...present, checks: present.checks.slice(1) };
  const previous = encodeDefinition({ ...present, checks: present.checks.slice(2) });
  const read = decodeVersions(
    encodeVersions({ present, previous, stage: { ...stage, definition } }),
  );
  const all = [read.present!, read.stage!.definition, decodeDefinition(read.previous!)];
  assertEquals(all.map(({ checks }) => checks.length), [5_000, 4_999, 4_998]);
  const other = { present, stage: { ...stage, definition: withNoise(5_000, "b") } };
  assertThrows(() => encodeVersions(other), UsageError, "when compressed; maximum 524288");
});

Deno.test("a packed entry that is cut, or unpacks beyond the limit, is refused", () => {
  assertThrows(() => decodeVersions(pack(encodeDefinition(OLD)).subarray(0, 20)), WireError);
  const large = pack(new Uint8Array(UNPACKED_MAX_BYTES + 1));
  assertThrows(() => decodeVersions(large), WireError, "at most 8388608 bytes");
});
