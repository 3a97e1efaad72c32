/**
 * The command `secret send` without a file: signs which members get which versions, so that other members pass
 * the values on. `operations/secrets/grant.ts` has the rules that they apply.
 * @module
 */
import { formatAddress } from "../../../base/address.ts";
import { UsageError } from "../../../base/errors.ts";
import { printable } from "../../../base/printable.ts";
import { namesAll } from "../../../model/target.ts";
import { isTargeted } from "../../../model/views/member_selection.ts";
import type { MemberInfo } from "../../../model/views/read_model.ts";
import type { ApplyRecord } from "../../../model/views/records/schedule_records.ts";
import { isHeld, nameSecret, type SecretInfo } from "../../../model/views/secret_model.ts";
import { findCollection } from "../../../operations/secrets/entry.ts";
import {
  encodeGrant,
  GRANT_MAX_BYTES,
  GRANT_MEMBERS_MAX,
} from "../../../operations/secrets/grant.ts";
import { printOutput } from "../../output.ts";
import { makeRefusal } from "../../safety_checks.ts";
import { type Signer, signerOf } from "../../signed_submission.ts";
import type { ContextOf } from "../context.ts";
import { apiOf } from "../daemon_replies.ts";
import { authorOf } from "../entries.ts";
import { Interrupted } from "../interrupted.ts";
import { requireKnownNames } from "../members/list_members.ts";
import {
  combineStatuses,
  secretChangeRecord,
  secretChangeStatus,
  secretChangeText,
  type ShownChange,
} from "./secret_output.ts";
import { askSecrets, sendGrant } from "./secret_requests.ts";

type Context = ContextOf<"secret">;

/** The states of a member that the command reports. */
const INCOMPLETE = ["lacking", "refused", "unreached"];

/** Has the members pass on what the selected members lack. Returns the exit code. */
export async function grantSecrets(context: Context): Promise<number> {
  const { target, dryRun } = context.settings;
  const signer = await signerOf(context);
  const [secrets, receivers, members] = await Promise.all([
    askSecrets(context),
    askSecrets(context, undefined, { isReceiver: true }),
    apiOf(context).members(),
  ]);
  requireKnownNames(target, members);
  const selected = members.filter((member) => isTargeted(member, target));
  if (selected.length === 0) {
    throw makeRefusal('the target selects no member: "gcheck list-members" shows all');
  }
  const names = new Set(selected.map(({ name }) => name));
  const incomplete = [...secrets, ...receivers].flatMap((secret) => {
    const missed = secret.members.filter(({ node, state }) =>
      names.has(node) && INCOMPLETE.includes(state)
    );
    if (!secret.target || missed.length === 0) return [];
    return { ...secret, members: missed, hasHolder: isHeld(secret) };
  });
  const lacked = incomplete.filter((secret) => listLacking(secret).length > 0);
  const recipients = selected.filter(({ name }) =>
    lacked.some((secret) => listLacking(secret).includes(name))
  );
  const isSent = recipients.length > 0 && !dryRun;
  if (recipients.length > 0 && !namesAll(target)) await confirmMembers(context, recipients, lacked);
  const sent = isSent ? await send(context, recipients, lacked, signer) : [];
  const shown = incomplete.map((before): ShownChange => {
    const after = sent.find((it) => it.name === before.name && it.isReceiver === before.isReceiver);
    const now = before.members.map((old) =>
      after?.members.find((it) => it.node === old.node) ?? old
    );
    const targeted = listLacking(before);
    // A dry run would advise this very command.
    const members = dryRun ? now.filter(({ node }) => !targeted.includes(node)) : now;
    const change = targeted.length > 0 ? "resent" : "unchanged";
    return {
      secret: { ...before, members },
      version: before.version,
      change,
      targeted,
      dryRun,
      hasHolder: before.hasHolder,
    };
  });
  const document: ApplyRecord = {
    schedules: [],
    skipped: [],
    unlisted: [],
    secrets: shown.map(secretChangeRecord),
  };
  printOutput(context, {
    text: (options) =>
      shown.map((each) => secretChangeText(each, options)).join("") ||
      "no selected member lacks a secret or a receiver\n",
    document,
  });
  return combineStatuses(shown.map(secretChangeStatus));
}

function listLacking({ members }: SecretInfo): string[] {
  return members.flatMap(({ node, state }) => state === "lacking" ? node : []);
}

/** A member chooses its own name and tags, so only the operator knows whether it should get a value. */
async function confirmMembers(
  context: Context,
  recipients: readonly MemberInfo[],
  lacked: readonly SecretInfo[],
): Promise<void> {
  for (const { name, address, tags } of recipients) {
    const tagged = Object.entries(tags).map((tag) => tag.join("=")).join(",") || "no tags";
    const gets = lacked.filter((secret) => listLacking(secret).includes(name)).map(nameSecret);
    const line = `${name} (${formatAddress(address)}; ${tagged}) lacks ${gets.join(", ")}`;
    context.printError(`${printable(line)}\n`);
  }
  if (context.settings.isConfirmed || context.settings.dryRun) return;
  if (!context.interactive) {
    throw makeRefusal(
      "a member can give itself a tag: check these members, and then name them with -nodes, or give -yes",
    );
  }
  if (await context.confirm!("Are these your members, with the tags that you gave them?")) return;
  if (context.interrupted.aborted) throw new Interrupted("interrupted; nothing was sent");
  throw new UsageError("nothing was sent");
}

async function send(
  context: Context,
  recipients: readonly MemberInfo[],
  lacked: readonly SecretInfo[],
  signer: Signer | undefined,
): Promise<SecretInfo[]> {
  const versions = await Promise.all(lacked.map(async (secret) => {
    const [collection, key] = [findCollection(secret), secret.name];
    const { entry } = await apiOf(context).entry(collection, key);
    const lacking = listLacking(secret);
    const to = recipients.flatMap(({ name }, index) => lacking.includes(name) ? index : []);
    return { collection, key, hash: entry?.hash ?? "", to };
  }));
  const members = recipients.map(({ name, address }) => ({
    name,
    address: formatAddress(address),
  }));
  const content = encodeGrant({ author: authorOf(context), members, versions });
  if (members.length > GRANT_MEMBERS_MAX || content.length > GRANT_MAX_BYTES) {
    throw makeRefusal(`${members.length} members are too many at once: select some with -nodes`);
  }
  const signature = await signer?.key.sign(content) ?? new Uint8Array();
  return await sendGrant(context, { content, signature });
}
