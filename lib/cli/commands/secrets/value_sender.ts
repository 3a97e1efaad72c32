/**
 * Writes the entries by which a value of a secret is set, or is staged and then promoted or dropped.
 * @module
 */
import { nextEntry } from "../../../daemon/api/entry_changes.ts";
import type { ReplyOf } from "../../../daemon/api/protocol.ts";
import { UsageError } from "../../../base/errors.ts";
import { entryOf } from "../../../gossip/replication/entry.ts";
import type { Target } from "../../../model/target.ts";
import {
  commitTo,
  encodeSecretDefinition,
  findCollection,
  matchesCommitment,
  readSecretDefinition,
  SALT_BYTES,
  type SaltedValue,
  type SecretDefinition,
  type SecretKind,
  SECRETS,
  valueVersion,
} from "../../../operations/secrets/entry.ts";
import type { SecretInfo } from "../../../model/views/secret_model.ts";
import type { Signer } from "../../signed_submission.ts";
import type { CommandContext } from "../context.ts";
import { apiOf } from "../daemon_replies.ts";
import { authorOf, writerOf } from "../entries.ts";
import { askSecrets, putSecret, readSecretEntry } from "./secret_requests.ts";
import type { NamedVersion } from "../../../model/secret_versions.ts";

/** A secret as it should be. */
export interface WantedSecret extends SecretKind {
  readonly name: string;
  readonly target: Target;
  /** Absent in a dry run that cannot read it. */
  readonly value: string | undefined;
  readonly fleetFile?: string;
  /** Whether a changed value is only staged at first. */
  readonly stages?: boolean | undefined;
}

/** The other secrets and schedules that one command sends together with a value. */
export type Companions = Pick<SecretDefinition, "withSecrets" | "withSchedules">;

/** What a `ValueSender` knows of the cluster, and signs with. */
export interface SenderFacts {
  /** The entry that the change was planned for. */
  readonly current: ReplyOf<"entry">;
  /** Whether the members have this value already. */
  readonly isSame: boolean | undefined;
  readonly signer: Signer | undefined;
}

/** Sends one value. Its methods resolve with the secret afterwards, and raise as `repliesTo` does. */
export class ValueSender {
  readonly #context: CommandContext;
  readonly #wanted: WantedSecret;
  readonly #facts: SenderFacts;
  readonly #salted: SaltedValue;
  readonly #before: SecretDefinition | undefined;

  constructor(context: CommandContext, wanted: WantedSecret, facts: SenderFacts) {
    this.#context = context;
    this.#wanted = wanted;
    this.#facts = facts;
    this.#salted = { salt: context.random.bytes(SALT_BYTES), value: wanted.value ?? "" };
    this.#before = readSecretDefinition(facts.current.entry);
  }

  /** Makes the value the current one at once. */
  set(companions: Companions = {}): Promise<SecretInfo> {
    return this.#put(this.#facts.current, { ...this.#asCurrent(), ...companions });
  }

  /** Gives the value to the members, for the schedules that name its version. */
  stage(): Promise<SecretInfo> {
    const { target } = this.#wanted;
    const staged = commitTo(this.#salted);
    return this.#put(this.#facts.current, { ...this.#unchanged(), target, staged });
  }

  /** Makes the staged value the current one. Raises `UsageError` if it is no longer staged. */
  async promote(companions: Companions): Promise<SecretInfo> {
    const current = await this.#readStaged();
    if (current === undefined) throw refuseChangedSecret(this.#wanted.name);
    const version = current.entry!.counter;
    return await this.#put(current, { ...this.#asCurrent(), ...companions, version });
  }

  /** Makes the members delete the staged value. A later change of the secret stays. */
  async drop(): Promise<SecretInfo> {
    const { name: key } = this.#wanted;
    const current = await this.#readStaged();
    if (current !== undefined) {
      const change = { collection: SECRETS, key, value: encodeSecretDefinition(this.#unchanged()) };
      await writerOf(this.#context, this.#facts.signer).write(current, change, { confirm: false });
    }
    return (await askSecrets(this.#context, key))[0]!;
  }

  #asCurrent(): SecretDefinition {
    const { target, fleetFile } = this.#wanted;
    const previous = this.#facts.isSame ? this.#before?.previous : this.#before?.commitment;
    return { target, commitment: commitTo(this.#salted), fleetFile, previous };
  }

  /** The previous definition, without any value that an earlier command has left staged. */
  #unchanged(): SecretDefinition {
    const version = valueVersion(this.#facts.current.entry!);
    return { ...this.#before!, version, staged: undefined };
  }

  /** The present entry, if it stages this value. */
  async #readStaged(): Promise<ReplyOf<"entry"> | undefined> {
    const current = await apiOf(this.#context).entry(SECRETS, this.#wanted.name);
    const staged = readSecretDefinition(current.entry)?.staged;
    return matchesCommitment(this.#salted, staged) ? current : undefined;
  }

  async #put(current: ReplyOf<"entry">, definition: SecretDefinition): Promise<SecretInfo> {
    const { content } = nextEntry(current, {
      collection: findCollection(this.#wanted),
      key: this.#wanted.name,
      value: encodeSecretDefinition(definition),
      author: authorOf(this.#context),
    });
    const entry = entryOf(content, await this.#facts.signer?.key.sign(content));
    return await putSecret(this.#context, entry, this.#salted);
  }
}

/**
 * Promotes or drops a version that another client has staged. Resolves with false if it is no longer staged,
 * as after `secret set`.
 */
export async function endStagedSecret(
  context: CommandContext,
  { name: key, version }: NamedVersion,
  { isPromoted, signer }: { readonly isPromoted: boolean; readonly signer: Signer | undefined },
): Promise<boolean> {
  const current = await readSecretEntry(context, key);
  const stored = readSecretDefinition(current.entry);
  if (stored?.staged === undefined || current.entry!.counter !== version) return false;
  const { target, fleetFile, staged: commitment, commitment: previous } = stored;
  const value = encodeSecretDefinition(
    isPromoted
      ? { target, fleetFile, commitment, previous, version }
      : { ...stored, staged: undefined },
  );
  await writerOf(context, signer).write(current, { collection: SECRETS, key, value });
  return true;
}

/** The error for a staged value that somebody has replaced before its promotion. */
export function refuseChangedSecret(name: string): UsageError {
  return new UsageError(
    `secret ${name} was changed during the deploy: see "gcheck secret list", and repeat the command`,
  );
}
