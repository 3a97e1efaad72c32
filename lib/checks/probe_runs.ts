/**
 * The trait `runs`, by which each check type declares what its probe runs. It decides whether a `check` token
 * may send the check, and whether a member's policy must allow its command.
 * @module
 */
import type { FieldValues } from "./probe_context.ts";

/** What the probe of a check type runs. Its repair is authorized separately, like an action. */
export type ProbeRuns = RunsNothing | RunsOwnScripts | RunsUserProgram;

/** A probe that a `check` token may send, unless `findEffect` objects. */
interface Observing {
  /**
   * Describes a side effect of the probe, such as `sends a request with the method "POST"`. The text follows the
   * check's name. The fields may be invalid.
   */
  findEffect?(fields: FieldValues): string | undefined;
}

/** A probe that only reads files, or talks to the network. */
export interface RunsNothing extends Observing {
  readonly program: "none";
}

/**
 * A probe that runs scripts of this project. Its fields reach them only as data: no field names a program, an
 * option of one, or a file that one loads as code.
 */
export interface RunsOwnScripts extends Observing {
  readonly program: "own";
  /** Set if only this field needs a script. A daemon does not keep its permission to start processes for it. */
  readonly onlyFor?: string;
}

/** A probe that runs a program which a field chooses. It needs the same permissions as an action. */
export interface RunsUserProgram {
  readonly program: "user";
  /** The command line, as the policy and the audit log see it. */
  formatCommand(fields: FieldValues): string;
  /** A digest of the command's environment, directory and user; undefined if the check sets none of them. */
  digestSetup?(fields: FieldValues): string | undefined;
  /** The user that the command runs as; undefined for root, and for the daemon's user. */
  findUser?(fields: FieldValues): string | undefined;
  /** The command's script, which the audit log records after the command. */
  findScript?(fields: FieldValues): string | undefined;
}

/** The trait of a type that runs a user's program; undefined for any other type, and for an unknown one. */
export function findUserProgram(
  type: { readonly runs: ProbeRuns } | undefined,
): RunsUserProgram | undefined {
  return type?.runs.program === "user" ? type.runs : undefined;
}

/** Whether the checks of a type need the permission to start processes. */
export function startsProcesses({ runs }: { readonly runs: ProbeRuns }): boolean {
  return runs.program === "own" ? runs.onlyFor === undefined : runs.program === "user";
}
