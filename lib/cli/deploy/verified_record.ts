/**
 * Verifies the record of a deployment that the daemon shows, before the client signs its next version.
 * @module
 */
import { equals } from "@std/bytes";
import { UsageError } from "../../base/errors.ts";
import { decodeMessage, encodeMessage } from "../../base/msgpack_codec.ts";
import {
  DEPLOYMENT,
  type Deployment,
  DEPLOYMENTS,
  shortenId,
} from "../../operations/deployments/record.ts";
import { verifiesStored, verifyStored } from "../access/stored_entries.ts";
import type { CommandContext } from "../commands/context.ts";
import { apiOf } from "../commands/daemon_replies.ts";

/**
 * Resolves with `shown` if it differs from the signed record only by the unsigned notes of members, and else with
 * that record. `known` is a verified version, which saves a request. Rejects as `verifyStored` does.
 */
export async function verifyRecord(
  context: CommandContext,
  given: Deployment,
  known?: Deployment,
): Promise<Deployment> {
  // No note changes the steps, and a daemon of an older release omits their newer fields.
  const shown = { ...given, steps: (known ?? given).steps };
  if (!verifiesStored(context) || (known && differsOnlyByNotes(shown, known))) return shown;
  const { id: key } = known ?? shown;
  const subject = `deployment ${shortenId(key)}`;
  const decode = (value: Uint8Array) => decodeMessage(value, { codec: DEPLOYMENT, what: subject });
  const { entry } = await apiOf(context).entry(DEPLOYMENTS, key);
  if (entry?.value === undefined) {
    throw new UsageError(
      `the daemon shows ${subject} without its record: connect to another member`,
    );
  }
  await verifyStored(context, entry, { collection: DEPLOYMENTS, key, subject, decode });
  const signed = decode(entry.value);
  const whole = { ...given, steps: signed.steps };
  return differsOnlyByNotes(whole, signed) ? whole : signed;
}

/** Notes can abort a running deployment, and say how its rollback has ended (`deployments/store.ts`). */
function differsOnlyByNotes(shown: Deployment, signed: Deployment): boolean {
  const { state, cause, endedAtMs, failing, partialAbort, rolledBack, rollbackEnd } = shown;
  const mayBeAborted = signed.state === "running" && (state === "running" || state === "aborted");
  const stop = { partialAbort, hasReturned: shown.hasReturned };
  const abort = mayBeAborted && { state, cause, endedAtMs, failing, rolledBack, ...stop };
  const expected = { ...signed, ...abort, rollbackEnd };
  return equals(encodeMessage(DEPLOYMENT, expected), encodeMessage(DEPLOYMENT, shown));
}
