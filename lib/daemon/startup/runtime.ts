/**
 * Builds the runtime of a real daemon from its settings.
 * @module
 */
import type { DaemonSettings } from "../config/daemon_settings.ts";
import type { DaemonRuntime } from "../settings.ts";
import {
  readActionEnvironment,
  readVariables,
} from "../../base/deno/process/action_environment.ts";
import { RotatingFile } from "../../base/deno/storage/append_file.ts";
import { DenoDetachedActions } from "../../base/deno/process/detached.ts";
import { DenoHost } from "../../base/deno/host/host.ts";
import { readMachine } from "../../base/deno/host/machine.ts";
import { endActionsSync, isActionAlive } from "../../base/deno/process/marked_processes.ts";
import { StderrLog } from "../../base/deno/log.ts";
import type { SocketLookup } from "../../base/deno/net/socket_lookup.ts";
import type { SocketOptions } from "../../base/deno/net/socket_options.ts";
import { DenoNetwork } from "../../base/deno/net/network.ts";
import { DenoTlsListener } from "../../base/deno/net/tls_listener.ts";
import { readTlsIdentity } from "../../base/deno/net/tls_identity.ts";
import { groupFiles } from "../../base/deno/storage/group_file.ts";
import { startHttpEngine } from "../../base/deno/net/http_engine.ts";
import { listPeers } from "../../base/deno/net/peer_lists.ts";
import { replaceRulesFile, replaceSecretFile } from "../../base/deno/storage/replace_secret.ts";
import { readPage } from "../../base/deno/startup/page_files.ts";
import {
  createSecretFile,
  readRulesFile,
  readSecretFile,
  removeUnfinishedSecretFile,
} from "../../base/deno/storage/secret_file.ts";
import { DenoClock, DenoRandom, DenoTimers } from "../../base/deno/runtime.ts";
import {
  defaultStateDirectory,
  DenoNodeDirectories,
  nodeDirectory,
  openClusterFile,
  openGraphStore,
  openNodeStore,
} from "../../base/deno/storage/state_directory.ts";
import { AUDIT_FILES_KEPT } from "../../base/limits.ts";
import { secretDirectories, secretsReader } from "../../base/deno/storage/secret_directories.ts";
import { untilAnswered } from "../../base/deno/host/until_answered.ts";
import { join, resolve } from "@std/path";
import { DenoFolderThread } from "../../base/deno/host/folder_thread.ts";
import { readSmallFilesBy } from "../../base/deno/storage/small_files.ts";
import { openChunkFiles } from "../../base/deno/storage/chunk_files.ts";
import type { Log } from "../../base/platform/runtime.ts";
import { CHUNK_DIRECTORY } from "../../base/platform/folders.ts";
import { READ_FILES, SERVE_WRITES, WRITE_FILES } from "../../base/called_program.ts";
import { ownCommand } from "../../base/deno/startup/own_program.ts";
import { openSecretStore } from "../../base/deno/storage/secret_store.ts";
import { SECRET_STORE_DIRECTORY } from "../../base/platform/secret_store.ts";
import {
  canKeepState,
  COVERED_WARNINGS,
  STATE_NOT_KEPT,
} from "../../base/deno/startup/state_permission.ts";
import { readHostName, readUserId, readVariable } from "../../base/deno/startup/own_process.ts";

/** The directory of the state of all nodes; undefined if the state is kept in memory only. */
export function chooseStateRoot(settings: DaemonSettings, log: StderrLog): string | undefined {
  const { stateDirectory, bind, clientBind, keyringFile, encryptionKey } = settings;
  if (stateDirectory === "none") return undefined;
  const owner = { uid: readUserId(), variable: readVariable };
  const root = resolve(stateDirectory ?? defaultStateDirectory(owner));
  const needs = {
    hosts: [bind, clientBind ?? bind].map(({ hostname }) => hostname),
    hasKey: (keyringFile ?? encryptionKey) !== undefined,
    isChosen: stateDirectory !== undefined,
  };
  if (canKeepState(root, needs)) return root;
  log.write("warn", "state_not_kept", STATE_NOT_KEPT);
  return undefined;
}

/** `chooseStateRoot` has said it all in one warning. The others would cite a flag that nobody has given. */
function withoutCoveredWarnings(log: Log): Log {
  return {
    write(level, event, ...rest) {
      if (!COVERED_WARNINGS.includes(event)) log.write(level, event, ...rest);
    },
  };
}

/** What actions get of the daemon's environment; warns of what they do not get. */
function environmentOfActions(
  { actionVariables }: DaemonSettings,
  log: StderrLog,
): Readonly<Record<string, string>> {
  const { variables, ofLinker } = readActionEnvironment(actionVariables);
  if (ofLinker.length > 0) {
    const message = `actions run without ${ofLinker.join(", ")}, which this daemon has: set such ` +
      "variables in the commands that need them";
    log.write("warn", "environment_not_passed", message);
  }
  return variables;
}

/** The operating system interfaces of the daemon, on Deno. */
export function createRuntime(
  settings: DaemonSettings,
  { log, openFilesMax, socketOptions, socketLookup, root }: {
    readonly log: StderrLog;
    readonly openFilesMax: number;
    readonly socketOptions: SocketOptions | undefined;
    readonly socketLookup: SocketLookup | undefined;
    readonly root: string | undefined;
  },
): DaemonRuntime {
  const environment = environmentOfActions(settings, log);
  const timers = new DenoTimers();
  const credentials = readVariable("CREDENTIALS_DIRECTORY");
  const secrets = secretDirectories(settings.secretsDirectory, credentials);
  const isTrial = root === undefined && settings.stateDirectory !== "none";
  return {
    clock: new DenoClock(),
    log: isTrial ? withoutCoveredWarnings(log) : log,
    random: new DenoRandom(),
    timers,
    network: new DenoNetwork(socketOptions, socketLookup),
    host: new DenoHost({
      environment,
      spareTimers: timers,
      writerCommand: ownCommand(SERVE_WRITES),
    }),
    tls: {
      readIdentity: readTlsIdentity,
      listen: (local, identity) => new DenoTlsListener(local, identity),
    },
    groupFiles: groupFiles(),
    listPeers,
    startHttpEngine,
    readPage,
    readSecretFile,
    replaceSecretFile,
    createSecretFile,
    removeUnfinishedSecretFile,
    readRulesFile,
    replaceRulesFile,
    untilAnswered,
    stateFile: ({ name, file }) =>
      root === undefined ? undefined : join(nodeDirectory({ root, name }), file),
    detachedActions: ({ name }) => {
      if (root === undefined) return undefined;
      const directory = join(nodeDirectory({ root, name }), "detached");
      return new DenoDetachedActions({ directory, environment });
    },
    chunkFiles: ({ name }) =>
      root === undefined
        ? undefined
        : openChunkFiles(join(nodeDirectory({ root, name }), CHUNK_DIRECTORY)),
    folderThread: new DenoFolderThread(),
    writerCommand: ownCommand(WRITE_FILES),
    endActions: endActionsSync,
    isActionAlive,
    readSmallFiles: readSmallFilesBy(ownCommand(READ_FILES)),
    openAppendFile: (path, reservePath) =>
      new RotatingFile({ path, reservePath, keep: AUDIT_FILES_KEPT }),
    openStore: (options) => root === undefined ? undefined : openNodeStore({ root, ...options }),
    ...(root === undefined ? {} : {
      nodeDirectories: new DenoNodeDirectories({ root }),
      machine: readMachine(),
      clusterFile: (name: string) => openClusterFile({ root, name }),
    }),
    graphStore: ({ name }) =>
      root === undefined ? undefined : (options) => openGraphStore({ root, name }, options),
    checkVariables: readVariables(settings.checkVariables),
    secretDirectories: secrets,
    readSecrets: secretsReader(secrets),
    secretStore: ({ name, folder = "" }) =>
      root === undefined
        ? undefined
        : openSecretStore(join(nodeDirectory({ root, name }), SECRET_STORE_DIRECTORY, folder)),
    hostname: readHostName(),
    cores: navigator.hardwareConcurrency,
    openFilesMax,
  };
}
