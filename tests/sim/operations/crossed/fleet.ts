/**
 * The members and schedules of the crossed simulation, and what their machines do by themselves.
 * @module
 */
import { parseReceivers } from "../../../../lib/monitoring/alerts/receiver_settings.ts";
import { ALERTMANAGER } from "../../simulator/alertmanager.ts";
import { check, repaired, type WorldDaemon } from "../../simulator/daemons.ts";
import { SeededRandom } from "../../simulator/time.ts";
import { WEBHOOK } from "../../simulator/web_server.ts";
import { Trial } from "../../trial.ts";

/** Three can have a fault. Of seven, some are neither sender nor collector nor voter. */
const MEMBERS = 7;
const BOOT_MS = 5_000;

/** Each seed that is a multiple of this has a cluster key, and so secrets. */
const KEYED_SEED = 3;

/** Checks with long names: together their failures do not fit into a small packet. */
export const WORDY = ["a", "b", "c"].map((letter) => "mount_".padEnd(60, letter));

/** The schedule that nobody changes. */
export const BASE = {
  flags: { "every": "10s", "max-repairing": 1, "max-repairs": 1000 },
  checks: {
    ...check("disk"),
    ...check("cert"),
    ...check("space"),
    ...Object.assign({}, ...WORDY.map((name) => check(name))),
    ...repaired("motd"),
  },
};

/** The checks that the trial breaks and fixes. Only some versions of `web` have `extra`. */
export const CHECKS = ["base/disk", "base/cert", "web/app", "web/db", "web/extra"];

/** A trial whose machines reboot and install updates when asked, and end all commands with success. */
export class Fleet extends Trial {
  /** The members with the tag `role=web` are the target of the schedule `web`. */
  constructor(seed: number) {
    const random = new SeededRandom(`settings ${seed}`);
    const notifyWaitMs = random.pick([1_000, 1_000, 10_000]);
    // A reminder would make up for a lost alert, so one receiver gets none.
    const receivers = [
      { name: "pager", repeat: "never", ...(random.chance(0.3) && { per_member: MEMBERS }) },
      { name: "chat", repeat: "1m" },
    ].map((each) => ({ ...each, webhook: WEBHOOK }));
    const alertmanager = { name: "alertmanager", alertmanager: ALERTMANAGER };
    super(seed, {
      receivers: parseReceivers(JSON.stringify([...receivers, alertmanager])),
      notifyWaitMs,
      alertLeftAfterMs: 20_000,
      tags: new Map([["role", "web"]]),
      ...(seed % KEYED_SEED === 0 && { encryptionKey: new Uint8Array(32).fill(1).toBase64() }),
    });
  }

  /** Whether the members have a cluster key. */
  get isKeyed(): boolean {
    return this.world.settings.encryptionKey !== undefined;
  }

  /** Starts the members. */
  async form(): Promise<void> {
    for (let count = 0; count < MEMBERS; count++) {
      const daemon = await this.join();
      daemon.disk.commitMs = 5;
      daemon.machine.repairMs = () => 3_000 * this.world.random.next();
      imitateApk(daemon);
      this.#serve(daemon, new Set());
    }
    await this.world.pass(3_000);
    this.joinsWithinMs.set("web", 10_000);
    this.evidence.bounds.push({ schedule: "base", maxRepairing: 1, maxRepairs: 1000, windowMs: 1 });
  }

  /** Runs a step after a time, also amid a command of the operator. Returns how to cancel it. */
  later(ms: number, step: () => unknown): () => void {
    const { world } = this;
    const run = async () => void await step();
    return world.network.schedule.after(ms, () => run().catch((error) => world.fail(error)));
  }

  /** Kills a daemon, and starts it again after a time, unless a fault keeps it down. */
  restart(daemon: WorldDaemon, afterMs: number): void {
    this.note(`kill ${daemon.name} for a restart`);
    this.stopped(daemon, "restart");
    daemon.kill();
    this.#startLater(daemon, afterMs);
  }

  /** Breaks a check that passes, or fixes one that fails. */
  flip(daemon: WorldDaemon, check: string): void {
    this[daemon.machine.broken.has(check.split("/")[1]!) ? "fix" : "break"](daemon, check);
  }

  #startLater(daemon: WorldDaemon, afterMs: number): void {
    this.later(
      afterMs,
      () => this.members.has(daemon) && !this.isDown(daemon) && this.start(daemon),
    );
  }

  /** The detached actions are those of `gcheck patch` and `gcheck reboot`. */
  #serve(daemon: WorldDaemon, served: Set<string>): void {
    this.later(1_000, async () => {
      this.#serve(daemon, served);
      for (const { options, end } of daemon.machine.shells.splice(0)) {
        // The shell of `gcheck run` prints its id to show that it has started.
        end({ errors: { output: `${options.id}\n`, droppedBytes: 0 } });
      }
      const id = daemon.detached.started.keys().find((id) => !served.has(id));
      if (id === undefined || !daemon.host.running) return;
      served.add(id);
      daemon.detached.end(id);
      if (id.endsWith("/updates")) return daemon.fix("updates");
      this.note(`${daemon.name} reboots`);
      this.stopped(daemon, "restart");
      const { process } = daemon.host;
      this.later(BOOT_MS, () => {
        if (daemon.host.running && daemon.host.process !== process) return;
        daemon.cutPower();
        this.#startLater(daemon, BOOT_MS);
      });
      await daemon.stop({ graceMs: 0 });
    });
  }
}

/** Gives a machine a package manager, which has an update while `updates` is broken. */
function imitateApk({ machine }: WorldDaemon): void {
  const inspect = machine.inspect.bind(machine);
  machine.inspect = (script, call) => {
    const [, output] = Object.entries({
      "apk --no-network version": machine.broken.has("updates") ? "musl-1 < 2" : "",
      "update_manager": "apk",
      "date +%s": "1\n1 /var/cache/apk/APKINDEX.0",
    }).find(([words]) => script.includes(words)) ?? [];
    return output === undefined ? inspect(script, call) : Promise.resolve({ code: 0, output });
  };
}
