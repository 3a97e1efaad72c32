/**
 * A package that comes from the `source` of its check, as a .deb or .rpm file.
 * @module
 */
import { HostError, UsageError } from "../../../base/errors.ts";
import { quote } from "../../../base/quote.ts";
import type { FieldProblem, FieldValues, PackageIdentity, ProbeContext } from "../../check_type.ts";
import { PACKAGE_SCRIPT } from "../../packages/script.ts";
import { INPUT } from "../../probes/command_input.ts";
import type { Operation } from "../../repairs/repair.ts";
import { planFile, probeFile, type SeenFile } from "../../repairs/whole_file.ts";

/** Where package files are staged. The user `_apt` must be able to read it. */
const FOLDER = "/var/cache/gossipcheck";

/** A package file that is staged for the package manager. */
export interface StagedPackage {
  readonly path: string;
  readonly seen: SeenFile;
}

/** Whether a check installs from a file. */
export function hasPackageFile(fields: FieldValues): boolean {
  return "source" in fields || "content" in fields;
}

/**
 * Validates the fields of a check with a package file. An exact `version` is required: the check compares
 * only the installed version, so without it a new file would never be installed.
 */
export function findFileConflict(fields: FieldValues): Required<FieldProblem> | undefined {
  if (!hasPackageFile(fields)) return undefined;
  const { name, version, absent } = fields;
  const field = "source" in fields ? "source" : "content";
  if (absent === true) return { field, message: 'has no effect with "absent"; remove it' };
  if (typeof name !== "string" || name.includes(":")) {
    return { field, message: "needs the one name of its package, without an architecture" };
  }
  return isExactVersion(version)
    ? undefined
    : { field, message: 'needs its exact version, such as version: "1.2.3"' };
}

/**
 * Replaces `version` with the file's full version, so that a new revision is installed. Raises `UsageError`
 * if the file is a different package or version.
 */
export function withPackage(fields: FieldValues, { name, version }: PackageIdentity): FieldValues {
  const forms = [version, version.replace(/^\d+:/, "")].flatMap((
    each,
  ) => [each, each.replace(/-[^-]*$/, "")]);
  if (fields.name === name && forms.includes(String(fields.version))) return { ...fields, version };
  throw new UsageError(
    `is the package ${quote(`${name} ${version}`)}; expected ${
      quote(`${fields.name} ${fields.version}`)
    }`,
  );
}

/** Reads what is needed to write the file. Rejects with `HostError`. */
export async function stagePackage(
  { name, content }: FieldValues,
  tool: string,
  context: ProbeContext,
): Promise<StagedPackage> {
  if (content === undefined) throw new HostError("gcheck has not read the source of this check");
  const path = `${FOLDER}/${name}.${tool === "apt" ? "deb" : "rpm"}`;
  return { path, seen: await probeFile({ path }, INPUT.read(content), context) };
}

/** Writes the file, and installs it in a transaction of its own. `options` are those of `PACKAGE_SCRIPT`. */
export function planPackageFile(
  { name, version }: FieldValues,
  { path, seen }: StagedPackage,
  { options, ...words }: Pick<Operation, "words" | "done"> & {
    readonly options: readonly string[];
  },
): Operation[] {
  const write = planFile({ path, mode: "0644" }, seen)
    .filter((each) => each.kind === "write")
    .map(({ words: _w, report: _r, preview: _p, ...each }) => ({ ...each, createsParents: true }));
  return [...write, {
    kind: "packages",
    ...words,
    script: { name: "packages", text: PACKAGE_SCRIPT },
    command: ["install", `--file=${path}`, `${name}=${version}`, ...options],
  }];
}

/** Whether the field `version` names one version, and no range. */
export function isExactVersion(version: unknown): boolean {
  return typeof version === "string" && !/^[\s<>!=]|,/.test(version);
}
