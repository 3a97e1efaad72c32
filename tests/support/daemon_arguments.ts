/**
 * The settings of a daemon that has only flags.
 * @module
 */
import {
  type DaemonSettings,
  readDaemonFlags,
  resolveDaemonSettings,
} from "../../lib/daemon/config/daemon_settings.ts";
import type { HelpRequest } from "../../lib/base/flags/help.ts";

/** Parses a command line of `gossipcheckd`. Raises `UsageError`. */
export function parseDaemonArguments(args: readonly string[]): DaemonSettings | HelpRequest {
  const flags = readDaemonFlags(args);
  return "help" in flags ? flags : resolveDaemonSettings(flags);
}
