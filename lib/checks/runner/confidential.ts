/**
 * Decides which files are confidential. Their content appears in no result, dry run or stored record.
 * @module
 */
import { join } from "@std/path";
import { isWithin } from "../../base/paths.ts";
import { findNamedPath, hasSecretFile } from "../file_fields.ts";
import { findManagedPath } from "../repairs/traits.ts";
import type { Revealed } from "../secrets/secrets.ts";
import type { Check } from "../../model/check.ts";

/** The part of a `Task` that the rule needs. */
export interface JudgedTask {
  readonly pipeline: {
    readonly marks?: { has(path: string): boolean };
    readonly ownPaths?: (() => readonly string[]) | undefined;
  };
  readonly check: Check;
  readonly revealed: Revealed;
}

/**
 * Whether every line of a check's file may be a secret (`secret: true`). Redaction cannot recognize all such
 * lines, and other members store results too. So the output of a tool about this file stays on this member.
 */
export function isWhollySecret({ check }: Pick<JudgedTask, "check">): boolean {
  return hasSecretFile(check);
}

/** Whether a check has `secret: true`, or names a secret or a variable of the daemon. */
export function declaresSecret({ check, revealed }: JudgedTask): boolean {
  return isWhollySecret({ check }) || revealed.real !== check || check.source !== undefined;
}

/**
 * Whether a file is confidential. `paths` defaults to the paths of the check. A file is confidential if:
 * - its check declares a secret;
 * - it has contained a secret before; or
 * - it is one of the daemon's own files, which contain keys and tokens.
 */
export function isConfidential(
  task: JudgedTask,
  paths: readonly string[] = listPaths(task),
): boolean {
  const own = paths.length === 0 ? [] : task.pipeline.ownPaths?.() ?? [];
  return declaresSecret(task) || hasContainedSecret(task, paths) ||
    paths.some((path) => own.some((each) => isWithin(path, each)));
}

/**
 * Who may read the output of a service or of its `validate` command:
 * - `member`: the output stays in the member's private log.
 * - `admin`: the result contains it, but only the role `admin` sees it.
 * - `alerts`: as `admin`, and a receiver with `error_line` gets one line of it.
 */
export type Audience = "member" | "admin" | "alerts";

/** Returns who may read an output that could quote the files of these checks. */
export function findAudience(files: readonly JudgedTask[]): Audience {
  if (files.some(isWhollySecret)) return "member";
  return files.some((file) => isConfidential(file)) ? "admin" : "alerts";
}

/** Whether this member remembers that one of the paths has contained a secret. */
export function hasContainedSecret(
  task: JudgedTask,
  paths: readonly string[] = listPaths(task),
): boolean {
  return paths.some((path) => task.pipeline.marks?.has(path));
}

/** The paths that a check reads or manages. A `copy` may name the directory of its file. */
export function listPaths({ revealed: { real } }: JudgedTask): string[] {
  const { path = findNamedPath(real), nameInside } = findManagedPath(real) ?? {};
  if (typeof path !== "string") return [];
  return nameInside === undefined ? [path] : [path, join(path, nameInside)];
}
