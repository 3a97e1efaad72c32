/**
 * Check type `invalid`: a placeholder for a resource of a Goss file that cannot be checked.
 * @module
 */
import { type CheckType, defineCheckType, required } from "../check_type.ts";
import { TEXT } from "../fields/kinds.ts";

/** The definition of `invalid`. */
export const INVALID: CheckType = defineCheckType({
  name: "invalid",
  summary: "Always an error. A resource of a Goss file that cannot be checked becomes one.",
  fields: { reason: required(TEXT, "What is wrong with the resource.") },
  runs: { program: "none" },
  readsFiles: () => false,
  example: { reason: "goss.yaml, line 3: exit-status is missing" },
  probe: ({ reason }) => Promise.resolve({ status: "error", reason }),
});
