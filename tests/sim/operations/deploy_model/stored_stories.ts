/**
 * Generated stories that once failed. They are written out, so that the generator may change.
 * @module
 */
import type { Story } from "./story.ts";

/** By what each one shows. */
export const STORED_STORIES: Record<string, Story> = {
  "the wait for the last server is bounded": {
    seed: 1,
    size: 2,
    drains: true,
    rounds: [{ edits: ["release"], disturbances: [{ kind: "kill", at: "before" }] }],
  },
  "a member that returns starts no release during its migration": {
    seed: 139,
    size: 3,
    restartsItself: true,
    rounds: [
      {
        edits: ["migration"],
        disturbances: [
          { kind: "power cut", at: "before", isElsewhere: true, forMs: 25000 },
          { kind: "new member", at: "restart", skips: 2, afterMs: 3 },
        ],
        staysAway: true,
        sequel: "repeat",
      },
      { edits: ["port"], disturbances: [], sequel: "rollback" },
    ],
  },
  "an old failure keeps no member drained": {
    seed: 88,
    size: 2,
    drains: true,
    restartsItself: true,
    failing: "app",
    rounds: [{ edits: ["takeover", "password"], disturbances: [], sequel: "old files" }],
  },
  "a full member that lacks a secret is only left out": {
    seed: 84,
    size: 2,
    rounds: [{
      edits: ["tuning", "password", "port"],
      disturbances: [
        { kind: "client dies", at: "restart", afterMs: 12, forMs: 25000 },
        { kind: "full disk", at: "before", isElsewhere: true },
      ],
      sequel: "repeat",
    }, {
      edits: ["release", "password", "port"],
      disturbances: [
        { kind: "Ctrl-C", at: "restart", skips: 1, afterMs: 8, isElsewhere: true },
        { kind: "new member", at: "restart", afterMs: 12, forMs: 3000 },
      ],
      sequel: "old files",
    }],
  },
  "the wait for a member that is cut off is explained in time": {
    seed: 148,
    size: 2,
    flaky: "db",
    rounds: [{
      edits: ["site", "port"],
      disturbances: [{ kind: "partition", at: "restart", skips: 1, afterMs: 517 }],
      sequel: "rollback",
    }],
  },
  "a member that joins between two steps is no canary": {
    seed: 454,
    size: 2,
    failing: "schema",
    rounds: [{
      edits: ["site"],
      flaw: "no start",
      disturbances: [
        { kind: "client dies", at: "restart", skips: 1, afterMs: 1151, forMs: 25000 },
        { kind: "kill", at: "entry", skips: 11, afterMs: 1501 },
      ],
      staysAway: true,
      sequel: "rollback",
    }, {
      edits: ["takeover"],
      flaw: "misread password",
      disturbances: [
        { kind: "kill", at: "before" },
        { kind: "new member", at: "restart", afterMs: 12, isElsewhere: true },
      ],
      sequel: "repeat",
    }],
  },
  "a file that the old version has rewritten is not reported as staying": {
    seed: 71,
    size: 2,
    rounds: [{ edits: [], flaw: "no answer", followsApply: true }],
  },
  "a member that returns locked out gets the migration and the new password": {
    seed: 567801,
    size: 3,
    drains: true,
    limit: "max-failures",
    flaky: "db",
    sharesFile: true,
    rounds: [{
      edits: ["password", "migration"],
      disturbances: [
        { kind: "power cut", at: "entry", skips: 4, afterMs: 230, isElsewhere: true, forMs: 25000 },
      ],
      sequel: "old files",
    }],
  },
  "a member that returns locked out ends an abandoned rotation": {
    seed: 5055,
    size: 3,
    drains: true,
    limit: "max-failures",
    flaky: "schema",
    rounds: [{
      edits: ["takeover", "password"],
      flaw: "bad proxy",
      disturbances: [
        { kind: "Ctrl-C", at: "restart", skips: 2, afterMs: 109, isElsewhere: true, forMs: 25000 },
        { kind: "power cut", at: "before" },
      ],
      staysAway: true,
      sequel: "rollback",
    }],
  },
  "a member whose old version is blocked by a new member has recovered after its restart": {
    seed: 731079,
    size: 2,
    hasThreshold: true,
    rounds: [
      { edits: ["rename"], flaw: "bad proxy", retries: 1 },
      {
        edits: ["job", "tuning"],
        flaw: "misread password",
        disturbances: [{ kind: "new member", at: "before" }],
      },
    ],
  },
  "the canary of a new password is watched, although the others are locked out": {
    seed: 822033,
    size: 2,
    balancer: "each",
    restartsItself: true,
    failing: "schema",
    flaky: "app",
    rounds: [{
      edits: ["migration", "port"],
      flaw: "no start",
      disturbances: [{ kind: "partition", at: "before", forMs: 3000 }],
      sequel: "repeat",
    }, {
      edits: ["password"],
      flaw: "kills its member",
      watches: true,
      disturbances: [{ kind: "power cut", at: "entry", skips: 1, forMs: 3000 }],
      sequel: "old files",
    }],
  },
  "a cancelled release does not count as harm when a port moves": {
    seed: 13235,
    size: 3,
    limit: "max-failures",
    balancer: "each",
    hasThreshold: true,
    restartsItself: true,
    installer: "script",
    rounds: [{
      followsCancelled: [{
        edits: ["release"],
        end: { kind: "Ctrl-C", at: "restart", skips: 3, afterMs: 38 },
      }],
      edits: ["release", "port"],
      disturbances: [],
    }],
  },
  "a cancelled migration does not make a bad release a fix": {
    seed: 13145,
    size: 3,
    limit: "max-repairing",
    rounds: [{
      followsCancelled: [{
        edits: ["release", "migration"],
        end: { kind: "client dies", at: "restart", skips: 1, afterMs: 3188 },
      }],
      edits: ["release", "password"],
      flaw: "second member",
      disturbances: [],
      staysAway: true,
    }],
  },
  "a cancelled change of the password goes on": {
    seed: 13225,
    size: 3,
    drains: true,
    limit: "max-repairing",
    hasThreshold: true,
    restartsItself: true,
    rounds: [{
      followsCancelled: [
        {
          edits: ["release", "port"],
          end: { kind: "client dies", at: "restart", skips: 1, afterMs: 5077 },
        },
        { edits: ["release", "password"], end: { kind: "Ctrl-C", at: "restart", afterMs: 379 } },
      ],
      edits: ["release"],
      disturbances: [],
      staysAway: true,
    }],
  },
  "no member returns to a cancelled version that it has undone": {
    seed: 13405,
    size: 3,
    limit: "max-failures",
    hasThreshold: true,
    restartsItself: true,
    rounds: [{
      followsCancelled: [{
        edits: ["release"],
        flaw: "no answer",
        end: { kind: "Ctrl-C", at: "restart", skips: 1, afterMs: 3439 },
      }],
      edits: ["release", "migration"],
      flaw: "no answer",
      disturbances: [],
      staysAway: true,
      retries: 1,
    }],
  },
  "a repeated bad release still returns to the cancelled one before it": {
    seed: 13415,
    size: 3,
    limit: "max-failures",
    restartsItself: true,
    rounds: [{
      followsCancelled: [{
        edits: ["release", "password"],
        end: { kind: "Ctrl-C", at: "restart", skips: 9, afterMs: 4998 },
      }, {
        edits: ["release", "takeover"],
        end: { kind: "client dies", at: "restart", afterMs: 5741 },
      }],
      edits: ["release", "migration"],
      flaw: "no answer",
      disturbances: [{ kind: "Ctrl-C", at: "restart", afterMs: 129 }],
    }],
  },
  "the members that a cancelled password has locked out come before the last server": {
    seed: 13435,
    size: 3,
    drains: true,
    balancer: "random",
    hasThreshold: true,
    sharesFile: true,
    rounds: [{
      followsCancelled: [{
        edits: ["release"],
        end: { kind: "Ctrl-C", at: "restart", afterMs: 3779 },
      }, {
        edits: ["release", "password"],
        end: { kind: "client dies", at: "restart", skips: 1, afterMs: 6477 },
      }],
      edits: ["release", "tuning"],
      disturbances: [],
    }],
  },
};
