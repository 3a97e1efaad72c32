/**
 * The flags of `gcheck` by command, for docs/reference/gcheck.md.
 * @module
 */
import { referenceFlags } from "../../lib/cli/client_help.ts";
import { COMMANDS } from "../../lib/cli/definitions/groups.ts";
import { flagListMarkdown } from "../../lib/config/help.ts";
import { table } from "./references.ts";

/** The commands whose common flags the reference calls "the batch flags". */
const BATCH_COMMANDS = ["check", "run", "copy", "reboot", "patch"];

/** The common flags, a section for each command with flags of its own, and the shared flags. */
export function flagReference(): string {
  const all = referenceFlags();
  const commands = Object.entries(COMMANDS);
  const users = (flag: string) => commands.filter(([, { flags }]) => flag in flags);
  const isCommon = (flag: string) =>
    users(flag).some(([, { flags }]) => flags[flag]!.ignoredElsewhere);
  const isShared = (flag: string) => !isCommon(flag) && users(flag).length > 1;
  const list = (names: readonly string[]) =>
    flagListMarkdown(Object.fromEntries(names.map((name) => [name, all[name]!]))).trimEnd();
  const sections = commands.flatMap(([name, { flags }]) => {
    const own = Object.keys(flags).filter((flag) => !isCommon(flag) && !isShared(flag));
    if (own.length === 0) return [];
    return [`### Flags of ${name}`, list(own)];
  });
  const shared = Object.keys(all).filter(isShared).sort();
  return [
    "### Common flags",
    list(Object.keys(all).filter(isCommon)),
    ...sections,
    "### Shared flags",
    sharedFlagsByCommand(shared),
    list(shared),
  ].join("\n\n");
}

/** A table of the commands that take the `shared` flags. Commands with equal flags have one row. */
function sharedFlagsByCommand(shared: readonly string[]): string {
  const takes = (command: string, flag: string) => flag in COMMANDS[command]!.flags;
  const spans = (flags: readonly string[]) => flags.map((flag) => `\`-${flag}\``);
  const batchFlags = shared.filter((flag) => BATCH_COMMANDS.every((name) => takes(name, flag)));
  const cell = (command: string) => {
    const flags = shared.filter((flag) => takes(command, flag));
    const others = flags.filter((flag) => !batchFlags.includes(flag));
    const isBatch = BATCH_COMMANDS.includes(command);
    return (isBatch ? ["the batch flags", ...spans(others)] : spans(flags)).join(", ");
  };
  const rows = [...Map.groupBy(Object.keys(COMMANDS), cell)].filter(([flags]) => flags !== "")
    .map(([flags, names]) => [names.map((name) => `\`${name}\``).join(", "), flags]);
  return `${table(["command", "also takes"], rows)}\n\n` +
    `The _batch flags_ are ${spans(batchFlags).join(", ")}.`;
}
