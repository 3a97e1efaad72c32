/**
 * The command `cancel ID`: stops a batch on every node.
 * @module
 */
import { EXIT_CODE } from "../../../base/errors.ts";
import { printable } from "../../../base/printable.ts";
import { cancelRecord } from "../../../model/views/records/json_records.ts";
import type { BatchEnd } from "../../../model/views/read_model.ts";
import { type Output, printOutput } from "../../output.ts";
import { proseText } from "../../../model/views/text/wrap.ts";
import { memberNoun } from "../../../model/views/text/counts.ts";
import type { ContextOf } from "../context.ts";
import { apiOf } from "../daemon_replies.ts";
import { batchIdOf, seeLater } from "./find_batch.ts";

/** A cancellation that the daemon has accepted. */
export interface Cancellation {
  readonly batchId: string;
  /** Present if the batch had already ended: why it had. */
  readonly ended?: BatchEnd;
  /** The origin, if it is another node; only the origin knows whether the batch had ended. */
  readonly origin?: string;
  /** The command that shows the results. */
  readonly seeLater: string;
}

/** Cancels the batch whose id begins with the argument. Returns the exit code. */
export async function cancel(context: ContextOf<"cancel">): Promise<number> {
  const batchId = await batchIdOf(context, context.settings.argument ?? "");
  const done = await apiOf(context).ask({ type: "cancel", batchId });
  printOutput(context, cancelOutput({ ...done, batchId, seeLater: seeLater(context, batchId) }));
  return EXIT_CODE.ok;
}

/** The output of `cancel`. */
export function cancelOutput(cancellation: Cancellation): Output {
  return {
    text: (options) => proseText(cancelText(cancellation, memberNoun(options)), options),
    document: cancelRecord(cancellation),
  };
}

function cancelText({ batchId, ended, origin, seeLater }: Cancellation, noun: string): string {
  const batch = `batch ${printable(batchId)}`;
  const see = `see it with "${printable(seeLater)}"`;
  if (origin !== undefined) return `${batch} is cancelled wherever it had not ended: ${see}\n`;
  if (ended === undefined) return `${batch} is cancelled: ${see}\n`;
  if (ended.reason === "expired") return `${batch} had ended: it had expired: ${see}\n`;
  const nodes = ended.reported === 1 ? `the only ${noun}` : `all ${ended.reported} ${noun}s`;
  return `${batch} had ended: ${nodes} had reported; members that join later do not start it: ${see}\n`;
}
