/**
 * Short stories for each guarantee.
 * @module
 */
import type { Outage, Round, Story } from "./story.ts";

const RELEASE: Round = { edits: ["release"] };
const ROLLBACK: Round = { edits: [], rollsBack: true };
const ALL_SICK: Outage = { kind: "sick", nodes: ["n1", "n2"], ageMs: 2_000 };
const ONE_SICK: Outage = { kind: "sick", nodes: ["n1"], ageMs: 70_000 };

/** By the number of the guarantee, and what the story shows. Each has two web servers. */
export const GUARANTEE_STORIES: Record<string, Omit<Story, "seed" | "size">> = {
  "1: an outside check counts just after an outage": {
    balancer: "each",
    rounds: [{ edits: [], flaw: "loopback", outage: { ...ONE_SICK, kind: "over" } }],
  },
  "1: the only outside check is lost": {
    balancer: "each",
    rounds: [{ ...RELEASE, disturbances: [{ kind: "balancer lost", at: "restart" }] }],
  },
  "1: a retry hides every second failure": { rounds: [{ edits: ["wobble"] }] },
  "2: a later step without repairs exempts nothing": {
    rounds: [{ edits: ["interval"], flaw: "port alone" }],
  },
  "2: any action of a file is watched": {
    hasPlainAction: true,
    rounds: [{ edits: [], flaw: "late proxy", watches: true }],
  },
  "2: systemd hides the crashes of a service that an action has restarted": {
    hasPlainAction: true,
    restartsItself: true,
    rounds: [{ edits: [], flaw: "late proxy", watches: true }],
  },
  "2: a release that a script has started is watched": {
    installer: "script",
    rounds: [{ edits: [], flaw: "late crash", watches: true }],
  },
  "2: a new password hides what a rename breaks, also in a retry": {
    rounds: [{ edits: ["rename", "password"], flaw: "no answer", retries: 1 }],
  },
  "2: a rename stands between a failure and the step that may end it": {
    rounds: [{ edits: ["rename"], flaw: "local database" }],
  },
  "3: a release that its migration needs outlasts a bad proxy": {
    rounds: [{ edits: ["rename"], flaw: "bad proxy" }],
  },
  "3: the canary keeps its release if the migration fails on the next member, also in a retry": {
    rounds: [{ edits: ["release"], flaw: "second migration", retries: 1 }],
  },
  "3: a rollback repeats the action that has installed a bad release": {
    installer: "subscribed",
    rounds: [{ edits: [], flaw: "no start", retries: 1 }, RELEASE],
  },
  "3: a rollback cannot fix one member": {
    rounds: [RELEASE, { ...ROLLBACK, outage: { ...ALL_SICK, stuck: "n1" }, retries: 1 }],
  },
  "3: a rollback goes on after its canary has undone it": {
    rounds: [RELEASE, { ...ROLLBACK, outage: { ...ONE_SICK, ageMs: 2_000, stuck: "n1" } }],
  },
  "4: a fix does not begin on the last server": {
    drains: true,
    rounds: [{ ...RELEASE, outage: ONE_SICK }],
  },
  "4: a failure of all members does not hide the broken one": {
    failing: "schema",
    rounds: [{ edits: ["release", "rename"], outage: { ...ONE_SICK, nodes: ["n2"] } }],
  },
  "4: a bad release has halted the repairs": {
    limit: "max-failures",
    rounds: [RELEASE, { ...ROLLBACK, outage: { ...ONE_SICK, kind: "crash" } }],
  },
  "4: an old failure keeps no fixed member drained": {
    drains: true,
    failing: "app",
    rounds: [{ ...RELEASE, outage: { ...ALL_SICK, kind: "crash", ageMs: 70_000 } }],
  },
  "4: only the balancer sees that a rollback needs its next step": {
    balancer: "each",
    rounds: [
      { edits: ["release", "port"] },
      { ...ROLLBACK, outage: { ...ALL_SICK, kind: "crash" } },
    ],
  },
  "4: a client is rolled back before its backend": { rounds: [{ edits: ["interface"] }, ROLLBACK] },
  "5: a bad new file is deployed three times": {
    hasPlainAction: true,
    rounds: [{ edits: [], flaw: "new file", retries: 2 }],
  },
  "5: a migration is repeated, and then gets its release": {
    rounds: [{ edits: [], flaw: "rename alone", retries: 1 }, { edits: ["migration"] }],
  },
  "5: a key is revoked while a failed start keeps the lease, and halts the repairs": {
    drains: true,
    limit: "max-failures",
    rounds: [{ edits: ["revocation"], outage: { ...ALL_SICK, kind: "crash" } }],
  },
  "6: a withdrawn rename names the next command": {
    rounds: [{
      edits: ["rename"],
      disturbances: [{ kind: "client dies", at: "entry", skips: 4, afterMs: 207 }],
      sequel: "rollback",
    }],
  },
  "6: the client dies in its commit, and a member joins": {
    rounds: [{
      edits: ["release", "new name", "job"],
      disturbances: [{ kind: "client dies", at: "commit" }],
      staysAway: true,
      gainsMember: true,
    }],
  },
};
