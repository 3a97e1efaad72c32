/**
 * The package manager of a simulated machine: it answers as apt does, and its upgrades take virtual
 * time and outlive the daemon.
 * @module
 */
import type { WorldDaemon } from "./daemons.ts";
import type { Schedule } from "./time.ts";

/** The packages of one machine. An upgrade of `kernel` asks for a reboot, and one of `libssl` for a restart. */
export class WorldPackages {
  /** The updates that the repository has. */
  published: readonly string[] = [];
  /** A further repository, which does not answer: `URL SUITE`. */
  unavailable = "";
  /** How long an upgrade takes. */
  upgradeMs = 5_000;
  /** The ids of the detached actions that were upgrades. */
  readonly upgrades: string[] = [];
  /** Whether an upgrade is running. */
  isUpgrading = false;
  /** The updates in the lists of the machine. */
  #listed: readonly string[] = [];
  /** The boot in which a kernel was installed. */
  #kernelBoot = 0;
  /** How often nginx was restarted. */
  restarts = 0;
  /** The boot in which a library was replaced under nginx. */
  #libraryBoot = 0;
  readonly #machine: WorldDaemon["machine"];

  /** Takes over the scripts of the checks `updates`, `reboot_required` and `restart_required`. */
  constructor({ machine, detached }: WorldDaemon, time: Schedule) {
    this.#machine = machine;
    const [inspect, runShell] = [machine.inspect.bind(machine), machine.runShell.bind(machine)];
    const start = detached.start.bind(detached);
    const exited = { end: { type: "exited", code: 0 }, output: "", droppedBytes: 0 } as const;
    machine.inspect = (script, call) => {
      if (script.includes("/run/reboot-required")) {
        return Promise.resolve({ code: this.#kernelBoot === machine.boots ? 3 : 0, output: "" });
      }
      if (script.includes("/proc/1/maps")) {
        return Promise.resolve({ code: 0, output: this.#stale() });
      }
      const output = Object.entries(this.#answers()).find(([part]) => script.includes(part))?.[1];
      return output === undefined ? inspect(script, call) : Promise.resolve({ code: 0, output });
    };
    machine.runShell = (command, options) => {
      if (!command.startsWith("(set -- refresh")) return runShell(command, options);
      this.#listed = this.published;
      return Promise.resolve(exited);
    };
    detached.start = async (id, action) => {
      await start(id, action);
      if (action.command.startsWith("(set -- systemctl try-restart")) {
        this.restarts++;
        this.#libraryBoot = 0;
        time.after(1_000, () => detached.end(id, { output: "restarted nginx\n" }));
      }
      if (!action.command.startsWith("(set -- all")) return;
      const [{ boots }, names] = [machine, this.#listed];
      this.upgrades.push(id);
      this.isUpgrading = true;
      time.after(this.upgradeMs, () => {
        this.isUpgrading = false;
        if (machine.boots !== boots) return detached.end(id, { end: { type: "interrupted" } });
        if (names.includes("kernel")) this.#kernelBoot = boots;
        if (names.includes("libssl")) this.#libraryBoot = boots;
        this.published = [];
        this.#listed = this.published;
        detached.end(id, { output: names.map((name) => `${name} 1 -> 2\n`).join("") });
      });
    };
  }

  /** What the search for replaced code prints. */
  #stale(): string {
    if (this.#libraryBoot !== this.#machine.boots) return "";
    return "process nginx.service 1 libssl.so\n\nUnit=nginx.service\nStart=1\n";
  }

  /** What a script prints, by a part of its text. */
  #answers(): Record<string, string> {
    return {
      "update_manager": "apt\n",
      "dist-upgrade": this.#listed.map((name) => `Inst ${name} [1] (2)\n`).join(""),
      "indextargets": "/lists/main_Packages Packages http://x main\n" +
        (this.unavailable && `/lists/other_Packages Packages ${this.unavailable}\n`),
      "unavailable-repositories": this.unavailable,
      "repomd.xml": "100\n100 /lists/main_InRelease\n",
      "Status-Status": "",
    };
  }
}
