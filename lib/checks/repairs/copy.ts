/**
 * `gcheck copy` of a single file. It is sent as a `command` check whose `script` names a digest of
 * `copy_script.ts`, which identifies it in a policy and in the audit log. A repair does the work, and reports it
 * as a command would.
 * @module
 */
import { quote } from "../../base/quote.ts";
import { encodeUtf8 } from "../../base/utf8.ts";
import type { Probed } from "../../model/check.ts";
import type { CheckType, FieldValues, ProbeContext, ProbeOutcome } from "../check_type.ts";
import { COMMAND_LINE, runCommand, statusText } from "../probes/command_line.ts";
import { findCopyDigest } from "./copy_script.ts";
import { INPUT } from "../probes/command_input.ts";
import { OutputCapture } from "../probes/output_capture.ts";
import { PRESENT, projectPlan } from "./projection.ts";
import { type RepairPlan, RepairRefusal } from "./repair.ts";
import { refuseUnreachablePath } from "./unreachable_path.ts";
import { listChanges, type ManagedFile, noteWrite, planFile, probeFile } from "./whole_file.ts";

const FIELDS = ["command", "script", "stdin", "output"];

/** The arguments of a copy: `[-FLAG[=VALUE]]… NAME DESTINATION`. */
interface CopyArguments extends ManagedFile {
  /** The name of the source, or `-` for stdin. */
  readonly name: string;
  readonly isDryRun: boolean;
}

/** Whether a `command` is what `gcheck copy` sends for one file. */
export function isCopy({ fields }: Pick<Probed, "fields">): boolean {
  const { command, script, stdin } = fields;
  return Array.isArray(command) && command.length >= 3 && stdin !== undefined &&
    Object.keys(fields).every((field) => FIELDS.includes(field)) &&
    findCopyDigest(script) !== undefined;
}

/** The traits in which a copy differs from `command`. Its check fails only until its repair has run. */
export const COPY_TRAITS: Pick<CheckType, "changesHost" | "probe" | "repair"> = {
  changesHost: () => false,
  async probe(fields, context) {
    try {
      return await compare(fields, context);
    } catch (error) {
      if (!(error instanceof RepairRefusal)) throw error;
      return endCopy(fields, { status: 1, text: `${error.message}\n` });
    }
  },
  repair: {
    endCommand: endCopy,
    owes: false,
    subject: (fields) => readArguments(fields).path,
    manages(fields) {
      const { path, name } = readArguments(fields);
      return { path, extent: "file", nameInside: name };
    },
    // The probe has already made and verified the plan.
    probe: (_fields, { seen }) => Promise.resolve(seen),
    plan: (_fields, plan) => plan as RepairPlan,
  },
};

/** The outcome of a copy that has ended with this status and output. */
function endCopy(
  { command }: FieldValues,
  { status, text }: { readonly status: number; readonly text: string },
): ProbeOutcome {
  const capture = new OutputCapture();
  capture.write(encodeUtf8(text), status === 0 ? "stdout" : "stderr");
  const output = { ...capture.output(), status };
  if (status === 0) return { status: "pass", output };
  const why = statusText({ status, stdout: "", stderr: text });
  const reason = `${quote(COMMAND_LINE.read(command!))}: status is ${why}, expected 0`;
  return { status: "fail", reason, output };
}

async function compare(fields: FieldValues, context: ProbeContext): Promise<ProbeOutcome> {
  const { name, isDryRun, ...given } = readArguments(fields);
  const isDirectory = (await context.host.fileStatus(given.path, context))?.type === "directory";
  if (isDirectory && name === "-") throw new RepairRefusal(`${given.path} is a directory`);
  const isInside = isDirectory || given.path.endsWith("/");
  const path = isInside ? `${given.path.replace(/\/$/, "")}/${name}` : given.path;
  const wanted = { ...given, path };
  const seen = await probeFile(wanted, INPUT.read(fields.stdin!), context);
  const plan = { operations: planFile(wanted, seen) };
  const passed = (text: string) =>
    endCopy(fields, { status: 0, text: context.redactor?.output(text) ?? text });
  if (plan.operations.length === 0) return passed("unchanged\n");
  await refuseUnreachablePath(path, context);
  await projectPlan(plan, context, { before: PRESENT, isDryRun });
  context.keepSeen?.(plan);
  if (!isDryRun) return { status: "fail", reason: `${path} differs` };
  const { file, content, difference } = seen;
  const changes = listChanges(wanted, seen).join(", ") + noteWrite(wanted, file);
  const head = `would ${file ? "change" : "create"}: ${changes}\n`;
  if (!difference || !(content instanceof Uint8Array)) return { ...passed(head), copy: "planned" };
  const words = ["diff", "-u", "-L", "old", "-L", "new", file ? path : "/dev/null", "/dev/stdin"];
  const { stdout } = await runCommand({
    command: COMMAND_LINE.read(words),
    stdin: content,
    environment: { LC_ALL: "C" },
    directory: undefined,
    user: undefined,
  }, context);
  return { ...passed(head + stdout), copy: "planned" };
}

function readArguments({ command }: FieldValues): CopyArguments {
  const words = (command as readonly string[]).map(String);
  const flags = words.slice(1, -2);
  const value = (name: string) =>
    flags.findLast((flag) => flag.startsWith(`-${name}=`))?.slice(name.length + 2) || undefined;
  return {
    name: words.at(-2)!,
    path: words.at(-1)!,
    mode: value("mode"),
    newMode: value("new"),
    owner: value("owner"),
    group: value("group"),
    validate: value("validate"),
    secret: flags.includes("-secret"),
    isDryRun: flags.includes("-dry-run"),
  };
}
