/**
 * The promises whose tests a run of seeds counts. Each begins with the number of its guarantee.
 * @module
 */
import { PromiseTally } from "../../promise_tally.ts";

/** A rule notes its promise where the story has brought about what the promise is for. */
export const TALLY = new PromiseTally([
  "1 after exit code 0, each member serves the new version",
  "1 a deploy does what it has planned",
  "1 a late member gets a stage",
  "1 a new warning is named",
  "1 a deploy needs its only outside check",
  "2 a bad version harms one member",
  "2 a rename waits for its release",
  "2 an open failure does not spread",
  "2 a member keeps a cancelled version until its turn",
  "2 a failed deploy names the cancelled version",
  "3 a member keeps its fix",
  "3 a stuck member blocks no other",
  "3 a member that is called not recovered has not",
  "3 what stays is named",
  "4 broken members come first",
  "4 a member that serves is drained",
  "4 -max-repairing holds",
  "4 a client rolls back before its backend",
  "5 a retry harms no further member",
  "5 an incomplete rollback names -to",
  "6 the members end a failure without a client",
  "6 the members complete a commit",
  "6 the record agrees with the command",
  "6 an ending leaves nothing open",
  "6 a bad ending names a command",
  "6 a client says what it waits for",
]);
