/**
 * Recognizes Ansible and Jinja syntax that users write out of habit, and suggests the equivalent.
 * @module
 */
import { UsageError } from "../../../base/errors.ts";
import { quote } from "../../../base/quote.ts";
import type { FieldValue } from "../../../model/check.ts";
import type { CheckType } from "../../check_type.ts";
import { valueProblem } from "../../fields/fields.ts";
import type { Names } from "../../variables/fill.ts";
import { propertyNamed, type SourceNode } from "../../../base/data_formats/source.ts";

const JINJA_BLOCK =
  /\{%[-+]?\s*(?:end)?(if|elif|else|for|set|include|import|from|extends|block|macro|raw|filter)\b[^\n]{0,200}?%\}|\{#-?\s[^\n]{0,200}?#\}/g;

/** The path of a file that another program may render. */
const TEMPLATE_PATH =
  /\.(?:j2|jinja2?|sls|c?tm?pl|template|hbs|mustache|njk|liquid|twig|html?|vue|js|md)$|\/templates?\//;

const GO_FORMS: Readonly<Record<string, string>> = {
  for: "{{range vars.list}} {{.}} {{end}}",
  set: "{{$name := vars.x}}",
  "#": "{{/* a comment */}}",
};

const LOOP = "write for, and {{item}} in the name of the check";

/** Maps the keywords of an Ansible task to advice on what to write instead. */
const TASK_FIELDS: Readonly<Record<string, string>> = {
  when: "write only_if, with a target such as os_family=debian or with a check",
  notify: "name this check in reload_after or restart_after of its service, " +
    "or write the command of the handler as action",
  loop: LOOP,
  with_items: LOOP,
  become: "remove it: checks run as the user of the daemon",
  become_user: "write action_user, and user for a command",
  ignore_errors: "write severity: warning",
  install_recommends: "write recommends",
  install_weak_deps: "write recommends",
  update_cache: "remove it: the repair refreshes the package index when necessary",
  src: "write source, or template for a file that must be rendered",
  dest: "write path",
};

/** Maps the sections of an Ansible play to advice on what to write instead. */
const PLAY_SECTIONS: Readonly<Record<string, string>> = {
  vars: 'write the variables of a role under "defaults"',
  variables: 'write the variables of a role under "defaults"',
  vars_files: "give a file of variables with -vars",
  tasks: "write each task as a check at the top level of the file",
  handlers: "write reload_after or restart_after in the check of the service",
  roles: 'list other roles under "include"',
  hosts: "select the members with -target or -nodes",
};

const COMMAND_AS_REPAIR = 'write the command that fixes the problem as "action"';

/** For a type without a repair: the type that enforces the same state. */
const REPAIRING_TYPES: Readonly<Record<string, string>> = {
  file_contains: "to enforce a line, use the type file_lines",
  process_running: "to keep a service running, use the type service",
};

/** Maps the values of Ansible's `state` to the equivalent field and value. */
const STATES: Readonly<Record<string, readonly [field: string, value: string]>> = {
  absent: ["absent", "true"],
  removed: ["absent", "true"],
  latest: ["latest", "true"],
  started: ["running", "true"],
  stopped: ["running", "false"],
  directory: ["filetype", "directory"],
};

/** Whether the file at a path may be the template of another program, whose syntax must stay as written. */
export function mayBeTemplate(path: FieldValue | undefined): boolean {
  return TEMPLATE_PATH.test(String(path));
}

/** Whether a name such as `vars.port` is a variable that has a value. */
export function isDefined(name: string, names: Names): boolean {
  try {
    return name.startsWith("vars.") && names(name).type !== "none";
  } catch (error) {
    if (error instanceof UsageError) return false;
    throw error;
  }
}

/**
 * Finds a Jinja block or comment in the text of the file at `path`. These are not rendered. That is a known mistake
 * if the block needs a value of the role, which no later program has.
 */
export function findJinja(
  text: string,
  names: Names,
  path: FieldValue | undefined,
): { readonly offset: number; readonly message: string; readonly isCertain: boolean } | undefined {
  const all = [...text.matchAll(JINJA_BLOCK)];
  const isOwn = (word: string) =>
    /^(?:(?:vars|tags|facts|secrets)\.|ansible_|inventory_hostname|node\.(?:name|address)$)/.test(
      word,
    ) ||
    isDefined(`vars.${word.split(".")[0]}`, names);
  const own = mayBeTemplate(path)
    ? undefined
    : all.find(([block, keyword]) =>
      ["if", "elif", "for"].includes(keyword!) &&
      block.replace(/"[^"]*"|'[^']*'|\bfor\b.*?\bin\b/g, "").match(/[a-z_][\w.]*/gi)?.some(isOwn)
    );
  const found = own ?? all[0];
  if (found === undefined) return undefined;
  const form = GO_FORMS[found[1] ?? "#"] ?? "{{if vars.x}} … {{else}} … {{end}}";
  const message = `has ${quote(found[0])} of Jinja, which is copied to the file unchanged; ` +
    `write ${form} instead, or {{"${found[0].slice(0, 2)}"}} for these two characters`;
  return { offset: found.index, message, isCertain: own !== undefined };
}

/** Describes the known mistake of a target that uses `==` or `=~`. The second character would become part of the value. */
export function warnOfOperator(where: string): string | undefined {
  const unquoted = where.replace(/"[^"]*"|'[^']*'/g, "x").replace(/\s+/g, " ");
  const [, operator] = /(?:^|[,( ])[^=~!,( ]+ ?(!?=[=~])/.exec(unquoted) ?? [];
  if (operator === undefined) return undefined;
  const meant = operator.replace(/=(?=.$)/, "");
  return `has ${operator}, which compares with a value that begins with "${operator.at(-1)}"; ` +
    `write ${meant}, as in role${meant}web`;
}

/** Returns advice for an unknown field that is an Ansible keyword, or a check that is indented too far. */
export function adviseOnField(
  field: string,
  value: FieldValue | undefined,
  { name: type, fields }: CheckType,
): string | undefined {
  if (typeof value === "object" && value !== null && Object.hasOwn(value, "type")) {
    return "it looks like a check of its own: indent it like the names of the other checks";
  }
  if (field === "contains" && Object.hasOwn(fields, "check")) {
    return "write check, or all for several strings";
  }
  if (field === "repair") return adviseOnRepair(type, value);
  if (field !== "state") return Object.hasOwn(TASK_FIELDS, field) ? TASK_FIELDS[field] : undefined;
  if (value === "restarted" || value === "reloaded") {
    return "write that command as the action of the check that manages the configuration file";
  }
  const [name = "", wanted] = Object.hasOwn(STATES, String(value)) ? STATES[String(value)]! : [];
  const forms = [
    ...Object.hasOwn(fields, name) ? [`${name}: ${wanted}`] : [],
    ...Object.hasOwn(fields, "repair") ? ["repair: true to enforce it"] : [],
  ];
  return forms.length === 0 ? undefined : `in its place write ${forms.join(", and ")}`;
}

function adviseOnRepair(type: string, value: FieldValue | undefined): string {
  if (typeof value === "string") return COMMAND_AS_REPAIR;
  return REPAIRING_TYPES[type] ?? `this type has no built-in repair, so ${COMMAND_AS_REPAIR}`;
}

/** Returns advice for a section of a playbook, which would be read as a check of that name. */
export function adviseOnSection(name: string): string | undefined {
  return Object.hasOwn(PLAY_SECTIONS, name) ? PLAY_SECTIONS[name] : undefined;
}

/** Returns advice for a command in `repair`, or for a list in a field that takes only a single value. */
export function adviseOnValue(
  field: string,
  value: FieldValue | undefined,
  { fields }: CheckType,
): string | undefined {
  if (field === "repair" && typeof value === "string" && /[ /]/.test(value)) {
    return COMMAND_AS_REPAIR;
  }
  const isList = Array.isArray(value) && value.length > 0 &&
    value.every((each) => valueProblem(fields[field]!.kind, each) === undefined);
  return isList ? `for several, put the list into "for" and write "{{item}}" here` : undefined;
}

/** Returns advice for a file that is an Ansible playbook or a list of tasks. */
export function adviseOnPlaybook({ type, children = [] }: SourceNode): string | undefined {
  const has = (key: string) =>
    children.some((each) => each.type === "object" && propertyNamed(key, each) !== undefined);
  if (type !== "array" || !["hosts", "tasks", "roles", "name"].some(has)) return undefined;
  return "it looks like a playbook: write each task as a check, such as " +
    '"nginx: { type: package, name: nginx, repair: true }", and choose the hosts with -target';
}
