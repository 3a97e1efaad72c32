/**
 * The policy of a node: what batches may do on it, by its flags and its address.
 * @module
 */
import { formatAddress, isLoopback } from "../../base/address.ts";
import { FlagError, inFlag } from "../../base/flag_errors.ts";
import { nearWord } from "../../base/near_word.ts";
import type { Address } from "../../base/platform/runtime.ts";
import { parseAllowedCommands, Policy } from "./policy.ts";
import { type ProbeRuns, startsProcesses } from "../../checks/probe_runs.ts";

/** The flags that restrict what may run. */
export interface PolicyFlags {
  /** Whether no action runs at all. */
  readonly noActions?: boolean;
  /** The file of the commands that may run; absent if any may. */
  readonly allowActionsFile?: string;
  /** The file of the commands that checks may run; absent if they may run what actions may. */
  readonly allowCommandsFile?: string;
  /** Whether those files must also name the environment, directory and user of a command. Default true. */
  readonly exactCommands?: boolean;
  /** The check types that may run; absent if all may. */
  readonly checkTypes?: readonly string[];
}

/** The properties of a check type that decide what may run. */
export interface CheckTypeTraits {
  /** What a check's `type` says. */
  readonly name: string;
  readonly runs: ProbeRuns;
}

/** The policy that the flags ask for. Raises `UsageError` that names the flag. */
export function nodePolicy(
  flags: PolicyFlags,
  options: {
    readonly readRulesFile: (path: string) => string;
    /** All that this version has. */
    readonly knownTypes: readonly CheckTypeTraits[];
  },
): Policy {
  const { noActions = false, allowActionsFile, allowCommandsFile, checkTypes } = flags;
  const allowed = (flag: string, file: string) =>
    inFlag(flag, () => parseAllowedCommands(options.readRulesFile(file), { source: file }));
  return new Policy({
    exactCommands: flags.exactCommands ?? true,
    noActionsBecause: noActions ? "this node runs no actions (-no-actions)" : undefined,
    allowedActions: allowActionsFile === undefined
      ? undefined
      : allowed("-allow-actions", allowActionsFile),
    allowedCommands: allowCommandsFile === undefined
      ? undefined
      : allowed("-allow-commands", allowCommandsFile),
    allowedCheckTypes: checkTypes === undefined
      ? undefined
      : allowedTypes(checkTypes, options.knownTypes),
  });
}

/** Whether anything that may run needs another process: an action, or a check that lists processes. */
export function needsProcesses(
  { noActions = false, checkTypes }: PolicyFlags,
  knownTypes: readonly CheckTypeTraits[],
): boolean {
  if (!noActions) return true;
  return knownTypes.some((type) =>
    startsProcesses(type) && (checkTypes?.includes(type.name) ?? true)
  );
}

/** The flags that decide whom a node trusts. */
export interface NetworkFlags {
  /** The cluster's key, in base64. */
  readonly encryptionKey?: string;
  /** The file of the cluster's keys. */
  readonly keyringFile?: string;
  /** Whether a node with a key also accepts traffic that is not encrypted. Default `refuse`. */
  readonly plaintext?: "refuse" | "accept" | "send";
  /** Whether the operator accepts commands from anybody. */
  readonly insecure?: boolean;
}

/**
 * Why a node refuses the batches, replicated entries and fetches of other hosts and accounts; undefined if it
 * trusts all members. The remedy comes first, because a refusal is cut to the size of its batch.
 */
export function strangerRefusal(flags: NetworkFlags): string | undefined {
  const hasKey = (flags.encryptionKey ?? flags.keyringFile) !== undefined;
  if (flags.insecure || (hasKey && (flags.plaintext ?? "refuse") === "refuse")) return undefined;
  const remedy = hasKey ? "-plaintext refuse" : "-keyring-file";
  return `this node needs ${remedy} or -insecure to trust other hosts and accounts`;
}

/**
 * Why a node that listens at `bound` runs no actions of other nodes; undefined if it does. Anybody who could
 * reach its port may have written a schedule that it has stored.
 */
export function networkActionsRefusal(flags: NetworkFlags, bound: Address): string | undefined {
  if (strangerRefusal(flags) === undefined || isLoopback(bound.host)) return undefined;
  const where = formatAddress(bound);
  return `this node listens at ${where} without requiring a cluster key, so it runs no actions that ` +
    `come from the network: give every node -keyring-file, or -insecure`;
}

function allowedTypes(
  types: readonly string[],
  knownTypes: readonly CheckTypeTraits[],
): ReadonlySet<string> {
  const known = knownTypes.map(({ name }) => name);
  for (const type of types) {
    if (known.includes(type)) continue;
    const nearest = nearWord(type, known);
    const hint = nearest === undefined
      ? `expected ${known.join(", ")}`
      : `the nearest known one is ${nearest}`;
    throw new FlagError("-checks", `unknown check type ${JSON.stringify(type)}: ${hint}`);
  }
  return new Set(types);
}
