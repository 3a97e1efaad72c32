/**
 * The flags of `gcheck` by command, for docs/reference/gcheck.md.
 * @module
 */
import { referenceFlags } from "../../lib/cli/client_help.ts";
import { COMMANDS } from "../../lib/cli/definitions/groups.ts";
import { flagListMarkdown } from "../../lib/config/help.ts";

/** The common flags, a section for each command that has others, and the flags that commands share. */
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
    const names = Object.keys(flags).filter((flag) => !isCommon(flag));
    const shared = names.filter(isShared).map((flag) => `\`-${flag}\``).join(", ");
    return names.length === 0 ? [] : [
      `### Flags of ${name}`,
      list(names.filter((flag) => !isShared(flag))),
      shared && `[Shared flags](#shared-flags): ${shared}.`,
    ];
  });
  return [
    "### Common flags",
    list(Object.keys(all).filter(isCommon)),
    ...sections,
    "### Shared flags",
    list(Object.keys(all).filter(isShared).sort()),
  ].filter(Boolean).join("\n\n");
}
