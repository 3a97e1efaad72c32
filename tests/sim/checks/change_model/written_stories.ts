/**
 * The written stories, by what they show. Each has one member unless it says otherwise.
 * @module
 */
import type { Story } from "./story.ts";

/** The stories by name. */
export const WRITTEN_STORIES: Readonly<Record<string, Partial<Story> & Pick<Story, "rounds">>> = {
  "a bad change is tried on one member, and its correction reaches all": {
    size: 2,
    hasOutsider: true,
    drains: true,
    rounds: [{ part: "conf", effect: "sick" }, { part: "conf", effect: "fine" }],
  },
  "a good change that waits for the end of another member's maintenance raises no alert": {
    size: 2,
    drains: true,
    rounds: [{
      part: "conf",
      effect: "fine",
      disturbances: [{ kind: "maintenance", at: "validate", forMs: 90_000 }],
    }],
  },
  "a member that could not store the end of its lease gets a new one after a power cut": {
    seed: 832002,
    size: 3,
    rounds: [{
      part: "conf",
      effect: "fine",
      disturbances: [
        { kind: "full disk", at: "restart", afterMs: 1_000, forMs: 25_000 },
        { kind: "power cut", at: "restart", afterMs: 15_000, forMs: 20_000 },
      ],
    }],
  },
  "a restart by hand just before a bad change does not hide its failure": {
    rounds: [{
      part: "conf",
      effect: "sick",
      disturbances: [{ kind: "edit and restart", at: "sent", afterMs: 100 }],
    }],
  },
  "a file that validate refuses is rolled back, and its lines stay private": {
    rounds: [{ part: "private", effect: "refused" }],
  },
  "a restart that fails is rolled back with the unit that requires the service": {
    editsLines: true,
    rounds: [{ part: "conf", effect: "dies" }],
  },
  "a crash loop is no good change": {
    restartsItself: true,
    rounds: [{ part: "conf", effect: "crashes" }],
  },
  "a daemon that was killed in a bad change rolls it back": {
    rounds: [{
      part: "conf",
      effect: "sick",
      disturbances: [{ kind: "kill", at: "restart", afterMs: 1_000, forMs: 3_000 }],
    }],
  },
  "a daemon that was killed after its rollback lets no other member try the change": {
    seed: 86,
    size: 3,
    rounds: [{
      part: "unit",
      effect: "dies",
      disturbances: [{ kind: "rename", at: "restart", afterMs: 3_195, forMs: 3_000 }],
    }],
  },
  "a good change is tried again if the daemon was killed before it could blame its host": {
    size: 2,
    rounds: [{
      part: "conf",
      effect: "fine",
      disturbances: [
        { kind: "partition", at: "restart", forMs: 55_000 },
        { kind: "kill", at: "rollback", afterMs: 2_500, forMs: 3_000 },
      ],
    }],
  },
  "a daemon that was killed after the rollback of a retry lets no other member retry": {
    size: 3,
    rounds: [
      { part: "unit", effect: "dies" },
      {
        part: "unit",
        effect: "dies",
        isRetry: true,
        disturbances: [{ kind: "kill", at: "rollback", afterMs: 2_500, forMs: 3_000 }],
      },
    ],
  },
  "a oneshot runs after a good change, and again after the rollback of a bad one": {
    isOneshot: true,
    rounds: [
      { part: "conf", effect: "fine" },
      { part: "conf", effect: "sick" },
      { part: "conf", effect: "dies" },
    ],
  },
  "a rollback waits for a disk that is mounted late": {
    rounds: [{
      part: "conf",
      effect: "sick",
      disturbances: [{ kind: "late mount", at: "restart", afterMs: 1_000, forMs: 10_000 }],
    }],
  },
  "a rollback is retried after a read-only moment": {
    rounds: [{
      part: "conf",
      effect: "refused",
      disturbances: [{ kind: "read-only disk", at: "validate", forMs: 3_000 }],
    }],
  },
  "a password from before two rollbacks stays hidden after a late mount": {
    logsIn: true,
    rounds: [
      { part: "key", effect: "refused" },
      {
        part: "key",
        effect: "refused",
        disturbances: [{ kind: "late mount", at: "rollback", afterMs: 1_500, forMs: 10_000 }],
      },
    ],
  },
  "a password that a rollback restores after a crash stays hidden": {
    logsIn: true,
    rounds: [
      { part: "key", effect: "refused" },
      {
        part: "key",
        effect: "sick",
        disturbances: [{ kind: "power cut", at: "restart", afterMs: 1_000, forMs: 3_000 }],
      },
    ],
  },
  "a change that an edit has replaced before the restart does not count as tried": {
    size: 2,
    rounds: [{
      part: "conf",
      effect: "sick",
      disturbances: [{ kind: "edit and restart", at: "restart", afterMs: 200 }],
    }],
  },
  "an edit does not keep the files of a service that is in a crash loop": {
    restartsItself: true,
    rounds: [{
      part: "private",
      effect: "crashes",
      disturbances: [{ kind: "edit and restart", at: "restart", afterMs: 50 }],
    }],
  },
  "a batch rolls back a bad password that its health check uses": {
    logsIn: true,
    rounds: [{ part: "key", effect: "sick", disturbances: [{ kind: "batch", at: "rollback" }] }],
  },
  "a rollback needs no space in /tmp": {
    rounds: [{
      part: "conf",
      effect: "sick",
      disturbances: [{ kind: "full /tmp", at: "restart", forMs: 50_000 }],
    }],
  },
  "a service that was restarted during validate is restarted by the rollback": {
    rounds: [{
      part: "conf",
      effect: "refused",
      disturbances: [{ kind: "restart by hand", at: "write" }],
    }],
  },
  "a linked unit restarts with its new command": {
    isLinked: true,
    rounds: [{ part: "unit", effect: "fine" }],
  },
  "a password that the health check uses is rolled back if bad, and takes no waiting member out": {
    size: 2,
    drains: true,
    logsIn: true,
    rounds: [{ part: "key", effect: "sick" }, { part: "key", effect: "fine" }],
  },
  "a password that has worked only while its rollback waited leaves the member healthy": {
    restartsItself: true,
    logsIn: true,
    rounds: [{
      part: "key",
      effect: "crashes",
      disturbances: [{ kind: "read-only disk", at: "restart", afterMs: 379, forMs: 80_000 }],
    }],
  },
  "an accepted finding and a refused change leave the member healthy": {
    hasAcceptedFinding: true,
    rounds: [{ part: "conf", effect: "refused" }],
  },
  "a good change that a partition has disturbed reaches all members": {
    size: 2,
    rounds: [{
      part: "conf",
      effect: "fine",
      disturbances: [{ kind: "partition", at: "restart" }],
    }],
  },
  "a late failure stops the member that has not made the change": {
    size: 2,
    restartsItself: true,
    rounds: [{
      part: "conf",
      effect: "late",
      disturbances: [{ kind: "silence", at: "validate", isElsewhere: true, forMs: 70_000 }],
    }],
  },
  "a late failure may still page while its fix waits for a slot": {
    seed: 418,
    size: 3,
    drains: true,
    editsLines: true,
    role: "view",
    hangsInReload: true,
    stopsFirst: true,
    rounds: [
      {
        part: "private",
        effect: "late",
        disturbances: [{ kind: "maintenance", at: "validate", isElsewhere: true, forMs: 80_000 }],
      },
      { part: "private", effect: "fine" },
    ],
  },
  "a restart by hand does not cut the verification short": {
    rounds: [{
      part: "conf",
      effect: "crashes",
      disturbances: [{ kind: "restart by hand", at: "restart", afterMs: 1_900 }],
    }],
  },
  "a good change is tried again after its disk was missing": {
    rounds: [{
      part: "conf",
      effect: "fine",
      disturbances: [{ kind: "missing disk", at: "restart", forMs: 3_000 }],
    }],
  },
  "a member whose disk was missing tries its old files before it retries a failed change": {
    seed: 122108,
    size: 3,
    role: "operator",
    rounds: [
      { part: "unit", effect: "crashes" },
      {
        part: "unit",
        effect: "crashes",
        isRetry: true,
        disturbances: [
          { kind: "missing disk", at: "restart", afterMs: 39, isElsewhere: true, forMs: 80_000 },
          {
            kind: "edit and restart",
            at: "restart",
            afterMs: 241,
            isElsewhere: true,
            forMs: 80_000,
          },
        ],
      },
    ],
  },
  "a service that cannot start quotes no confidential line in an alert": {
    editsLines: true,
    rounds: [{
      part: "conf",
      effect: "fine",
      disturbances: [{ kind: "late mount", at: "sent", forMs: 15_000 }],
    }],
  },
  "a drain does not wait for the health of a member that has gone down, if another one serves": {
    seed: 154304,
    size: 3,
    drains: true,
    restartsItself: true,
    logsIn: true,
    role: "check",
    isPartOf: true,
    hangsInReload: true,
    stopsFirst: true,
    rounds: [
      { part: "private", effect: "refused" },
      {
        part: "private",
        effect: "fine",
        disturbances: [{ kind: "rename", at: "sent", afterMs: 324, forMs: 3_000 }],
      },
    ],
  },
  "a correction that waits for the end of another member's maintenance pages nobody": {
    seed: 658491,
    size: 2,
    drains: true,
    hasOutsider: true,
    rounds: [
      { part: "conf", effect: "dies" },
      {
        part: "conf",
        effect: "fine",
        disturbances: [{ kind: "maintenance", at: "validate", afterMs: 4_664, forMs: 80_000 }],
      },
    ],
  },
};
