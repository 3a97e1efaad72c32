/**
 * The requests about secrets. When the daemon has to ask the members, it gets a deadline before
 * `-timeout`. A member that has just crashed then counts as unreachable, instead of making the whole
 * command time out.
 * @module
 */
import type { ReplyOf, Request } from "../../../daemon/api/protocol.ts";
import { hasLargeTemplate, listSecretNames } from "../../../checks/secrets/named.ts";
import type { Entry } from "../../../gossip/replication/entry.ts";
import type { NamedVersion } from "../../../model/secret_versions.ts";
import type { Definition } from "../../../operations/schedules/definition.ts";
import type { SignedGrant } from "../../../operations/secrets/grant.ts";
import {
  findCollection,
  readSecretDefinition,
  type SaltedValue,
  type SecretKind,
  SECRETS,
  valueVersion,
} from "../../../operations/secrets/entry.ts";
import { nameSecret, type SecretInfo } from "../../../model/views/secret_model.ts";
import { verifyStored } from "../../access/stored_entries.ts";
import type { CommandContext } from "../context.ts";
import { apiOf, repliesTo } from "../daemon_replies.ts";

/**
 * The fractions of `-timeout` that the daemon waits for members. Before a list, it also waits for one
 * peer.
 */
const LIST_SHARE = 0.5;
const PUT_SHARE = 0.8;

/** All secrets; or the one with a name, also if it is removed. Raises as `repliesTo` does. */
export function askSecrets(
  context: CommandContext,
  name?: string,
  { isReceiver }: SecretKind = {},
): Promise<SecretInfo[]> {
  return ask(context, { type: "secrets", name, ...isReceiver && { isReceiver } }, LIST_SHARE);
}

/** Has the members pass on the values of a grant, and lists those afterwards. Raises as `repliesTo` does. */
export function sendGrant(context: CommandContext, grant: SignedGrant): Promise<SecretInfo[]> {
  return ask(context, { type: "send_secrets", grant, waitMs: 0 }, PUT_SHARE);
}

/** Writes an entry, and gives its value to the members. Raises as `repliesTo` does. */
export async function putSecret(
  context: CommandContext,
  entry: Entry,
  value: SaltedValue,
): Promise<SecretInfo> {
  return (await ask(context, { type: "put_secret", entry, value }, PUT_SHARE))[0]!;
}

/**
 * The current versions of the secrets that a schedule uses; undefined if it uses none. The client cannot
 * read a large template, so such a template is assumed to use all secrets. Raises as `repliesTo` does.
 */
export async function readSecretVersions(
  context: CommandContext,
  definition: Definition,
): Promise<NamedVersion[] | undefined> {
  const names = hasLargeTemplate(definition)
    ? (await askSecrets(context)).map(({ name }) => name)
    : listSecretNames(definition.checks);
  const versions = await readCurrentVersions(context, names);
  return versions.length > 0 ? versions : undefined;
}

/** The current versions of those of the named secrets that exist. Raises as `repliesTo` does. */
export async function readCurrentVersions(
  context: CommandContext,
  names: readonly string[],
): Promise<NamedVersion[]> {
  const replies = await Promise.all(names.map((name) => apiOf(context).entry(SECRETS, name)));
  return replies.flatMap(({ entry }) =>
    entry?.value ? { name: entry.key, version: valueVersion(entry) } : []
  );
}

async function ask(
  context: CommandContext,
  request: Request<"secrets" | "put_secret" | "send_secrets">,
  share: number,
): Promise<SecretInfo[]> {
  const waitMs = Math.floor(context.settings.timeoutMs * share);
  const replies = await repliesTo(context, { ...request, waitMs });
  return replies.flatMap((reply) => reply.type === "secret" ? reply.secret : []);
}

/** Reads the entry of a secret, of which the command will sign parts. Rejects as `verifyStored` does. */
export async function readSecretEntry(
  context: CommandContext,
  key: string,
  { isReceiver }: SecretKind = {},
): Promise<ReplyOf<"entry">> {
  const collection = findCollection({ isReceiver });
  const current = await apiOf(context).entry(collection, key);
  const decode = () => readSecretDefinition(current.entry) ?? {};
  const asked = { collection, key, subject: nameSecret({ name: key, isReceiver }), decode };
  await verifyStored(context, current.entry, asked);
  return current;
}
