/**
 * Answers the requests by which a client stores the pieces of a content.
 * @module
 */
import { HostError } from "../base/errors.ts";
import type { Contents } from "../content/contents.ts";
import type { ReplyOf } from "./protocol.ts";

/** What these requests need; absent without a state directory. */
export type ContentService =
  | Pick<Contents, "offer" | "upload" | "listPulls" | "list" | "findCopies">
  | undefined;

/** The reply of `work`, or the refusal of a store that is missing or full. */
export async function withContents<R>(
  contents: ContentService,
  work: (contents: NonNullable<ContentService>) => Promise<R>,
): Promise<R | ReplyOf<"error">> {
  try {
    if (contents !== undefined) return await work(contents);
    throw new HostError("a large file or a folder needs a state directory, which this node lacks");
  } catch (error) {
    if (!(error instanceof HostError)) throw error;
    return { type: "error", code: "refused", message: error.message };
  }
}
