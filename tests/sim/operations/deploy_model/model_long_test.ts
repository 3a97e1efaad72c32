/** Written stories of the model of deployments, one for each way to go wrong, and some generated ones. */
import { GUARANTEE_STORIES } from "./guarantee_stories.ts";
import { sample, seeds } from "../../../support/seeds.ts";
import { assertHolds } from "./main.ts";
import { drawStory } from "./generator.ts";
import type { Round } from "./story.ts";

const dies = (skips = 0) => [{ kind: "client dies", at: "restart", skips }] as const;

/** A deploy that is cancelled after this many further restarts. */
const cancelled = (skips: number, edits = ["release"], flaw?: string) => [
  { edits, flaw, end: { kind: "Ctrl-C", at: "restart", skips, afterMs: 2_000 } },
];

const ROUNDS: Record<string, Partial<Round>> = {
  "a change breaks another schedule of its member": { flaw: "port alone" },
  "a change breaks other members": { flaw: "local database" },
  "a port moves in two schedules": { edits: ["port"] },
  "-ignore exempts a failure": { flaw: "port alone", ignores: true },
  "-ignore exempts the health check of a service": { flaw: "no answer", ignores: true },
  "a release kills its member": { flaw: "kills its member", watches: true },
  "a release crashes while a question waits": { flaw: "late crash", confirms: true },
  "a bad release follows a hiccup": { edits: ["tuning"], flaw: "port alone", hasHiccup: true },
  "a bad port follows an interrupted apply": { flaw: "port alone", followsApply: true },
  "a migration needs its release": { edits: ["rename"] },
  "a release brings a warning, and is rolled back": {
    edits: ["warning"],
    isPartial: true,
    isRegretted: true,
  },
  "a job patches the canary": {
    edits: ["release"],
    watches: true,
    disturbances: [{ kind: "patch job", at: "restart", afterMs: 8_000 }],
  },
  "a bad version loses its client": {
    flaw: "local database",
    disturbances: dies(),
    staysAway: true,
  },
  "an interrupted rotation is rolled back": {
    edits: ["password"],
    disturbances: dies(1),
    sequel: "rollback",
  },
  "an interrupted move of a port is rolled back": {
    edits: ["port"],
    disturbances: dies(2),
    sequel: "rollback",
  },
  "rollback withdraws an interrupted move of a port": {
    edits: ["port"],
    disturbances: dies(2),
    sequel: "stored rollback",
  },
  "rollback restores a hand-made file, and names a new and a purged one": {
    edits: ["takeover", "site"],
    isRegretted: true,
  },
  "a release follows a cancelled one": { edits: ["release"], followsCancelled: cancelled(1) },
  "a bad release follows a cancelled one, which is then rolled back too": {
    flaw: "no answer",
    followsCancelled: cancelled(1, ["release", "takeover"]),
    retries: 1,
    isRegretted: true,
  },
  "a bad release takes over a file after a cancelled one, and loses its client": {
    edits: ["takeover"],
    flaw: "no answer",
    followsCancelled: cancelled(1),
    disturbances: dies(),
    staysAway: true,
  },
  "a release follows a cancelled one with a new password": {
    edits: ["release"],
    followsCancelled: cancelled(9, ["release", "password"]),
  },
  "a bad database follows a cancelled release": {
    flaw: "local database",
    followsCancelled: cancelled(0),
  },
  "a fix follows a cancelled release that crashes later": {
    edits: ["release"],
    watches: true,
    followsCancelled: cancelled(1, [], "late crash"),
  },
  "a release that has killed its member is repeated": {
    flaw: "kills its member",
    watches: true,
    retries: 1,
  },
  "the canary is silenced": {
    flaw: "no answer",
    disturbances: [{ kind: "silence", at: "restart" }],
  },
  "a member has a full disk": {
    edits: ["release"],
    disturbances: [{ kind: "full disk", at: "before" }],
  },
  "a member misses a migration": {
    edits: ["migration"],
    disturbances: [{ kind: "kill", at: "before" }],
  },
  "a member joins after the migration": {
    edits: ["migration"],
    disturbances: [{ kind: "new member", at: "entry", skips: 0, afterMs: 700 }],
  },
  "the canary of a release that crashes later gets another role": {
    flaw: "late crash",
    watches: true,
    disturbances: [{ kind: "other role", at: "restart", afterMs: 8_000 }],
  },
  "a colleague deploys too": {
    edits: ["release"],
    disturbances: [{ kind: "second deploy", at: "restart" }],
  },
  "a colleague applies a fix": {
    flaw: "no answer",
    disturbances: [{ kind: "apply", at: "restart" }],
  },
};

Deno.test("written stories hold", async (t) => {
  for (const [name, round] of sample(Object.entries(ROUNDS), 8)) {
    await t.step(name, () => assertHolds({ seed: 1, size: 2, rounds: [{ edits: [], ...round }] }));
  }
});

Deno.test("generated stories hold", async (t) => {
  for (const seed of seeds(20)) {
    await t.step(`seed ${seed}`, () => assertHolds(drawStory(seed)));
  }
});

Deno.test("the stories of the guarantees hold", async (t) => {
  for (const [name, story] of sample(Object.entries(GUARANTEE_STORIES), 8)) {
    await t.step(`guarantee ${name}`, () => assertHolds({ seed: 1, size: 2, ...story }));
  }
});
