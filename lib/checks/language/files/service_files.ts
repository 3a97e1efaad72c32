/**
 * Reads the files that a role manages for its services, such as a Compose file, and finds the known mistakes in them.
 * @module
 */
import type { Warning } from "../../../base/errors.ts";
import type { Check } from "../../../model/check.ts";
import { findManagedPath, findRepair } from "../../repairs/traits.ts";
import { readText } from "./ignored_files.ts";

/** The checks that write the file at a path, or lines of it. */
export function listWriting(checks: readonly Check[], path: string): Check[] {
  return checks.filter((check) => {
    const managed = check.skip ? undefined : findManagedPath(check);
    return managed?.path === path && ["file", "lines"].includes(managed.extent);
  });
}

/** The text that the checks give a path; empty if they give it none. */
export function readManaged(checks: readonly Check[], path: string): string {
  return listWriting(checks, path).map((it) => readText(it.fields.content)).join("\n");
}

/** The known mistakes in the files of the services that the checks repair. */
export async function findFileMistakes(checks: readonly Check[]): Promise<Warning[]> {
  const found: Warning[] = [];
  for (const check of checks.filter(({ skip, action }) => !skip && action !== undefined)) {
    const read = (path: string) => readManaged(checks, path);
    const messages = await findRepair(check)?.listFileMistakes?.(check.fields, read) ?? [];
    found.push(...messages.map((message) => ({ check: check.name, message, isCertain: true })));
  }
  return found;
}
