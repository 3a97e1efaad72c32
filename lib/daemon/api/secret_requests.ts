/**
 * The daemon's answers to the requests about secrets.
 * @module
 */
import type { Caller } from "../../operations/security/tokens/caller.ts";
import {
  matchesCommitment,
  readSecretDefinition,
  RECEIVERS,
  type SecretKind,
  SECRETS,
} from "../../operations/secrets/entry.ts";
import { readGrant } from "../../operations/secrets/grant.ts";
import { NEEDS_CLUSTER_KEY } from "../../operations/secrets/keeper.ts";
import type { SecretSurvey } from "../../operations/secrets/survey.ts";
import { type EntryService, putEntry } from "./entry_requests.ts";
import type { ReplyOf, ReplyTo, Request } from "./protocol.ts";

type Survey = Pick<SecretSurvey, "list" | "deliver" | "compare" | "findGaps" | "passOn">;

/** What the answers need of a node. */
export interface SecretService {
  readonly survey: Survey;
  readonly receivers: { readonly survey: Survey };
  readonly requiresSignatures: () => boolean;
  /** Whether this node sends and accepts only encrypted traffic. */
  readonly isEncrypted: () => boolean;
}

/** The survey of the secrets, or of the receivers. */
export function findSurvey(secrets: SecretService, { isReceiver }: SecretKind): Survey {
  return (isReceiver ? secrets.receivers : secrets).survey;
}

/** Answers `send_secrets`. Each member that has a value judges the grant itself. */
export async function sendSecrets(
  { grant: signed, waitMs }: Request<"send_secrets">,
  secrets: SecretService,
): Promise<ReplyTo<"send_secrets">[]> {
  const grant = readGrant(signed);
  if (grant === undefined) return [refused("the request to send secrets is malformed")];
  if (signed.signature.length === 0 && secrets.requiresSignatures()) {
    const message = "the members pass secrets on only for a signed request";
    return [{ ...refused(message), kind: "unsigned" }];
  }
  const passed = await Promise.all(
    [secrets, secrets.receivers].map(({ survey }) => survey.passOn(grant, signed, waitMs)),
  );
  const replies = passed.flat().map((secret) => ({ type: "secret" as const, secret }));
  return [...replies, { type: "settled" }];
}

/** Answers `put_secret`: stores the entry, and gives its value to the members of the target. */
export async function putSecret(
  { entry, value, waitMs }: Request<"put_secret">,
  { secrets, entries }: { readonly secrets: SecretService; readonly entries: EntryService },
  signal: AbortSignal,
  caller: Caller,
): Promise<ReplyTo<"put_secret">> {
  if (!secrets.isEncrypted()) return refused(`${NEEDS_CLUSTER_KEY}; nothing was sent`);
  const isReceiver = entry.collection === RECEIVERS;
  const definition = isReceiver || entry.collection === SECRETS
    ? readSecretDefinition(entry)
    : undefined;
  if (!matchesCommitment(value, definition?.staged ?? definition?.commitment)) {
    return refused("the value does not match the entry of the secret");
  }
  const put = await putEntry({ type: "put_entry", entry, confirm: false }, entries, signal, caller);
  if (put.type === "error") return put;
  const secret = await findSurvey(secrets, { isReceiver }).deliver(entry, value, waitMs);
  return { type: "secret", secret };
}

function refused(message: string): ReplyOf<"error"> {
  return { type: "error", code: "bad_request", message };
}
