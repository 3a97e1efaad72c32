/**
 * Marks the checks of a `check` token that could reach a daemon's files or secrets, so that each node
 * confines them. A node whose release cannot confine checks refuses to run a marked check.
 * @module
 */
import { checkType } from "../../../checks/registry.ts";
import { encodeBody, readBody } from "../../../model/body.ts";
import type { Check, Probed } from "../../../model/check.ts";

/**
 * Returns the body with its checks confined to some paths. Returns the same bytes if the checks are already
 * confined, or need no confinement.
 */
export function confinedBody(bytes: Uint8Array, paths: readonly string[]): Uint8Array {
  const body = readBody(bytes);
  if (!("checks" in body)) return bytes;
  const lacksMark = (check: Check) =>
    needsMark(check) && JSON.stringify(check.confinedTo) !== JSON.stringify(paths);
  if (!body.checks.some(lacksMark)) return bytes;
  const checks = body.checks.map((check) =>
    lacksMark(check) ? { ...check, confinedTo: paths } : check
  );
  return encodeBody({ ...body, checks });
}

function needsMark(check: Check): boolean {
  const { fields, action, onlyIf, templates } = check;
  if (readsFiles(check) || (onlyIf?.type === "check" && readsFiles(onlyIf.check))) return true;
  return templates !== undefined && /env|secrets/.test(JSON.stringify([fields, action, onlyIf]));
}

function readsFiles({ type, fields }: Probed): boolean {
  const { fields: known = {}, readsFiles: readsMore } = checkType(type) ?? {};
  return readsMore?.(fields) ||
    Object.keys(fields).some((name) => known[name]?.kind?.name.startsWith("path") ?? true);
}
