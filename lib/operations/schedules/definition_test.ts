import { assert, assertEquals } from "@std/assert";
import { SETTINGS_FIELDS } from "../../model/schedule_settings.ts";
import { decodeDefinition, encodeDefinition } from "./definition.ts";
import { diffDefinitions } from "./difference.ts";

const FIRST = {
  timing: { type: "cron", cron: "0 3 * * sun", zone: "UTC" },
  target: { where: "role=web" },
  brakes: {
    maxRepairing: { type: "count", count: 1 },
    maxRepairs: 3,
    repairWindowMs: 3_600_000,
    maxFailures: 2,
    arbiters: ["a"],
  },
  alertAfter: 1,
  alertWhen: { type: "count", count: 2 },
  checks: [{
    name: "motd",
    type: "file_exists",
    fields: { path: "/etc/motd" },
    actionTimeoutMs: 60_000,
  }],
};
const CHOSEN = { ...FIRST, choice: { named: true, since: 1 } };
const GUARDED = {
  ...CHOSEN,
  guard: { schedule: "web", timeoutMs: 300_000, drainMs: 10_000 },
  failWhen: { type: "percent", percent: 100 },
};
const ALL = { ...GUARDED, job: true };

/** What `encodeDefinition` of each release has made of a definition with all its settings. */
const STORED = {
  "0.2.0": [
    FIRST,
    "lpOkY3JvbqswIDMgKiAqIHN1bqNVVEOBpXdoZXJlqHJvbGU9d2VilYKkdHlwZaVjb3VudKVjb3VudAEDzgA27oACkaFhAYKkdHlwZaVjb3VudKVjb3VudALEPpOmY2hlY2tzkdwAEaRtb3Rkq2ZpbGVfZXhpc3RzgaRwYXRoqS9ldGMvbW90ZMDN6mDAwMDAwMDAwMDAwMDA",
  ],
  "0.3.0": [
    CHOSEN,
    "lpSkY3JvbqswIDMgKiAqIHN1bqNVVEOSwwGBpXdoZXJlqHJvbGU9d2VilYKkdHlwZaVjb3VudKVjb3VudAEDzgA27oACkaFhAYKkdHlwZaVjb3VudKVjb3VudALEP5SmY2hlY2tzkdwAEaRtb3Rkq2ZpbGVfZXhpc3RzgaRwYXRoqS9ldGMvbW90ZMDN6mDAwMDAwMDAwMDAwMDAwA==",
  ],
  "0.4.0": [
    GUARDED,
    "mJSkY3JvbqswIDMgKiAqIHN1bqNVVEOSwwGBpXdoZXJlqHJvbGU9d2VilYKkdHlwZaVjb3VudKVjb3VudAEDzgA27oACkaFhAYKkdHlwZaVjb3VudKVjb3VudALEP5SmY2hlY2tzkdwAEaRtb3Rkq2ZpbGVfZXhpc3RzgaRwYXRoqS9ldGMvbW90ZMDN6mDAwMDAwMDAwMDAwMDAwJOjd2VizgAEk+DNJxCCpHR5cGWncGVyY2VudKdwZXJjZW50ZA==",
  ],
};

Deno.test("the stored schedule of each release decodes with all its settings", () => {
  for (const [release, [definition, stored]] of Object.entries(STORED)) {
    assertEquals(decodeDefinition(Uint8Array.fromBase64(stored)), definition, release);
  }
});

Deno.test("each setting is stored, and a change of it is a difference", () => {
  const others = {
    timing: { type: "every", everyMs: 60_000 },
    target: {},
    brakes: { ...ALL.brakes, maxRepairs: 4 },
    alertAfter: 2,
  };
  assertEquals(decodeDefinition(encodeDefinition(ALL)), ALL);
  for (const key of Object.keys(SETTINGS_FIELDS)) {
    assert(key in ALL, `give ${key} a value in ALL`);
    const changed = decodeDefinition(encodeDefinition({ ...ALL, [key]: others[key] }));
    assert(diffDefinitions(ALL, changed).length > 0, key);
  }
});
