/**
 * Suggests the right command, subcommand or flag for one that the user has guessed. A guess is never run.
 * @module
 */
import { nearWord } from "../base/near_word.ts";
import { quoteWord } from "../base/quote.ts";

/** For each `gcheck` command line, the command names that other tools use for the same job. */
export const COMMAND_SYNONYMS: Readonly<Record<string, readonly string[]>> = {
  "list-members": ["nodes", "node", "hosts", "host", "servers", "machines", "peers", "ping"],
  "history": ["events", "timeline", "audit", "changes"],
  "run": ["exec", "execute", "ssh", "sh", "shell", "cmd"],
  "status -watch": ["watch", "top", "monitor"],
  "status": ["health", "state", "ps", "alerts", "problems"],
  "tags set": ["label", "tag", "annotate"],
  "secret set": ["vault", "pillar"],
  "token create": ["login"],
  "silence remove": ["unsilence", "unmute"],
  "schedule export": ["export", "backup"],
  "render": ["template"],
  "copy": ["cp", "scp", "push", "put", "upload", "sync", "rsync"],
  "fetch": ["pull", "download"],
  "results": ["batch", "batches", "runs", "report"],
  "schedule list": ["schedules", "checks", "jobs", "cron"],
  "silence list": ["silences"],
  "silence add": ["mute", "snooze"],
  "maintenance start": ["drain", "cordon", "downtime"],
  "maintenance end": ["undrain", "uncordon"],
  "patch": ["upgrade", "update"],
  "patch -dry-run": ["updates", "patches", "outdated"],
  "plan": ["diff", "preview", "dry-run", "drift"],
  "deploy": ["playbook", "play", "provision", "converge", "highstate", "up"],
  "cancel": ["abort", "kill"],
  "validate": ["lint", "verify"],
  "local-check": ["test"],
  "facts": ["inventory", "info", "grains"],
  "ui": ["web", "dashboard", "page"],
  "help": ["man", "usage"],
};

const SERVICE_ADVICE = (verb: string) =>
  `use "gcheck run -batch-size 1 systemctl ${verb} NAME" for a service`;
const LIST_ADVICE = 'use "gcheck list-members", "gcheck schedule list" or "gcheck status"';
const LOG_ADVICE =
  'use "gcheck history" for failures and changes, or "gcheck run journalctl -n 20 -u NAME" for ' +
  "the log of a service";
const REMOVAL_ADVICE =
  'use "gcheck schedule remove NAME" for a schedule, or "gcheck forget NAME" ' +
  "for a member; absent: true in a check removes a file, package or user";
const ROLE_ADVICE =
  'a role is a check file, which "gcheck deploy FILE" applies; see "gcheck help ' +
  'roles"';
const ROLLBACK_ADVICE = 'use "gcheck rollback NAME" or "gcheck secret rollback NAME"';

/** Advice for command names of other tools that have no single equivalent in `gcheck`. */
export const COMMAND_ADVICE: Readonly<Record<string, string>> = {
  install: 'a check of type package with repair: true installs one; see "gcheck help package"',
  get: `${LIST_ADVICE}; "gcheck fetch" gets files`,
  list: LIST_ADVICE,
  log: LOG_ADVICE,
  logs: LOG_ADVICE,
  delete: REMOVAL_ADVICE,
  destroy: REMOVAL_ADVICE,
  remove: REMOVAL_ADVICE,
  rm: REMOVAL_ADVICE,
  undeploy: 'use "gcheck schedule rollback NAME" for the previous version, or ' +
    '"gcheck schedule remove NAME" to stop enforcing a role; its files and packages stay',
  uninstall: REMOVAL_ADVICE,
  doctor: 'use "gcheck status" for failing checks, "gcheck list-members" for the cluster, and ' +
    '"gossipcheckd -check-config" for the settings of this member',
  role: ROLE_ADVICE,
  roles: ROLE_ADVICE,
  galaxy: ROLE_ADVICE,
  revert: ROLLBACK_ADVICE,
  undo: ROLLBACK_ADVICE,
  rollout: 'use "gcheck deploy FILE" to roll out a change, "gcheck status" to see its state, and ' +
    '"gcheck schedule rollback NAME" to roll it back',
  edit: 'edit the check file, and run "gcheck deploy FILE"; "gcheck schedule export DIRECTORY" ' +
    "writes the files of the cluster's schedules",
  setup: 'use "gcheck init" to start a cluster, or "gcheck facts" for the facts of the members',
  config: 'the settings are in /etc/gossipcheck; "gossipcheckd -help" lists them',
  start: SERVICE_ADVICE("start"),
  stop: `${SERVICE_ADVICE("stop")}, or "gcheck cancel ID" for a batch`,
  reload: `${SERVICE_ADVICE("reload")}; "systemctl reload gossipcheck" reloads the daemon`,
  systemctl: 'use "gcheck run systemctl ARGUMENTS"',
  service: 'a check of type service manages one; see "gcheck help service"',
  describe: 'use "gcheck status -v -nodes NAME" or "gcheck facts -nodes NAME" for a member, and ' +
    '"gcheck schedule show NAME" for a schedule',
  restart: `${SERVICE_ADVICE("restart")}, and "gcheck reboot" for members`,
};

/** For each `gcheck` command line, the subcommands that users may guess for it. */
export const STEP_SYNONYMS: Readonly<Record<string, readonly string[]>> = {
  "schedule add": ["schedule create", "schedule new", "schedule set", "schedule update"],
  "schedule remove": ["schedule rm", "schedule delete", "schedule del"],
  "schedule show": ["schedule get", "schedule describe", "schedule info", "schedule cat"],
  "schedule pause": ["schedule stop", "schedule disable"],
  "schedule resume": ["schedule enable"],
  "status": ["schedule status"],
  "history": ["schedule history", "schedule log", "schedule logs"],
  "silence add": ["silence create", "silence new", "silence start"],
  "silence remove": [
    "silence rm",
    "silence delete",
    "silence del",
    "silence expire",
    "silence end",
  ],
  "silence list": [
    "silence show",
    "silence status",
    "maintenance list",
    "maintenance ls",
    "maintenance show",
    "maintenance status",
  ],
  "maintenance start": ["maintenance on", "maintenance begin", "maintenance add"],
  "maintenance end": ["maintenance off", "maintenance stop", "maintenance remove"],
  "list-members": ["tags list", "tags ls", "tags show", "tags get"],
  "tags set": ["tags add"],
  "tags unset": ["tags rm", "tags remove", "tags delete"],
  "token create": ["token add", "token new"],
  "token revoke": ["token rm", "token remove", "token delete"],
};

/** The flags of other tools, and what each may mean; the first one that a command takes is suggested. */
export const FLAG_SYNONYMS: Readonly<Record<string, readonly string[]>> = {
  f: ["file", "follow", "watch"],
  follow: ["watch"],
  watch: ["follow"],
  w: ["watch"],
  verbose: ["v"],
  vv: ["v"],
  vvv: ["v"],
  vvvv: ["v"],
  C: ["dry-run"],
  D: ["diff"],
  forks: ["batch-size"],
  debug: ["v"],
  q: ["quiet"],
  silent: ["quiet"],
  node: ["nodes"],
  host: ["nodes"],
  hosts: ["nodes"],
  member: ["nodes"],
  members: ["nodes"],
  t: ["target"],
  l: ["target"],
  limit: ["target"],
  e: ["var"],
  "extra-vars": ["var"],
  tag: ["tags", "target"],
  tags: ["target"],
  selector: ["target"],
  filter: ["target"],
  format: ["output"],
  check: ["dry-run"],
  noop: ["dry-run"],
  preview: ["dry-run"],
  simulate: ["dry-run"],
  interval: ["every"],
  duration: ["for"],
  m: ["comment"],
  message: ["comment"],
  reason: ["comment"],
  serial: ["batch-size"],
  parallel: ["batch-size"],
  context: ["cluster"],
  y: ["yes"],
  "auto-approve": ["yes"],
};

const AS_USER = "commands run as the daemon's user; for another one, use " +
  '"gcheck run runuser -u USER -- COMMAND", or user and action_user in a check';
const AS_ROOT = "leave it out, since everything runs as the daemon's user, usually root";
const NO_INVENTORY = "there is no inventory file; select members with -target or -nodes";

/** The flags of Ansible that no flag here replaces. */
const FLAG_ADVICE: Readonly<Record<string, string>> = {
  "syntax-check": 'use "gcheck validate FILE"',
  "list-hosts": 'use "gcheck list-members" with the same -target or -nodes',
  u: AS_USER,
  user: AS_USER,
  "become-user": AS_USER,
  b: AS_ROOT,
  become: AS_ROOT,
  K: AS_ROOT,
  i: NO_INVENTORY,
  inventory: NO_INVENTORY,
};

/** The commands that change nothing. Any other command is suggested only for an obvious typo. */
const QUESTIONS: readonly string[] = [
  "plan",
  "results",
  "status",
  "history",
  "ui",
  "validate",
  "local-check",
  "render",
  "convert",
  "list-members",
  "facts",
  "completion",
  "help",
  "version",
];

/** What to type in place of another tool's command, or of a file name; undefined for any other word. */
export function findCommandSynonym(word: string): string | undefined {
  const typed = word.toLowerCase();
  if (/^[\w./-]+\.(?:ya?ml|jsonc?|toml)$/.test(typed)) {
    return `use "gcheck plan ${word}" to preview the file, and "gcheck deploy ${word}" to apply it`;
  }
  if (Object.hasOwn(COMMAND_ADVICE, typed)) return COMMAND_ADVICE[typed];
  const synonym = Object.entries(COMMAND_SYNONYMS).find(([, words]) => words.includes(typed));
  return synonym && `use "gcheck ${synonym[0]}"`;
}

/** The command that was probably mistyped; undefined if none is likely. */
export function suggestCommand(word: string, commands: readonly string[]): string | undefined {
  const typed = word.toLowerCase();
  const likely = commands.filter((name) => QUESTIONS.includes(name) || isTypo(typed, name));
  const nearest = nearWord(word, likely);
  return nearest && `the nearest known one is ${nearest}`;
}

/** A hint for an unknown subcommand; undefined if no subcommand is a likely match. */
export function suggestStep(
  command: string,
  word: string,
  steps: readonly string[],
): string | undefined {
  const typed = `${command} ${word.toLowerCase()}`;
  const synonym = Object.entries(STEP_SYNONYMS).find(([, lines]) => lines.includes(typed));
  if (synonym !== undefined) return `use "gcheck ${synonym[0]}"`;
  const nearest = nearWord(word, steps.filter((step) => isTypo(word, step)));
  return nearest && `the nearest known one is ${nearest}`;
}

/**
 * The advice for a flag that a command does not have. For `-dry-run`, it says "leave it out" only if the
 * command changes nothing.
 */
export function adviseWithout(flag: string, command: string): string {
  if (flag !== "dry-run") return "leave it out";
  if (command === "deploy") return 'use "gcheck plan", which shows what deploy would change';
  return QUESTIONS.includes(command)
    ? `leave it out, since ${command} changes nothing`
    : "it has no dry run";
}

/**
 * What to type in place of a flag, among the `flags` of a `command`; undefined without a synonym. `next` is
 * the word after it.
 */
export function suggestFlag(
  name: string,
  { command, flags }: { readonly command: string; readonly flags: readonly string[] },
  next?: string,
): string | undefined {
  if (name === "n") return explainN(flags, next);
  if (Object.hasOwn(FLAG_ADVICE, name) && flags.includes("target")) return FLAG_ADVICE[name];
  const meanings = Object.hasOwn(FLAG_SYNONYMS, name) ? FLAG_SYNONYMS[name]! : [];
  const flag = meanings.find((each) => flags.includes(each));
  if (flag === undefined && meanings.includes("dry-run") && ["plan", "deploy"].includes(command)) {
    return adviseWithout("dry-run", command);
  }
  const selects = flag === "target" || (flag === undefined && meanings.includes("target"));
  return selects ? explainSelection(name, flags, next) : flag && `use -${flag}`;
}

/** `-target` takes only conditions, so the value decides which flag selects the members. */
function explainSelection(name: string, flags: readonly string[], next = "-"): string | undefined {
  const isCount = name === "limit" && /^(-|\d+%?$)/.test(next);
  if (isCount) return undefined;
  const isWord = !next.startsWith("-") && !/[=~<>]/.test(next);
  if (isWord && !name.startsWith("tag") && flags.includes("nodes")) {
    return `use -nodes ${quoteWord(next)} for members by name, or -target role=web for a tag`;
  }
  if (!flags.includes("target")) return undefined;
  return isWord ? `use -target with the tag's key, such as role=${quoteWord(next)}` : "use -target";
}

/** In other tools, `-n` is a count, a dry run or a name. */
function explainN(flags: readonly string[], next = "-"): string | undefined {
  const meanings = /^\d+$/.test(next)
    ? [
      ["since", "-since for a period, such as -since 1h"],
      ["limit", `-limit ${next} for a sample`],
    ]
    : [
      ["dry-run", "-dry-run for a preview"],
      ...next.startsWith("-") ? [] : [["nodes", "-nodes for members"]],
    ];
  const hints = meanings.filter(([flag]) => flags.includes(flag!)).map(([, hint]) => hint);
  return hints.length > 0 ? `use ${hints.join(", or ")}` : undefined;
}

/**
 * Whether `word` is `name` with letters missing, doubled or swapped. Any other letter makes it another
 * word.
 */
function isTypo(word: string, name: string): boolean {
  return word[0] === name[0] && [...word.replace(/s$/, "")].every((each) => name.includes(each));
}
