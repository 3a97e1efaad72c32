/**
 * The command `render`: prints a template as it would be rendered for one member. The client renders it
 * from the list of members, so nothing runs on the member and no secret leaves it.
 * @module
 */
import { EXIT_CODE, HostError, UsageError } from "../../base/errors.ts";
import { printable } from "../../base/printable.ts";
import { quote } from "../../base/quote.ts";
import { isPackedTemplate, unpackTemplate } from "../../checks/templates/packed.ts";
import { type ListedMember, renderFile } from "../../checks/templates/render.ts";
import { writeTemplate } from "../../checks/variables/template.ts";
import { unknownSchedule } from "../../monitoring/collectors/selection.ts";
import type { Check } from "../../model/check.ts";
import { readTemplateText } from "../../model/artifact.ts";
import { decodeVersions, sharedDefinition } from "../../operations/schedules/versions.ts";
import { isTargeted } from "../../model/views/member_selection.ts";
import type { MemberInfo } from "../../model/views/read_model.ts";
import { printFailure, printOutput } from "../output.ts";
import { invalidChecks, readChecks } from "./check_file.ts";
import { warn } from "../safety_checks.ts";
import type { ContextOf } from "./context.ts";
import { apiOf } from "./daemon_replies.ts";
import { requireKnownNames } from "./members/list_members.ts";
import { readSchedules } from "./schedules/schedule_plan.ts";

/** Prints the filled template of a check. Returns the exit code; raises `UsageError`. */
export async function render(context: ContextOf<"render">): Promise<number> {
  const { target } = context.settings;
  const [all, check] = await Promise.all([apiOf(context).members(), findCheck(context)]);
  if (check === undefined) return invalidChecks(context);
  const { content } = check.fields;
  if (!isPackedTemplate(content)) {
    throw new UsageError(
      `the check ${
        quote(check.name)
      } has no template, or you may not read it: only an admin token may`,
    );
  }
  if (readTemplateText(content)) {
    throw new UsageError(
      `the template of the check ${
        quote(check.name)
      } is too large to be in its schedule: give -file FILE`,
    );
  }
  requireKnownNames(target, all);
  const members = all.filter(({ runsGossipcheck }) => runsGossipcheck);
  const selected = members.filter((member) => isTargeted(member, target));
  if (selected.length !== 1) {
    throw new UsageError(
      `render is for one member, and ${selected.length} are selected: give -nodes NAME`,
    );
  }
  const template = unpackTemplate(content);
  const { name, address, tags, facts } = listed(selected[0]!);
  const env = new Map(
    Array.from(template.text.matchAll(/\benv\.(\w+)/g), ([all, key]) => [key!, `{{${all}}}`]),
  );
  const values = { node: new Map([["name", name], ["address", address]]), tags, facts, env };
  try {
    const text = renderFile({ template, values, members: members.map(listed) })
      .map((part) => typeof part === "string" ? part : writeTemplate([part])).join("");
    printOutput(context, {
      text: ({ terminal }) =>
        terminal ? text.replace(/[^\n\t\r]+|\r(?!\n)/g, (piece) => printable(piece)) : text,
      document: { node: name, check: check.name, content: text },
    });
    return EXIT_CODE.ok;
  } catch (error) {
    if (!(error instanceof HostError)) throw error;
    const message = `${name}: ${error.message}`;
    context.printError(`gcheck: ${printable(message)}\n`);
    return printFailure(context, message, EXIT_CODE.failed);
  }
}

/** The check of the argument; undefined if the files have errors, which are printed. */
async function findCheck(context: ContextOf<"render">): Promise<Check | undefined> {
  const { argument = "", files } = context.settings;
  if (files !== undefined) {
    const checks = await readChecks(context);
    return checks && checkNamed(argument, checks);
  }
  const [, name, check] = /^([^/]+)\/(.+)$/s.exec(argument) ?? [];
  if (name === undefined || check === undefined) {
    throw new UsageError(
      "command render needs SCHEDULE/CHECK, or -file FILE and the name of a check",
    );
  }
  const { format, variables, variableFiles, inlineVariables } = context.settings;
  if (format || variables || variableFiles || inlineVariables) {
    warn(
      context,
      "-format, -var, -vars and -vars-inline do not change a stored schedule: give -file FILE",
    );
  }
  const { schedules, entries } = await readSchedules(context, { names: [name] });
  const value = entries.get(name)?.entry?.value;
  if (value === undefined) throw unknownSchedule(name, schedules);
  return checkNamed(check, sharedDefinition(decodeVersions(value)).checks);
}

function checkNamed(name: string, checks: readonly Check[]): Check {
  const check = checks.find((each) => each.name === name);
  if (check !== undefined) return check;
  const known = checks.filter(({ fields }) => isPackedTemplate(fields.content))
    .map((each) => quote(each.name)).join(", ");
  throw new UsageError(
    `no check is named ${quote(name)}; those with a template: ${known || "none"}`,
  );
}

function listed({ name, address, tags, facts = {} }: MemberInfo): ListedMember {
  const maps = { tags: new Map(Object.entries(tags)), facts: new Map(Object.entries(facts)) };
  return { name, address: address.host, ...maps };
}
