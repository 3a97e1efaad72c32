/**
 * Handles the requests with which a client uploads the chunks of an artifact.
 * @module
 */
import { HostError } from "../../base/errors.ts";
import type { Artifacts } from "../../operations/artifacts/artifacts.ts";
import type { ReplyOf } from "./protocol.ts";

/** What these requests need; absent without a state directory. */
export type ArtifactService =
  | Pick<Artifacts, "offer" | "upload" | "listPulls" | "list" | "findCopies" | "store">
  | undefined;

/** Runs `work`. Returns a refusal if the artifact cache is missing or full. */
export async function withArtifacts<R>(
  artifacts: ArtifactService,
  work: (artifacts: NonNullable<ArtifactService>) => Promise<R>,
): Promise<R | ReplyOf<"error">> {
  try {
    if (artifacts !== undefined) return await work(artifacts);
    throw new HostError("a large file or a folder needs a state directory, which this node lacks");
  } catch (error) {
    if (!(error instanceof HostError)) throw error;
    return { type: "error", code: "refused", message: error.message };
  }
}
