/**
 * Keeps a daemon running. If the daemon finds that it was moved to another cluster, it is replaced within the
 * same process. Every part then starts without the state of the former cluster, so no part needs code to
 * discard it.
 * @module
 */
import { STOP_GRACE_MS } from "../base/limits.ts";
import type { Resources } from "./core.ts";
import { Daemon } from "./daemon.ts";
import type { DaemonOptions } from "./settings.ts";

export interface DaemonServiceOptions extends Pick<Resources, "settings" | "runtime"> {
  /** Called when another daemon has started, with sockets of its own. */
  readonly onRestart?: () => void;
}

/** The daemons of one process, one after the other. Its methods are those of `Daemon`. */
export class Service {
  #options: DaemonServiceOptions;
  #daemon: Daemon;
  /** Resolves when no daemon is being replaced. */
  #replaced: Promise<void> = Promise.resolve();
  #stopping = false;
  #pendingSettings: readonly string[] = [];

  /** Resolves when the last daemon has stopped; rejects if one fails, or cannot start. */
  readonly finished: Promise<void>;

  /** Starts the first daemon. Rejects as `Daemon.start`. */
  static async start(options: DaemonServiceOptions): Promise<Service> {
    const { settings, runtime } = options;
    return new Service(await Daemon.start({ settings, runtime }), options);
  }

  /** Takes over a daemon that was started with these options. */
  constructor(daemon: Daemon, options: DaemonServiceOptions) {
    this.#daemon = daemon;
    this.#options = options;
    this.finished = this.#run();
  }

  /** The daemon that runs now. */
  get daemon(): Daemon {
    return this.#daemon;
  }

  async stop(options: { graceMs: number }): Promise<void> {
    this.#stopping = true;
    await this.#replaced;
    await this.#daemon.stop(options);
  }

  async reload(): Promise<void> {
    await this.#replaced;
    await this.#daemon.reload();
  }

  async reconfigure(settings: DaemonOptions): Promise<void> {
    await this.#replaced;
    await this.#daemon.reconfigure(settings);
    // The entry point has made this path absolute.
    const { tokenFile } = this.#options.settings;
    this.#options = {
      ...this.#options,
      settings: { ...settings, ...(tokenFile && { tokenFile }) },
    };
  }

  notePending(settings: readonly string[]): void {
    this.#pendingSettings = settings;
    this.#daemon.notePending(settings);
  }

  async #run(): Promise<void> {
    for (;;) {
      const move = await Promise.race([this.#daemon.finished, this.#daemon.cluster.moved]);
      if (move === undefined || this.#stopping) return await this.#daemon.finished;
      this.#replaced = this.#daemon.stop({ graceMs: STOP_GRACE_MS }).then(async () => {
        const { runtime, onRestart } = this.#options;
        const settings = atPorts(this.#options.settings, this.#daemon.ports);
        this.#daemon = await Daemon.start({ settings, runtime, move });
        this.#daemon.notePending(this.#pendingSettings);
        onRestart?.();
      });
      await this.#replaced;
    }
  }
}

/**
 * Pins the settings to the bound ports. With port 0, the next daemon would get other ports, and another
 * default name.
 */
function atPorts(settings: DaemonOptions, { nodes, clients = 0 }: Daemon["ports"]): DaemonOptions {
  const { bind, clientBind } = settings;
  return {
    ...settings,
    bind: { ...bind, port: nodes },
    clientBind: clientBind && { ...clientBind, port: clients },
  };
}
