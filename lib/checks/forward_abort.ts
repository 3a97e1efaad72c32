/**
 * One abort signal for several.
 * @module
 */
import { onAbort } from "../on_abort.ts";

/**
 * Aborts `target` when one of `sources` aborts; the returned function ends that. Not
 * `AbortSignal.any`: the listener on a signal that lives as long as the daemon must be removed.
 */
export function forwardAbort(
  sources: readonly AbortSignal[],
  target: AbortController,
): () => void {
  const ends = sources.map((source) => {
    const forward = () => target.abort(source.reason);
    if (source.aborted) forward();
    return onAbort(source, forward);
  });
  return () => ends.forEach((end) => end());
}
