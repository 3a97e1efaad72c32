/**
 * Each exception to the assertions of the checker. The checker counts how often it needs each.
 * @module
 */

/** By its name: the number of the assertion, and what the allowance lets a member do. */
export const ALLOWANCES = {
  "just changed":
    "1: pass although its service has stopped or its files have changed in the last 2 s",
  "changed meanwhile":
    "1, 2: pass in a run during which an operator or a batch has changed the host",
  "host fault": "2: keep a bad file while its daemon is down or its disk cannot be written",
  "edited": "2: keep its files after an edit by hand, and leave them unread if the editor has",
  "partial change": "2: make the good part of a change while the bad file is silenced",
  "late failure": "2: keep files with which the service was stable during the verification",
  "disturbed attempt": "3: try a change whose earlier attempt a fault or an operator has disturbed",
  "fresh host": "3: try a change while it has no service to lose, because that has never passed",
  "batch": "3: try a change because a batch says so, or after only a batch has tried it",
  "alert of an absent member": "4: be reported as down within a minute of a crash or a partition",
  "alert of a faulty host": "4: be named in an alert within a minute of its own fault or edit",
  "alert of a blocked repair":
    "4: alert that its repair waits, within a minute of another member's fault",
  "last run": "5: be unhealthy until its next run after its service or its daemon was down",
  "drained": "5: stay drained for over 45 s during its own fault or maintenance",
  "definition": "leaks: store the lines of a confidential file that the schedule itself has",
} as const;

/** One of `ALLOWANCES`. */
export type Allowance = keyof typeof ALLOWANCES;
