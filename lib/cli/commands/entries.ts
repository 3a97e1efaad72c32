/**
 * Writes replicated entries through the daemon, signed with the key of `-sign`.
 * @module
 */
import { equals } from "@std/bytes";
import { EntryWriter, type WrittenEntry } from "../../daemon/api/entry_changes.ts";
import type { ReplyOf, Request } from "../../daemon/api/protocol.ts";
import type { Entry } from "../../gossip/replication/entry.ts";
import { readBatchSignature } from "../../operations/security/batch_signature.ts";
import type { Signer } from "../signed_submission.ts";
import type { CommandContext, ContextWith } from "./context.ts";
import { apiOf, repliesTo } from "./daemon_replies.ts";
import type { Author } from "../../model/sender.ts";
import type { MemberReceipt } from "../../daemon/api/message_parts.ts";

/** A writer that names the local user and `-comment`, and signs if there is a signer. */
export function writerOf(context: CommandContext, signer: Signer | undefined): EntryWriter {
  return new EntryWriter(apiOf(context), () => authorOf(context), signer?.key);
}

/** The local user with `-comment`, as the author of a change that is made now. */
export function authorOf({ clock, user, settings: { comment } }: ContextWith<"comment">): Author {
  return { user: user(), atMs: Math.floor(clock.wallMs()), comment };
}

/** The request of `askReceipts`. */
export function makeConfirmation({ collection, key, hash }: Entry): Request<"confirm_entry"> {
  return { type: "confirm_entry", collection, key, hash };
}

/**
 * Finds out which members have an entry, without sending it to the daemon. Undefined if the daemon has
 * another version.
 */
export async function askReceipts(
  context: CommandContext,
  entry: Entry,
): Promise<readonly MemberReceipt[] | undefined> {
  const replies = await repliesTo(context, makeConfirmation(entry));
  return replies.find((reply) => reply.type === "entry_confirmed")?.receipts;
}

/** Removes an entry. If it is already removed, resends the removal to find out which members have it. */
export function removeEntry(
  context: CommandContext,
  current: ReplyOf<"entry"> & { readonly entry: Entry },
  signer: Signer | undefined,
): Promise<WrittenEntry> {
  const { entry } = current;
  const writer = writerOf(context, signer);
  return entry.value === undefined && !needsSignature(entry, signer)
    ? writer.put(entry)
    : writer.write(current, { collection: entry.collection, key: entry.key, value: undefined });
}

/** Whether `-sign` was given and the entry is not signed with that key, for example after a key rotation. */
export function needsSignature(entry: Entry, signer: Signer | undefined): boolean {
  const { publicKey = new Uint8Array() } = readBatchSignature(entry.signature) ?? {};
  return signer !== undefined && !equals(publicKey, signer.key.publicKey);
}
