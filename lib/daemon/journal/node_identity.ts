/**
 * The identity of a node, stored in a file beside its journal: the machine, the directory and the address at
 * which the state was written. It is used to recognize a renamed machine, and state that was copied to
 * another machine.
 * @module
 */
import { isIp, isLoopback, splitHostPort } from "../../base/address.ts";
import { AddressError, StoreError } from "../../base/errors.ts";
import type { Machine } from "../../base/platform/runtime.ts";

/** A name that the node had before. */
export interface FormerName {
  readonly name: string;
  /** Where other nodes reached it under that name, as `host:port`. */
  readonly address: string;
  /** When it was renamed, in Unix milliseconds. */
  readonly renamedWallMs: number;
}

/** The content of the identity file. */
export interface NodeIdentity extends Machine {
  readonly name: string;
  /** Where the node listened for other nodes, as `host:port`. */
  readonly listen: string;
  /** Where other nodes reached it, as `host:port`. */
  readonly address: string;
  /** Inode number of the directory. */
  readonly inode?: number;
  /** Oldest first. */
  readonly formerNames: readonly FormerName[];
}

/**
 * Whether a recorded identity belongs to this machine. It is `unknown` if there is no evidence either way,
 * and has a `reason` if it belongs to another machine.
 */
export type Kinship = "same" | "unknown" | { readonly reason: string };

/** Former names that are recorded. */
const FORMER_NAMES_MAX = 8;
const TEXTS = ["machineId", "hardwareId", "bootId"] as const;

/** Writes an identity as text. */
export function formatIdentity(identity: NodeIdentity): string {
  const formerNames = identity.formerNames.slice(-FORMER_NAMES_MAX);
  return `${JSON.stringify({ ...identity, formerNames }, null, 2)}\n`;
}

/** Reads what `formatIdentity` wrote. Raises `StoreError` that names `path`. */
export function parseIdentity(text: string, { path }: { path: string }): NodeIdentity {
  let value: unknown;
  try {
    value = JSON.parse(text);
  } catch {
    value = undefined;
  }
  const identity = identityOf(value);
  if (identity !== undefined) return identity;
  throw new StoreError(
    `${path}/identity.json is not a node's identity; restore it from a backup, or move ${path} ` +
      "away: this node then joins as a new member",
  );
}

/**
 * Compares a recorded identity with this machine's. A different system id or hardware id proves that it is
 * another machine. A copied directory counts as foreign only if the node also has a different address. At the
 * same address, the copy replaces the original.
 */
export function kinship(recorded: NodeIdentity, present: NodeIdentity): Kinship {
  for (
    const [field, what] of [["machineId", "machine id"], ["hardwareId", "hardware id"]] as const
  ) {
    const before = recorded[field];
    const now = present[field];
    if (before !== undefined && now !== undefined && before !== now) {
      return { reason: `was written on another machine (${what} ${before}, here ${now})` };
    }
  }
  const moved = recorded.address !== present.address;
  if (recorded.inode !== undefined && present.inode !== undefined && moved) {
    if (recorded.inode !== present.inode) {
      return { reason: `is a copy of the state of the node at ${recorded.address}` };
    }
  }
  const proven = (["hardwareId", "bootId"] as const).some((field) =>
    recorded[field] !== undefined && recorded[field] === present[field]
  );
  const host = hostOf(recorded.address);
  const isHere = host === hostOf(present.address) && !isLoopback(host);
  return proven || isHere ? "same" : "unknown";
}

function hostOf(address: string): string {
  return splitHostPort(address).hostname;
}

function identityOf(value: unknown): NodeIdentity | undefined {
  if (typeof value !== "object" || value === null) return undefined;
  const fields = value as Record<string, unknown>;
  const { name, listen, address, inode, formerNames } = fields;
  if (typeof name !== "string" || !isAddress(listen) || !isAddress(address)) return undefined;
  if (!Array.isArray(formerNames) || !formerNames.every(isFormerName)) return undefined;
  const ids = TEXTS.flatMap((key) => {
    const id = fields[key];
    return typeof id === "string" ? [[key, id]] : [];
  });
  return {
    name,
    listen,
    address,
    formerNames: formerNames.slice(-FORMER_NAMES_MAX).map(former),
    ...(isCount(inode) ? { inode } : {}),
    ...Object.fromEntries(ids) as Machine,
  };
}

function isFormerName(value: unknown): value is FormerName {
  if (typeof value !== "object" || value === null) return false;
  const { name, address, renamedWallMs } = value as Record<string, unknown>;
  return typeof name === "string" && isAddress(address) && isCount(renamedWallMs);
}

function isCount(value: unknown): value is number {
  return typeof value === "number" && Number.isFinite(value) && (value > 0 || Object.is(value, 0));
}

function former({ name, address, renamedWallMs }: FormerName): FormerName {
  return { name, address, renamedWallMs };
}

function isAddress(value: unknown): value is string {
  if (typeof value !== "string") return false;
  try {
    return isIp(splitHostPort(value).hostname);
  } catch (error) {
    if (!(error instanceof AddressError)) throw error;
    return false;
  }
}
