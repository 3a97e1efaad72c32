/**
 * Distinguishes a fleet file from a check file.
 * @module
 */
import { CheckFileError, UsageError } from "../../base/errors.ts";
import { type SourceNode, SourceText } from "../../base/data_formats/source.ts";
import { parseDocument } from "../../daemon/config/config_file.ts";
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
  try {
    const content = await context.checkFile.read(path);
    if (content === undefined) return undefined;
    const source = SourceText.decode(content);
    const top = valuesByKey(await parseDocument(path, source));
    const list = top.get("schedules") ?? top.get("secrets");
    const entries = valuesByKey(list);
    if (list?.type !== "object" || entries.get("type")?.type === "string") return undefined;
    const isSchedule = (node: SourceNode | undefined) =>
      ["file", "every", "cron", "env", "target"].some((key) => valuesByKey(node).has(key));
    return entries.size === 0 || entries.values().some(isSchedule) ? source : undefined;
  } catch (error) {
    if (!(error instanceof UsageError || error instanceof CheckFileError)) throw error;
    return undefined;
  }
}

function valuesByKey(node: SourceNode | undefined): Map<unknown, SourceNode | undefined> {
  const entries = node?.type === "object" ? node.children ?? [] : [];
  return new Map(entries.map(({ children: [key, value] = [] }) => [key?.value, value]));
}
