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
  /** Whether those files must also name the environment, directory and user of a command. */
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
    exactCommands: flags.exactCommands ?? false,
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

/** The properties of a node that decide whether other nodes may run actions on it. */
export interface NetworkFlags {
  /** The address on which this node listens for other nodes. */
  readonly bound: Address;
  /** Whether traffic of other nodes is accepted only if it is encrypted with a cluster key. */
  readonly onlyEncrypted: boolean;
  /** Whether the operator allows it anyway. */
  readonly insecure: boolean;
}

/**
 * Returns why the actions of batches from other nodes do not run here; undefined if they do. Without this
 * rule, anybody who can reach a port without a cluster key could run any command on this machine.
 */
export function networkActionsRefusal(flags: NetworkFlags): string | undefined {
  const { bound, onlyEncrypted, insecure } = flags;
  if (onlyEncrypted || insecure || isLoopback(bound.host)) return undefined;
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
