/**
 * The daemon's answers to the requests about secrets.
 * @module
 */
import type { Caller } from "../../operations/security/tokens/caller.ts";
import {
  matchesCommitment,
  readSecretDefinition,
  SECRETS,
} from "../../operations/secrets/entry.ts";
import { NEEDS_CLUSTER_KEY } from "../../operations/secrets/keeper.ts";
import type { SecretSurvey } from "../../operations/secrets/survey.ts";
import { type EntryService, putEntry } from "./entry_requests.ts";
import type { ReplyTo, Request } from "./protocol.ts";

/** What the answers need of a node. */
export interface SecretService {
  readonly survey: Pick<SecretSurvey, "list" | "deliver" | "compare" | "findGaps">;
  /** Whether this node sends and accepts only encrypted traffic. */
  readonly isEncrypted: () => boolean;
}

/** Answers `put_secret`: stores the entry, and gives its value to the members of the target. */
export async function putSecret(
  { entry, value, waitMs }: Request<"put_secret">,
  { secrets, entries }: { readonly secrets: SecretService; readonly entries: EntryService },
  signal: AbortSignal,
  caller: Caller,
): Promise<ReplyTo<"put_secret">> {
  const refused = (message: string) => ({ type: "error", code: "bad_request", message } as const);
  if (!secrets.isEncrypted()) return refused(`${NEEDS_CLUSTER_KEY}; nothing was sent`);
  const definition = entry.collection === SECRETS ? readSecretDefinition(entry) : undefined;
  if (!matchesCommitment(value, definition?.staged ?? definition?.commitment)) {
    return refused("the value does not match the entry of the secret");
  }
  const put = await putEntry({ type: "put_entry", entry, confirm: false }, entries, signal, caller);
  if (put.type === "error") return put;
  return { type: "secret", secret: await secrets.survey.deliver(entry, value, waitMs) };
}
