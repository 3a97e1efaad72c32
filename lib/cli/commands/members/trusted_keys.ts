/**
 * The flag `-trusted-keys` of `init` and `join`. The keys are copied to a file of root, since the given file may
 * be temporary, or writable by another user.
 * @module
 */
import { CONFIG_MACHINE } from "../../../base/deno/startup/config_machine.ts";
import { exists } from "../../../base/deno/storage/exists.ts";
import { UsageError } from "../../../base/errors.ts";
import { printable } from "../../../base/printable.ts";
import type { Configuration } from "../../../daemon/config/configuration.ts";
import { describeNames } from "../../../model/views/name_list.ts";
import type { MemberInfo } from "../../../model/views/read_model.ts";
import {
  type AllowedSigner,
  digestSigners,
  findSigner,
  formatAllowedSigners,
  parseAllowedSigners,
} from "../../../operations/security/allowed_signers.ts";
import { readTrustedKeysFile } from "../../access/trusted_keys_file.ts";
import { warn } from "../../safety_checks.ts";
import type { CommandContext } from "../context.ts";
import { TRUSTED_KEYS_FILE } from "./host_service.ts";

/** Reads the keys of the flag; undefined without it. Rejects with `UsageError`. */
export async function readGivenKeys(
  { settings: { trustedKeysFile: path }, readInput }: CommandContext,
): Promise<readonly AllowedSigner[] | undefined> {
  if (path === undefined) return undefined;
  try {
    return await readTrustedKeysFile(path, readInput);
  } catch (error) {
    if (error instanceof UsageError) error.message += '; "ssh-keygen -t ed25519" makes a key';
    throw error;
  }
}

/** What `init` or `join` must do so that a new member trusts the given keys. */
export interface KeysSetup {
  /** The value of `trusted-keys` to configure. */
  readonly setting?: string;
  /** The content with which to create that file. */
  readonly text?: string;
}

/** Plans to trust keys. Raises `UsageError` if a file of this host has other keys, which would be trusted too. */
export function planTrustedKeys(
  keys: readonly AllowedSigner[] | undefined,
  { settings: { trustedKeysFile: configured } }: Configuration,
): KeysSetup {
  if (keys === undefined) return {};
  const path = configured ?? TRUSTED_KEYS_FILE;
  if (configured === undefined && !exists(path)) {
    return { setting: path, text: formatAllowedSigners(keys) };
  }
  const present = readKeys(path);
  if (digestSigners(present) === digestSigners(keys)) {
    return configured === undefined ? { setting: path } : {};
  }
  throw new UsageError(
    `flag -trusted-keys differs from the keys in ${path}: correct that file, or name it in the flag`,
  );
}

/** Raises `UsageError` unless a host that is a member already trusts the keys. It may trust later ones too. */
export function requireTrusted(
  keys: readonly AllowedSigner[] | undefined,
  { settings: { trustedKeysFile: path } }: Configuration,
): void {
  if (keys === undefined || (path !== undefined && includesAll(readKeys(path), keys))) return;
  const remedy = path === undefined
    ? 'first run "gcheck keys sign" where your key is, and then set trusted-keys on each member'
    : `add the keys to ${path}, and reload the service`;
  throw new UsageError(
    `this host is in the cluster already, but -trusted-keys differs from its configuration: ${remedy}`,
  );
}

/** The error of `join` for a host that would require no signatures in a cluster that does. */
export function refuseUnprotected(outcome: string): UsageError {
  return new UsageError(
    "the cluster requires signatures, and this host would run unsigned commands: give " +
      `-trusted-keys FILE, or -no-signatures if that is intended; ${outcome}`,
  );
}

/** For a member without trusted keys: warns if others require signatures. */
export function warnIfUnprotected(context: CommandContext, members: readonly MemberInfo[]): void {
  const names = members.filter((each) => each.requiresSignatures && !each.self)
    .map(({ name }) => printable(name));
  if (names.length === 0) return;
  warn(
    context,
    `${describeNames(names, { maxColumns: 60 })} ${names.length === 1 ? "requires" : "require"} ` +
      "signatures, but root on any member can run commands on this host: run " +
      '"gcheck leave" here, and join again with -trusted-keys FILE',
  );
}

function readKeys(path: string): AllowedSigner[] {
  return parseAllowedSigners(CONFIG_MACHINE.read(path), { source: path, onSkipped: () => {} });
}

function includesAll(keys: readonly AllowedSigner[], wanted: readonly AllowedSigner[]): boolean {
  return wanted.every(({ publicKey, limit }) => {
    const present = findSigner(keys, publicKey);
    return present !== undefined && (limit === undefined || present.limit !== undefined);
  });
}
