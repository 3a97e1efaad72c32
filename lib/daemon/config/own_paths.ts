/**
 * The files and directories that contain a daemon's keys, tokens and configuration.
 * @module
 */
import type { Configuration } from "./configuration.ts";
import { DEFAULT_CONFIG_FOLDER } from "./settings_table.ts";

/** The default locations of the service's files, and the directories of systemd's credentials. */
const USUAL = [
  DEFAULT_CONFIG_FOLDER,
  "/var/lib/gossipcheck",
  "/run/gossipcheck",
  "/etc/systemd/system/gossipcheck.service.d",
  "/run/credentials",
  "/etc/credstore",
];

/** The default locations, plus the paths in a configuration, exactly as they are written there. */
export function ownPathsOf({ settings, files }: Configuration): string[] {
  return [
    ...USUAL,
    ...files,
    settings.config,
    settings.keyringFile,
    settings.tokenFile,
    settings.trustedKeysFile,
    settings.allowActionsFile,
    settings.allowCommandsFile,
    settings.clientKeyFile,
    settings.httpKeyFile,
    settings.secretsDirectory,
  ].filter((path) => path !== undefined);
}
