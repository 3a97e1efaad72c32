/**
 * Distinguishes a check file from a fleet file, and from a daemon's configuration.
 * @module
 */
import { CheckFileError, UsageError } from "../../base/errors.ts";
import { type SourceNode, SourceText } from "../../base/data_formats/source.ts";
import { parseDocument } from "../../daemon/config/config_file.ts";
import { DAEMON_SETTINGS } from "../../daemon/config/settings_table.ts";
import type { CommandContext } from "./context.ts";

/**
 * Returns the text of the file if it is a fleet file, and otherwise undefined. A check file may also have
 * a check named `schedules` or `secrets`. Such a check has a `type`, and no entries with the keys of a
 * schedule or a secret.
 */
export async function readIfFleet(
  context: CommandContext,
  path: string,
): Promise<SourceText | undefined> {
  const { source, top } = await readTopLevel(context, path) ?? {};
  const list = top?.get("schedules") ?? top?.get("secrets");
  const entries = valuesByKey(list);
  if (list?.type !== "object" || entries.get("type")?.type === "string") return undefined;
  const isSchedule = (node: SourceNode | undefined) =>
    ["file", "every", "cron", "env", "target"].some((key) => valuesByKey(node).has(key));
  return entries.size === 0 || entries.values().some(isSchedule) ? source : undefined;
}

/** Whether a file has only settings of the daemon. A check may have the name of a setting, such as `http`. */
export async function isDaemonConfiguration(
  context: CommandContext,
  path: string,
): Promise<boolean> {
  const entries = [...(await readTopLevel(context, path))?.top ?? []];
  const hasOnlySettings = entries.every(([key, value]) =>
    Object.hasOwn(DAEMON_SETTINGS, String(key)) && !valuesByKey(value).has("type")
  );
  // An object or an empty value may be an unfinished check.
  const hasPlainValue = entries.some(([, value]) =>
    value && value.type !== "object" && value.type !== "null"
  );
  return hasOnlySettings && hasPlainValue;
}

/** The text of a file and its values by key; undefined if it cannot be read or parsed. */
async function readTopLevel(context: CommandContext, path: string) {
  try {
    const content = await context.checkFile.read(path);
    if (content === undefined) return undefined;
    const source = SourceText.decode(content);
    return { source, top: valuesByKey(await parseDocument(path, source)) };
  } catch (error) {
    if (!(error instanceof UsageError || error instanceof CheckFileError)) throw error;
    return undefined;
  }
}

function valuesByKey(node: SourceNode | undefined): Map<unknown, SourceNode | undefined> {
  const entries = node?.type === "object" ? node.children ?? [] : [];
  return new Map(entries.map(({ children: [key, value] = [] }) => [key?.value, value]));
}
