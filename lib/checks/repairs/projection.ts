/**
 * Decides whether a plan can work. A dry run changes nothing, so it _projects_ what the earlier plans would
 * have created or removed, and tests each plan against that.
 * @module
 */
import { HostError } from "../../base/errors.ts";
import { isWithin } from "../../base/paths.ts";
import { findMissingParent } from "../writer/links.ts";
import type { Attributes, FileOperation } from "../writer/operations.ts";
import { TOOL_ENVIRONMENT } from "../writer/tools.ts";
import type { ProbeContext } from "../check_type.ts";
import { runScript } from "../probes/programs.ts";
import { revokeAndFail } from "./accounts.ts";
import { resolveDestination } from "./places.ts";
import { isProgram, type Provision, type RepairPlan, RepairRefusal } from "./repair.ts";

/** The remedy for a missing directory. */
const MAKE_DIRECTORY =
  'create it, or depend on a file_exists check with "filetype: directory" and "repair: true"';

/** The effects that earlier operations would have had. */
export interface Projection {
  readonly expected: readonly Provision[];
  /** Whether a shell action or a package operation comes earlier. Anything that is missing may then exist. */
  readonly isOpen: boolean;
}

/** The host as it is. */
export const PRESENT: Projection = { expected: [], isOpen: false };

export interface ProjectPlanOptions {
  readonly before: Projection;
  /** Only a dry run tests for write permission; a real run simply tries to write. */
  readonly isDryRun: boolean;
}

/** Merges several projections. */
export function joinProjections(projections: readonly Projection[]): Projection {
  return {
    expected: [...new Set(projections.flatMap(({ expected }) => expected))],
    isOpen: projections.some(({ isOpen }) => isOpen),
  };
}

/**
 * Reduces a plan to the steps that revoke access, if another step needs something that cannot exist by then.
 */
export function reduceToRevocation(plan: RepairPlan, before: Projection): RepairPlan {
  const lack = plan.operations.flatMap(({ lacks = [] }) => lacks)
    .find((each) => !mayExist(each, before));
  return plan.revoking && lack ? revokeAndFail(plan.revoking, lack.refusal) : plan;
}

/**
 * Verifies a plan, and resolves with the projection after it. Rejects with `RepairRefusal` if an operation
 * needs something that is missing and that no earlier operation could provide. Rejects with `HostError` if a
 * required program is not installed.
 */
export async function projectPlan(
  { operations }: RepairPlan,
  context: ProbeContext,
  { before, isDryRun }: ProjectPlanOptions,
): Promise<Projection> {
  const projection = { expected: [...before.expected], isOpen: before.isOpen };
  const programs = operations.flatMap((each) =>
    isProgram(each) && !each.script ? each.command.slice(0, 1) : []
  );
  if (!before.isOpen) await requirePrograms(programs, context);
  for (const operation of operations) {
    const lack = operation.lacks?.find((each) => !mayExist(each, projection));
    if (lack !== undefined) throw new RepairRefusal(lack.refusal);
    if (!isProgram(operation)) {
      const path = await requireDestination(operation, context, { before: projection, isDryRun });
      await requireAccounts(operation, context, projection);
      const kind = EFFECTS[operation.kind];
      if (kind !== undefined) {
        projection.expected.push({ kind, name: path }, { kind, name: operation.path });
      }
    }
    projection.expected.push(...operation.provides ?? []);
    projection.isOpen ||= operation.kind === "packages";
  }
  return projection;
}

const EFFECTS: Readonly<Record<FileOperation["kind"], Provision["kind"] | undefined>> = {
  write: "file",
  directory: "path",
  folder: "tree",
  link: "tree",
  remove: "removal",
  attributes: undefined,
};

function mayExist({ kind, name }: Provision, { expected, isOpen }: Projection): boolean {
  return isOpen || expected.some((each) => {
    if (!["path", "file", "tree"].includes(each.kind)) {
      return each.kind === kind && each.name === name;
    }
    // A unit comes with its file or that of its template, or with a whole folder of units.
    if (kind === "unit") {
      const files = [name, name.replace(/@.*\./, "@.")];
      return files.some((file) => each.name.endsWith(`/${file}`)) ||
        (each.kind === "tree" && each.name.includes("/systemd"));
    }
    if (kind !== "path") return false;
    const isInTree = each.kind === "tree" && isWithin(name, each.name);
    return isInTree || isWithin(each.name, name);
  });
}

/** Verifies that an operation can write to its path, and resolves with the real path. */
async function requireDestination(
  operation: FileOperation,
  context: ProbeContext,
  { before, isDryRun }: ProjectPlanOptions,
): Promise<string> {
  const place = await resolveDestination(operation.path, context, operation);
  const missing = findMissingParent(place);
  const directory = place.parent?.path ?? "/";
  const last = before.expected.findLast(({ kind, name }) =>
    kind === "file" || kind === "removal" ? isWithin(directory, name) : isWithin(name, directory)
  );
  if (last?.kind === "file") {
    throw new RepairRefusal(`${last.name} would be a file, not a directory`);
  }
  if (last?.kind === "removal" && !operation.createsParents && !before.isOpen) {
    throw new RepairRefusal(`the directory ${last.name} would be removed first`);
  }
  if (missing !== undefined) {
    const isMade = operation.createsParents || mayExist({ kind: "path", name: directory }, before);
    if (!isMade) {
      throw new RepairRefusal(`the directory ${missing} does not exist; ${MAKE_DIRECTORY}`);
    }
  } else if (isDryRun && operation.kind === "write" && !before.isOpen && !/\n/.test(directory)) {
    const script = '[ -w "$1" ] || echo "user $(id -un 2>/dev/null)"';
    const { output } = await context.host.inspect(script, { ...context, args: [directory] });
    if (output !== "") {
      const user = output.trim();
      const cause = user === "user root"
        ? "; it may be immutable (chattr +i), or mounted read-only"
        : "";
      const problem = `the directory ${directory} is not writable for the daemon's ${user}${cause}`;
      throw new RepairRefusal(problem);
    }
  }
  return place.path;
}

async function requireAccounts(
  operation: FileOperation,
  context: ProbeContext,
  projection: Projection,
): Promise<void> {
  const all: Attributes[] = [
    ("set" in operation && operation.set) || {},
    ("ifNew" in operation && operation.ifNew) || {},
  ];
  const named = all.flatMap(({ owner, group }) => [["user", owner], ["group", group]] as const);
  for (const [kind, name] of named) {
    if (name === undefined || /^\d+$/.test(name) || mayExist({ kind, name }, projection)) continue;
    if (await context.host.accounts[kind](name, context) !== undefined) continue;
    throw new RepairRefusal(`no such ${kind}: ${name}`);
  }
}

async function requirePrograms(programs: readonly string[], context: ProbeContext): Promise<void> {
  if (programs.length === 0) return;
  const script =
    `${TOOL_ENVIRONMENT}; for each; do command -v "$each" >/dev/null || echo "$each"; done`;
  const [missing] = (await runScript(script, programs, context)).stdout.split("\n");
  if (missing) throw new HostError(`the program ${missing} is not installed`);
}
