/**
 * The kinds of names that Tab offers.
 * @module
 */

/** A kind of name that the daemon knows. */
export type NameKind =
  | "tokens"
  | "secrets"
  | "members"
  | "absent members"
  | "conditions"
  | "tags"
  | "tag keys"
  | "batches"
  | "schedules"
  | "checks"
  | "schedules and checks"
  | "silences";
