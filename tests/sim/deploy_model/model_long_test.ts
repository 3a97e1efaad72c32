/** Written stories of the model of deployments, one for each way to go wrong, and some generated ones. */
import { assertHolds } from "./main.ts";
import { drawStory, type Round } from "./story.ts";
import { seeds } from "../../support/seeds.ts";

const dies = (skips = 0) => [{ kind: "client dies", at: "restart", skips }] as const;

const ROUNDS: Record<string, Partial<Round>> = {
  "a change breaks another schedule of its member": { flaw: "port alone" },
  "a change breaks other members": { flaw: "local database" },
  "a port moves in two schedules": { edits: ["port"] },
  "-ignore excuses a failure": { flaw: "port alone", ignores: true },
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
  "a colleague deploys too": {
    edits: ["release"],
    disturbances: [{ kind: "second deploy", at: "restart" }],
  },
  "a colleague applies a fix": {
    flaw: "no answer",
    disturbances: [{ kind: "apply", at: "restart" }],
  },
};

for (const [name, round] of Object.entries(ROUNDS)) {
  Deno.test(name, () => assertHolds({ seed: 1, size: 2, rounds: [{ edits: [], ...round }] }));
}

Deno.test("generated stories hold", async () => {
  for (const seed of seeds(5)) await assertHolds(drawStory(seed));
});

const SEEDS = {
  "a member that returns starts no release during its migration": 139,
  "an old failure keeps no member drained": 88,
  "a full member that lacks a secret is only left out": 84,
  "the wait for a member that is cut off is explained in time": 148,
  "a member that joins between two steps is no canary": 454,
};

for (const [name, seed] of Object.entries(SEEDS)) {
  Deno.test(name, () => assertHolds(drawStory(seed)));
}
