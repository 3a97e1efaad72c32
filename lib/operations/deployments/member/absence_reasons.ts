/**
 * Finds out why a member is out of service, from replicated state, so that the answer is known while it is down.
 * Only an operator, a batch or a job is a reason for an absence. The drain or reboot of any other schedule may be an
 * effect of the deployment.
 * @module
 */
import type { AbsenceReason } from "../report.ts";
import type { DeploymentHost } from "./host.ts";
import { isTooOld } from "../../../base/features.ts";

/** After a patch or a boot, the services get this long to start. */
const SETTLE_MS = 15_000;

/** Why a member, which may be this one, is out of service; undefined if no reason is known. */
export function findAbsenceReason(host: DeploymentHost, node: string): AbsenceReason | undefined {
  const member = host.members.member(node);
  if (member === undefined || (member.ephemeral && member.state === "left")) return "gone";
  if (isTooOld(member)) return "unsupported";
  const drain = host.drains.status(node);
  const isDrained = drain?.isChanging && (drain.schedule === undefined || drain.isJob);
  if (isDrained || host.store.isInUpkeep(node)) return "upkeep";
  return host.isInMaintenance(node) ? "maintenance" : undefined;
}

/** Announces the patches and reboots of this member. They need not have a drain. */
export class UpkeepAnnouncer {
  readonly #host: DeploymentHost;
  readonly #isDeploying: () => boolean;
  /** Present while the end is about to be announced. */
  #cancelEnd: (() => void) | undefined;

  constructor(host: DeploymentHost, isDeploying: () => boolean) {
    this.#host = host;
    this.#isDeploying = isDeploying;
    host.runner.upkeep.onUpkeep(() => this.#update());
    host.store.onChange(() => this.#update());
    this.#update();
  }

  /** Whether a batch or a job is patching or rebooting this member. */
  get #isRunning(): boolean {
    const { runner, catalog } = this.#host;
    return runner.upkeep.listUpkeep().some(({ schedule }) =>
      schedule === undefined || catalog.get(schedule)?.definition.job
    );
  }

  #update(): void {
    const { store, members: { self }, timers } = this.#host;
    if (this.#isRunning) {
      this.#cancelEnd?.();
      this.#cancelEnd = undefined;
      const isDue = !store.isInUpkeep(self) && this.#isDeploying();
      if (isDue) void store.noteUpkeep(self, { isOver: false });
    } else if (store.isInUpkeep(self)) {
      this.#cancelEnd ??= timers.after(SETTLE_MS, () => this.#end());
    }
  }

  async #end(): Promise<void> {
    const { store, members, boot } = this.#host;
    const isOver = !await boot.isBooting() && !this.#isRunning;
    if (isOver) await store.noteUpkeep(members.self, { isOver });
    this.#cancelEnd = undefined;
    this.#update();
  }
}
