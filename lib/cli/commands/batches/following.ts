/**
 * The client's side of `run -follow`: the streamed lines as text, and the question after Control-C.
 * @module
 */
import { stripVTControlCharacters } from "node:util";
import { GossipcheckError } from "../../../base/errors.ts";
import { printable } from "../../../base/printable.ts";
import type { LinesReply } from "../../../daemon/api/followed_lines.ts";
import { plural } from "../../../model/views/text/counts.ts";
import type { CommandContext } from "../context.ts";
import { apiOf } from "../daemon_replies.ts";

/** The lines of a reply, each after the name of its node, and without the codes that control a terminal. */
export function followedText({ node, skipped, lines }: LinesReply): string {
  const name = printable(node);
  const gap = skipped === 0 ? "" : `${name} (${plural(skipped, "line")} not shown)\n`;
  return gap + lines.flatMap(splitRedrawn).map((line) => `${name}: ${printable(line)}\n`).join("");
}

/** A program that redraws its line separates the versions by carriage returns. */
function splitRedrawn(line: string): string[] {
  const versions = stripVTControlCharacters(line).split("\r").filter((text) => text !== "");
  return versions.length > 0 ? versions : [""];
}

/** After Control-C: asks whether to cancel the batch, and does so. Returns the message; empty after a "no". */
export async function offerToCancel(context: CommandContext, batchId: string): Promise<string> {
  if (!await context.confirmAfterInterrupt?.("Cancel the command?")) return "";
  const uninterrupted = { ...context, interrupted: new AbortController().signal };
  try {
    const { ended } = await apiOf(uninterrupted).ask({ type: "cancel", batchId });
    return `batch ${printable(batchId)} ${ended ? "had ended" : "is cancelled"}`;
  } catch (error) {
    if (!(error instanceof GossipcheckError)) throw error;
    return `not cancelled: ${printable(error.message)}`;
  }
}
