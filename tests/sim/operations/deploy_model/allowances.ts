/**
 * The accepted exceptions to the rules of the model. A run of seeds counts how often each was needed.
 * @module
 */

/** By name: what is accepted, and why. */
export const ALLOWANCES = {
  "struck during its change":
    "A good deploy fails on a member that lost its daemon in the middle of a repair, lost its power or its disk " +
    "space, or was away for two minutes after its change. The change may have caused that fault.",
  "last server":
    "A good deploy fails rather than drain the only web server that serves, or take the lease of a lost member.",
  "locked out": "A new password is rolled back, because it breaks a member that cannot be changed.",
  "renamed column":
    "The return to the old files fails, because a migration has renamed a column that they need.",
  "left out":
    "A command exits with 3, and a member had a fault, or has entered the target just before the end.",
  "left the target":
    "A member that leaves the target in the middle of its change returns to the old version, since nobody judges the new one there.",
  "overtaken by apply":
    "A deploy fails, or its files do not stay, in a schedule that a colleague's apply has written meanwhile.",
  "mixed by apply":
    "The application or its proxy fails, because apply has sent only a part of a change.",
  "changed by a colleague":
    "A member gets a change from another command than the one that planned it.",
  "plan of a struck member":
    "A member that is new, or had a fault or a job, departs from the plan.",
  "down at the end":
    "After exit code 0, a member is outside the target, is just entering it, is being patched, or has lost its power after its last report.",
  "random backend":
    "A bad release reaches several members, because only requests to a random backend can see it.",
  "broken backend":
    "A good deploy fails, because requests to a random backend reach a broken one only after the baseline.",
  "no own service":
    "A bad release reaches members that its new password has locked out, because its health check depends on no " +
    "service, and so may be asking one of those.",
  "not recovered":
    "A member that was down, cut off or full during the rollback is reported as not recovered.",
} as const;

/** The name of an allowance. */
export type Allowance = keyof typeof ALLOWANCES;
