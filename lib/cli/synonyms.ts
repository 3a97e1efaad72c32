/**
 * Answers a guessed command or flag with the one that `gcheck` has. A guess is never run: it only gets
 * a suggestion.
 * @module
 */
import { nearWord } from "../base/near_word.ts";

/** The words of other tools, by the command line that does their work. */
export const COMMAND_SYNONYMS: Readonly<Record<string, readonly string[]>> = {
  "list-members": ["nodes", "node", "hosts", "host", "servers", "machines", "peers", "ping"],
  "history": ["logs", "log", "events", "timeline", "audit"],
  "run": ["exec", "execute", "ssh", "sh", "shell", "cmd"],
  "status -watch": ["watch", "top", "monitor"],
  "status": ["health", "state", "ps", "alerts", "problems"],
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
  "apply -dry-run": ["plan", "diff"],
  "cancel": ["abort", "kill"],
  "validate": ["lint", "verify"],
  "local-check": ["test"],
  "facts": ["inventory", "info"],
  "ui": ["web", "dashboard", "page"],
  "help": ["man", "usage"],
};

/** The flags of other tools, and what each may mean; the first one that a command takes is suggested. */
export const FLAG_SYNONYMS: Readonly<Record<string, readonly string[]>> = {
  f: ["file", "follow", "watch"],
  follow: ["watch"],
  watch: ["follow"],
  w: ["watch"],
  verbose: ["v"],
  vv: ["v"],
  debug: ["v"],
  q: ["quiet"],
  silent: ["quiet"],
  n: ["nodes"],
  node: ["nodes"],
  host: ["nodes"],
  hosts: ["nodes"],
  member: ["nodes"],
  members: ["nodes"],
  t: ["target"],
  l: ["target"],
  tag: ["tags", "target"],
  tags: ["target"],
  selector: ["target"],
  filter: ["target"],
  format: ["output"],
  check: ["dry-run"],
  noop: ["dry-run"],
  interval: ["every"],
  duration: ["for"],
  m: ["comment"],
  message: ["comment"],
  reason: ["comment"],
  serial: ["batch-size"],
  parallel: ["batch-size"],
  context: ["cluster"],
};

/** The commands that change nothing. Any other one is suggested only for a slip of the fingers. */
const QUESTIONS: readonly string[] = [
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

/** What to type in place of an unknown command; undefined if nothing is likely. */
export function suggestCommand(word: string, commands: readonly string[]): string | undefined {
  const typed = word.toLowerCase();
  const synonym = Object.entries(COMMAND_SYNONYMS).find(([, words]) => words.includes(typed));
  if (synonym !== undefined) return `use "gcheck ${synonym[0]}"`;
  const likely = commands.filter((name) => QUESTIONS.includes(name) || isSlip(typed, name));
  const nearest = nearWord(word, likely);
  return nearest && `the nearest known one is ${nearest}`;
}

/** What to type in place of a flag, among the `flags` of a command; undefined without a synonym. */
export function suggestFlag(name: string, flags: readonly string[]): string | undefined {
  const meanings = Object.hasOwn(FLAG_SYNONYMS, name) ? FLAG_SYNONYMS[name]! : [];
  const flag = meanings.find((each) => flags.includes(each));
  return flag && `use -${flag}`;
}

/** Whether a word is a name with letters missing, doubled or swapped. Other letters make another word. */
function isSlip(word: string, name: string): boolean {
  return word[0] === name[0] && [...word.replace(/s$/, "")].every((each) => name.includes(each));
}
