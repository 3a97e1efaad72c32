/**
 * The settings of a daemon and the runtime interfaces that it needs.
 * @module
 */
import { isUnspecified } from "../base/address.ts";
import type { DaemonSettings } from "./config/daemon_settings.ts";
import type { StateRuntime } from "./journal/node_state.ts";
import type { NodeRuntime } from "./network/settings.ts";
import { CHECK_TYPES } from "../checks/registry.ts";
import type { GroupFiles } from "../base/platform/group_files.ts";
import type { TlsServers } from "../base/platform/tls.ts";
import type { DetachedActions, Host, ReadSecrets } from "../base/platform/host.ts";
import type { HttpEngine, HttpEngineOptions } from "../base/platform/http_engine.ts";
import type { PageFiles } from "../base/platform/page.ts";
import { needsProcesses as needsProcessesFor } from "../operations/security/node_policy.ts";
import type { TrustRuntime } from "../operations/security/trust.ts";
import type { ChunkFiles, FolderThread, ReadSmallFiles } from "../base/platform/folders.ts";
import type { ClusterFile, OpenGraphStore } from "../base/platform/runtime.ts";
import type { SecretStore } from "../base/platform/secret_store.ts";

/** The settings of one daemon, without those that `lib/daemon/startup` turns into its runtime. */
export type DaemonOptions = Omit<
  DaemonSettings,
  | "stateDirectory"
  | "actionVariables"
  | "checkVariables"
  | "secretsDirectory"
  | "logLevel"
  | "logFormat"
>;

/** The runtime interfaces that a daemon needs. */
export interface DaemonRuntime extends NodeRuntime, TrustRuntime, StateRuntime {
  /** Files, processes and the shell. */
  readonly host: Host;
  /** The detached actions of the node `name`; undefined without a state directory. */
  readonly detachedActions: (options: { name: string }) => DetachedActions | undefined;
  /** The chunk cache of the node `name`; undefined without a state directory. */
  readonly chunkFiles?: (options: { name: string }) => ChunkFiles | undefined;
  /** The cluster file of the node `name`. Absent without a state directory. */
  readonly clusterFile?: (name: string) => ClusterFile;
  readonly folderThread?: FolderThread;
  readonly readSmallFiles?: ReadSmallFiles;
  /** The command that starts the writer. */
  readonly writerCommand?: readonly string[];
  /** The variables of the daemon's environment that check files may use. */
  readonly checkVariables?: ReadonlyMap<string, string>;
  /** The absolute paths of `-secrets-dir` and of systemd's credentials, in the order of the search. */
  readonly secretDirectories?: readonly string[];
  /** Reads the secrets in those directories. Never rejects. */
  readonly readSecrets?: ReadSecrets;
  /** The values of `gcheck secret set` on the node `name`; undefined without a state directory. */
  readonly secretStore?: (options: { name: string; folder?: string }) => SecretStore | undefined;
  /** For the measured values of the node `name`; undefined without a state directory. */
  readonly graphStore?: (options: { name: string }) => OpenGraphStore | undefined;
  /** The absolute paths of the daemon's keys, tokens, configuration, secrets and state. */
  readonly ownPaths?: () => readonly string[];
  /** For `-token-group`. */
  readonly groupFiles?: GroupFiles;
  /** For `-cli-tls-cert`. */
  readonly tls?: TlsServers;
  /** For `-http`. Raises `HostError`. */
  readonly startHttpEngine?: (options: HttpEngineOptions) => HttpEngine;
  /** For `-http`. Rejects with `Error`. */
  readonly readPage?: () => Promise<PageFiles>;
  readonly hostname: string;
  /** Number of CPU cores. */
  readonly cores: number;
}

/** Whether a node advertises the address of an interface, and notices if that changes. */
export function needsInterfaces({ advertise, bind: { hostname } }: DaemonOptions): boolean {
  return advertise === undefined && (hostname === "" || isUnspecified(hostname));
}

/** Whether a node may start processes: for actions, a check type or a receiver. */
export function needsProcesses(options: DaemonOptions): boolean {
  return needsProcessesFor(options, CHECK_TYPES) ||
    (options.receivers ?? []).some(({ kind }) => kind === "command");
}
