/**
 * Applies a changed configuration to a running daemon, on SIGHUP.
 * @module
 */
import { errorText, UsageError } from "../../base/errors.ts";
import type { Log } from "../../base/platform/runtime.ts";
import type { Configuration } from "./configuration.ts";
import { type DaemonSettings, resolveDaemonSettings } from "./daemon_settings.ts";
import { type Given, namingSources } from "../../base/flags/sources.ts";

/** The settings that can change while the daemon runs. */
const RELOADABLE: readonly string[] = [
  "tags",
  "peers",
  "trusted-keys",
  "allow-member-lists",
  "no-actions",
  "checks",
  "allow-actions",
  "allow-commands",
  "exact-commands",
  "log-level",
  "cluster-name",
  "notify",
  "notify-wait",
  "alert-left-after",
  "heartbeat",
  "heartbeat-proxy",
  "heartbeat-ca-file",
];
/** The settings that decide whether the daemon keeps the permission to start processes. */
const OF_PROCESSES: readonly string[] = ["no-actions", "checks", "notify"];

export interface ReloaderOptions {
  /** The configuration that the daemon started with. */
  readonly configuration: Configuration;
  /** Reads the configuration again. */
  readonly load: () => Promise<Configuration>;
  /**
   * Resolves when the file system has responded for this path. Reading from a hung one would block the
   * daemon.
   */
  readonly untilAnswered: (path: string) => Promise<void>;
  /** Whether the daemon still has the permissions that these settings need. */
  readonly isPermitted: (settings: DaemonSettings) => boolean;
  /** Applies all of the settings, or rejects and applies none. */
  readonly apply: (settings: DaemonSettings) => Promise<void>;
  /** Called after each reload with the names of the settings that wait for a restart. */
  readonly onPending?: (names: readonly string[]) => void;
  readonly log: Log;
}

/** Reloads the configuration, one reload at a time. */
export class Reloader {
  readonly #options: ReloaderOptions;
  #applied: readonly Given[];
  #files: readonly string[];
  #last: Promise<void> = Promise.resolve();
  #isQueued = false;

  constructor(options: ReloaderOptions) {
    this.#options = options;
    this.#applied = options.configuration.given;
    this.#files = options.configuration.files;
  }

  /** Reloads after the reload that is under way, and logs the result. Never rejects. */
  reload(): Promise<void> {
    if (this.#isQueued) return this.#last;
    this.#isQueued = true;
    this.#last = this.#last.then(async () => {
      this.#isQueued = false;
      try {
        await this.#reload();
      } catch (error) {
        const message = `${errorText(error)}; the previous settings stay in effect`;
        this.#options.log.write("error", "reload_failed", message);
      }
    });
    return this.#last;
  }

  async #reload(): Promise<void> {
    const { load, untilAnswered, isPermitted, apply, log } = this.#options;
    for (const path of this.#files) await untilAnswered(path);
    const wanted = await load();
    this.#files = wanted.files;
    for (const message of wanted.warnings) log.write("warn", "doubtful_setting", message);
    // Without a restart, the daemon would use the keys and peers of another cluster with the state of this
    // one.
    if (differences(this.#applied, wanted.given).includes("cluster-id")) {
      this.#options.onPending?.(differences(this.#applied, wanted.given));
      throw new UsageError("cluster-id has changed, which needs a restart");
    }
    const isReloadable = (name: string) =>
      RELOADABLE.includes(name) && (isPermitted(wanted.settings) || !OF_PROCESSES.includes(name));
    const given = [
      ...wanted.given.filter(({ name }) => isReloadable(name)),
      ...this.#applied.filter(({ name }) => !isReloadable(name)),
    ];
    const settings = resolveDaemonSettings(given);
    const { keyringFile, allowActionsFile, allowCommandsFile } = settings;
    // The same file of trusted keys is read apart from the configuration, and must not hold it up.
    const hasNewKeys = differences(this.#applied, given).includes("trusted-keys");
    const trustedKeysFile = hasNewKeys ? settings.trustedKeysFile : undefined;
    for (const path of [keyringFile, allowActionsFile, allowCommandsFile, trustedKeysFile]) {
      if (path !== undefined) await untilAnswered(path);
    }
    await namingSources(given, () => apply(settings));
    const changed = differences(this.#applied, given).join(",") || "none";
    this.#applied = given;
    const pending = differences(given, wanted.given);
    this.#options.onPending?.(pending);
    if (pending.length > 0) {
      const message = `these settings change only at a restart: ${pending.join(", ")}`;
      log.write("warn", "restart_needed", message);
    }
    log.write("info", "reloaded", "reloaded the configuration", { changed });
  }
}

/** The names of the settings whose values differ. */
function differences(before: readonly Given[], after: readonly Given[]): string[] {
  const valueIn = (all: readonly Given[], name: string) =>
    all.find((given) => given.name === name)?.texts.join(",");
  const names = new Set([...before, ...after].map(({ name }) => name));
  return [...names].filter((name) => valueIn(before, name) !== valueIn(after, name)).sort();
}
