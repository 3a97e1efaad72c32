/**
 * Runs a configured daemon on this machine: starts it, gives up permissions, reloads it and stops it.
 * @module
 */
import {
  type Configuration,
  describeConfiguration,
  loadConfiguration,
} from "../config/configuration.ts";
import type { DaemonSettings } from "../config/daemon_settings.ts";
import { ownPathsOf } from "../config/own_paths.ts";
import { Reloader } from "../config/reloader.ts";
import { namingSources } from "../../base/flags/sources.ts";
import { Daemon } from "../daemon.ts";
import { needsInterfaces, needsProcesses } from "../settings.ts";
import { checkSettings } from "../settings_check.ts";
import { CONFIG_MACHINE } from "../../base/deno/startup/config_machine.ts";
import { raiseFileLimit } from "../../base/deno/startup/file_limit.ts";
import { keepReturningFreeMemory } from "../../base/deno/startup/free_memory.ts";
import { StderrLog } from "../../base/deno/log.ts";
import { LogOutput } from "../../base/deno/log_output.ts";
import { openServiceManager } from "../../base/deno/host/service_manager.ts";
import { openSocketLookup, type SocketLookup } from "../../base/deno/net/socket_lookup.ts";
import { openSocketOptions, type SocketOptions } from "../../base/deno/net/socket_options.ts";
import { openWaitCalls, type WaitCalls } from "../../base/deno/process/reaper.ts";
import { type RemainingNeeds, revokePermissions } from "../../base/deno/startup/permissions.ts";
import { DenoClock } from "../../base/deno/runtime.ts";
import { printOut } from "../../base/deno/write_all.ts";
import { LOG_GRACE_MS, STOP_GRACE_MS } from "../../base/limits.ts";
import { untilAnswered } from "../../base/deno/host/until_answered.ts";
import { runHelper } from "../../base/deno/host/helper.ts";
import { REMOVE_UNUSED_SCRIPTS } from "../../base/script_files.ts";
import { resolve } from "@std/path";
import { readEnvironment } from "../../base/deno/startup/own_process.ts";
import {
  fail,
  reapAsFirstProcess,
  stopSignal,
  watchUncaught,
} from "../../base/deno/process/daemon_process.ts";
import { chooseStateRoot, createRuntime } from "./runtime.ts";

/** What the daemon gets from the C library. */
export interface NativeCalls {
  readonly openFilesMax: number;
  readonly socketOptions: SocketOptions | undefined;
  readonly socketLookup: SocketLookup | undefined;
  readonly serviceManager: ReturnType<typeof openServiceManager>;
  readonly waitCalls: WaitCalls | undefined;
}

/** Makes every use of the permission `ffi`. Call it before any input is read. */
export function openNativeCalls(): NativeCalls {
  const openFilesMax = raiseFileLimit();
  keepReturningFreeMemory();
  return {
    openFilesMax,
    socketOptions: openSocketOptions(),
    socketLookup: openSocketLookup(),
    serviceManager: openServiceManager(),
    waitCalls: openWaitCalls(),
  };
}

/** The permissions that are needed after the start. The database, already open, needs none. */
function remainingNeeds(settings: DaemonSettings, daemon: Daemon): RemainingNeeds {
  const keepsState = settings.stateDirectory !== "none";
  return {
    processes: needsProcesses(settings) || daemon.awaitsDetached || daemon.looksUpAccounts,
    // Connecting to the Unix socket of the HTTP engine counts as writing.
    files: keepsState || (settings.keyringFile ?? settings.http) !== undefined,
    interfaces: needsInterfaces(settings),
  };
}

/** Removes the scripts that a crash has left. If that fails, they stay private, and the next start tries again. */
function removeUnusedScripts({ TMPDIR = "" }: Readonly<Record<string, string>>): void {
  const options = { variables: { TMPDIR }, outputLimitBytes: 1024 };
  runHelper(REMOVE_UNUSED_SCRIPTS, options).catch(() => {});
}

/** The log of the daemon, in the lines of `output`. */
function logTo(output: LogOutput, { logLevel, logFormat }: DaemonSettings): StderrLog {
  const log = new StderrLog({
    level: logLevel,
    format: logFormat,
    write: (line) => output.write(line),
    clock: new DenoClock(),
  });
  output.describeLoss((lines) => log.lossLine(lines));
  return log;
}

/** Resolves when the daemon has stopped. With `-check-config`, it only checks and prints the settings. */
export async function serve(
  configuration: Configuration,
  { args, output, native, onReload, onUserSignal }: {
    /** The command line, which a reload parses again. */
    readonly args: readonly string[];
    readonly output: LogOutput;
    readonly native: NativeCalls;
    /** Registers the handler of SIGHUP, once the daemon has started. */
    readonly onReload: (reload: () => unknown) => void;
    /** Registers the handler of SIGUSR1 and SIGUSR2, once there is a log. */
    readonly onUserSignal: (handle: (signal: string) => void) => void;
  },
): Promise<void> {
  const { openFilesMax, socketOptions, socketLookup, serviceManager, waitCalls } = native;
  // A reload needs the variables after the permission to read them is revoked.
  const variables = readEnvironment();
  const machine = { ...CONFIG_MACHINE, variable: (name: string) => variables[name] };
  const { settings, given } = configuration;
  const log = logTo(output, settings);
  const failing = { output, log, showStack: settings.logLevel === "debug" };
  // The caller reports a failed start, and does not have the log.
  using _flushing = { [Symbol.dispose]: () => log.flush() };
  const closeLog = () => {
    log.flush();
    return output.close(LOG_GRACE_MS);
  };
  watchUncaught(log, failing);
  onUserSignal((signal) => {
    const message = `ignored ${signal}; SIGHUP reloads the configuration and reopens the audit log`;
    log.write("info", "signal_ignored", message);
  });
  for (const message of configuration.warnings) log.write("warn", "doubtful_setting", message);
  reapAsFirstProcess(log, waitCalls);
  if (variables.NOTIFY_SOCKET && serviceManager === undefined) {
    const message =
      "systemd is not told that the daemon is ready, because the C library cannot be opened: grant --allow-ffi";
    log.write("warn", "doubtful_setting", message);
  }
  const root = chooseStateRoot(settings, log);
  // Never shrinks: a file that a reload no longer names may still hold a key.
  const ownPaths = new Set<string>();
  const protect = (read: Configuration) => {
    const units = [
      variables.CREDENTIALS_DIRECTORY,
      ...variables.RUNTIME_DIRECTORY?.split(":") ?? [],
    ];
    for (const path of [...ownPathsOf(read), ...units, root]) if (path) ownPaths.add(resolve(path));
    return read;
  };
  protect(configuration);
  const runtime = {
    ...createRuntime(settings, { log, openFilesMax, socketOptions, socketLookup, root }),
    ownPaths: () => [...ownPaths],
  };
  if (settings.checkConfig) {
    await namingSources(given, () => checkSettings(settings, runtime));
    await closeLog();
    return printOut(describeConfiguration(configuration));
  }
  const stopping = stopSignal();
  // Absolute, because clients have another working directory.
  const { tokenFile } = settings;
  const resolved = tokenFile === undefined ? {} : { tokenFile: resolve(tokenFile) };
  const daemon = await namingSources(
    given,
    () => Daemon.start({ settings: { ...settings, ...resolved }, runtime }),
  );
  socketOptions?.enlargeReceiveBuffers();
  const needs = remainingNeeds(settings, daemon);
  const reloader = new Reloader({
    configuration,
    // These arguments have not asked for help.
    load: async () => protect(await loadConfiguration(args, machine) as Configuration),
    untilAnswered,
    isPermitted: (wanted) => needs.processes || !needsProcesses(wanted),
    apply: async (wanted) => {
      await daemon.reconfigure(wanted);
      log.level = wanted.logLevel;
    },
    onPending: (names) => daemon.notePending(names),
    log,
  });
  let isStopping = false;
  onReload(() => isStopping || Promise.all([daemon.reload(), reloader.reload()]));
  if (needs.processes) removeUnusedScripts(variables);
  revokePermissions(needs);
  serviceManager?.ready();
  try {
    await Promise.race([stopping, daemon.finished]);
    isStopping = true;
    serviceManager?.stopping();
    await daemon.stop({ graceMs: STOP_GRACE_MS });
  } catch (error) {
    await fail(error, failing);
  }
  await closeLog();
}
