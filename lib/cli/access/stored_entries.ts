/**
 * Keeps `gcheck` from signing what a stolen member has planted. A new version of a schedule, a secret or a
 * deployment takes over parts of the stored one, and a rollback consists of nothing else. So the laptop verifies
 * the signature of the stored entry first. If it cannot, it shows the whole entry, and asks.
 *
 * This applies with `-sign` and either `-server ssh://` or `-trusted-keys`. `-yes` and `-force` do not skip it: a
 * member could provoke their use by a false plan.
 * @module
 */
import { createHash } from "node:crypto";
import { isLoopback } from "../../base/address.ts";
import { UsageError } from "../../base/errors.ts";
import { printable } from "../../base/printable.ts";
import { findLimitExcess } from "../../daemon/api/limited_entries.ts";
import type { Entry } from "../../gossip/replication/entry.ts";
import {
  type AllowedSigner,
  findSigner,
  fingerprint,
  hasKey,
  listUnlimited,
} from "../../operations/security/allowed_signers.ts";
import { readBatchSignature } from "../../operations/security/batch_signature.ts";
import { listSigners } from "../../operations/security/key_survey.ts";
import { verifySignature } from "../../operations/security/signing.ts";
import type { ContextWith } from "../commands/context.ts";
import { Interrupted } from "../commands/interrupted.ts";
import { usesSsh } from "../flag_values.ts";
import { signerOf } from "../signed_submission.ts";
import {
  COUNTERSIGNATURES,
  Countersignatures,
} from "../../operations/security/countersignatures.ts";
import type { MemberInfo } from "../../model/views/read_model.ts";
import { apiOf, Forbidden } from "../commands/daemon_replies.ts";
import { formatPart, listParts } from "./entry_review.ts";
import { readTrustedKeysFile } from "./trusted_keys_file.ts";

type Context = ContextWith<"dryRun">;

/** The entry that a command has asked the daemon for. */
export interface AskedEntry {
  readonly collection: string;
  readonly key: string;
  /** Such as `schedule web`. */
  readonly subject: string;
  /** Decodes its value completely, for the user. */
  readonly decode: (value: Uint8Array) => unknown;
}

/** Whether this command verifies the stored entries that it reads. */
export function verifiesStored({ settings }: Context): boolean {
  const { signKeyFile, trustedKeysFile, dryRun, command, argument } = settings;
  if (signKeyFile === undefined || !(usesSsh(settings) || trustedKeysFile)) return false;
  // A dry run signs the checks of local files, except that of a rollback. An export signs nothing.
  return command === "rollback" || !(dryRun || (command === "schedule" && argument === "export"));
}

/** Resolves if the command may sign parts of a stored entry. Rejects with `UsageError` and `Interrupted`. */
export async function verifyStored(
  context: Context,
  entry: Entry | undefined,
  asked: AskedEntry,
): Promise<void> {
  if (entry?.value === undefined || !verifiesStored(context)) return;
  if (entry.collection !== asked.collection || entry.key !== asked.key) {
    throw new UsageError(
      `the daemon has sent another entry in place of ${asked.subject}: connect to another member`,
    );
  }
  const { reviewedEntries: reviewed = new Map<string, Promise<void>>() } = context;
  const id = identifyEntry(entry);
  // One question at a time, and none after a refusal.
  const review = reviewed.get(id) ??
    Promise.all(reviewed.values()).then(() => reviewEntry(context, entry, asked));
  reviewed.set(id, review);
  await review;
}

/**
 * Why a command must not sign what it makes of a stored entry; undefined if it may, or signs nothing. Unlike
 * `verifyStored`, this also applies to a dry run and without `-trusted-keys`. The keys that the members trust then
 * count only if the daemon is on this machine, which has the signing key anyway.
 */
export async function explainUnverified(
  context: Context,
  entry: Entry,
  { collection, key }: Pick<AskedEntry, "collection" | "key">,
  { members }: { readonly members: readonly MemberInfo[] },
): Promise<string | undefined> {
  const { signKeyFile, trustedKeysFile, server, servers = [server] } = context.settings;
  if (signKeyFile === undefined) return undefined;
  if (entry.collection !== collection || entry.key !== key) return "is another entry";
  const review = context.reviewedEntries?.get(identifyEntry(entry));
  if (review !== undefined) return await review.then(() => undefined);
  const trusted = await readTrustedKeys(context);
  if (explainDistrust(entry, trusted) === undefined) return undefined;
  const isLocal = trustedKeysFile === undefined &&
    servers.every(({ ssh, hostname }) =>
      !ssh && (isLoopback(hostname) || hostname === "localhost")
    );
  if (isLocal && !members.some(({ requiresSignatures }) => requiresSignatures)) return undefined;
  if (isLocal) trusted.push(...await askTrustedKeys(context));
  const distrust = explainDistrust(entry, trusted);
  return distrust && await isCountersigned(context, entry, listUnlimited(trusted))
    ? undefined
    : distrust;
}

/** The keys that the members trust; none for a token that may not ask. */
async function askTrustedKeys(context: Context): Promise<AllowedSigner[]> {
  try {
    return (await apiOf(context).ask({ type: "trusted_keys" })).groups.flatMap(listSigners);
  } catch (error) {
    if (error instanceof Forbidden) return [];
    throw error;
  }
}

/** The hash of an entry is too short to resist a search for a collision. */
function identifyEntry({ content }: Entry): string {
  return createHash("sha256").update(content).digest("hex");
}

async function reviewEntry(context: Context, entry: Entry, asked: AskedEntry): Promise<void> {
  const trusted = await readTrustedKeys(context);
  const distrust = explainDistrust(entry, trusted);
  if (distrust === undefined || await isCountersigned(context, entry, listUnlimited(trusted))) {
    return;
  }
  const problem =
    `the stored ${asked.subject} ${distrust}, and this command would sign parts of it`;
  if (!context.interactive) {
    const naming = readBatchSignature(entry.signature)
      ? "name the key with -trusted-keys, or "
      : "";
    throw new UsageError(`${problem}: ${naming}repeat the command on a terminal to review it`);
  }
  context.printError(`gcheck: ${printable(problem)}\n`);
  if (await confirmParts(context, entry, asked)) return;
  if (context.interrupted.aborted) throw new Interrupted("interrupted");
  throw new UsageError(
    `the stored ${asked.subject} was not signed: connect to another member, or remove it`,
  );
}

async function confirmParts(context: Context, entry: Entry, asked: AskedEntry): Promise<boolean> {
  for (const part of listParts(entry.collection, asked.subject, asked.decode(entry.value!))) {
    context.printError(formatPart(part));
    if (!await context.confirm!(`Trust this ${part.title}?`)) return false;
  }
  return true;
}

/** Whether `gcheck keys sign` has listed an entry with one of these keys. */
export async function isCountersigned(
  context: Context,
  entry: Entry,
  keys: readonly Uint8Array[],
): Promise<boolean> {
  const api = apiOf(context);
  for (const key of keys) {
    const { entry: list } = await api.entry(COUNTERSIGNATURES, fingerprint(key));
    const signers = new Countersignatures(list ? [list] : []).findKeys(entry);
    if (hasKey(signers, key)) return true;
  }
  return false;
}

/** Why an entry is not known to come from an operator; undefined if it is. */
function explainDistrust(entry: Entry, trusted: readonly AllowedSigner[]): string | undefined {
  const signed = readBatchSignature(entry.signature);
  if (signed === undefined) return "is not signed";
  if (!verifySignature(entry.content, signed)) return "has an invalid signature";
  const signer = findSigner(trusted, signed.publicKey);
  if (signer === undefined) return `is signed by the unknown key ${fingerprint(signed.publicKey)}`;
  const { name, limit } = signer;
  return limit && findLimitExcess(entry, limit) && `goes beyond the limit of the key ${name}`;
}

/** The keys of `-sign` and `-trusted-keys`. */
export async function readTrustedKeys(context: Context): Promise<AllowedSigner[]> {
  const { key } = (await signerOf(context))!;
  const { trustedKeysFile: path } = context.settings;
  const own = { name: fingerprint(key.publicKey), publicKey: key.publicKey };
  if (path === undefined) return [own];
  // A key of another type has signed nothing, and the status names its line.
  const others = await readTrustedKeysFile(path, context.readInput, { onSkipped: () => {} });
  return [own, ...others];
}
