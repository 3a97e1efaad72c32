/**
 * The accepted exceptions to the assertions of `checker.ts`. A run of seeds counts how often each was needed.
 * @module
 */

/** By name: what is accepted, and why. */
export const ALLOWANCES = {
  "struck during its change":
    "A good deploy fails, and names only members that had a fault after their own stage began. The change may " +
    "have caused that fault.",
  "last server":
    "A good deploy fails after two minutes rather than drain the only web server that is up.",
  "locked out": "A new password is rolled back, because it breaks a member that cannot be changed.",
  "renamed column":
    "The return to the old files fails, because a migration has renamed a column that they need.",
  "left out": "A command exits with 3, and a member had a fault or has joined meanwhile.",
  "overtaken by apply":
    "A deploy fails, or its files do not stay, in a schedule that a colleague's apply has written meanwhile.",
  "mixed by apply":
    "The application or its proxy fails, because apply has sent only a part of a change.",
  "changed by a colleague":
    "A member gets a change from another command than the one that planned it.",
  "plan of a struck member":
    "A member that is new, or had a fault or a job, departs from the plan.",
  "down at the end": "After exit code 0, a member is booting, joining or being patched.",
  "not recovered":
    "A member that had a fault, or the last server that waits to drain, is reported as not recovered.",
  "no member to roll back": "Without a client, a member that had a fault stays broken.",
  "hidden by a transition": "A bad port spreads, because the proxy may fail until its own turn.",
  "another canary":
    "A bad version reaches one more member, because a maintenance has taken its canary.",
  "queued repair":
    "A command that has named a queued repair, a drain or a colleague is then silent for up to 440 s.",
  "lost in a job":
    "A command that has named a job waits up to 15 minutes for a member that has gone down in it.",
} as const;

/** The name of an allowance. */
export type Allowance = keyof typeof ALLOWANCES;
