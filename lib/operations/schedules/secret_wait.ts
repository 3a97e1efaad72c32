/**
 * Makes a schedule wait for the versions of the secrets that were sent with it.
 *
 * While a member lacks such a version, it blocks the repairs that could mix old and new values. Their checks
 * fail, but do not count against the member's health. They also raise no alert for `SECRET_GRACE_MS`. A run
 * starts when the wait ends, and also when that grace period is over.
 * @module
 */
import { mayUseSecret } from "../../checks/secrets/named.ts";
import { findChangeGroups, findWaiting } from "../../model/change_groups.ts";
import { type CheckResult, isSuccess } from "../../model/check.ts";
import type {
  AwaitedSecret,
  NamedVersion,
  ScheduleSecretNeeds,
} from "../../model/secret_versions.ts";
import type { Clock, Timers } from "../../base/platform/runtime.ts";
import type { Schedule } from "./catalog.ts";
import type { RepairBlock } from "./repair_log.ts";

/** After this time the checks that wait for a secret count as failed. */
export const SECRET_GRACE_MS: number = 5 * 60_000;
/** How often a waiting member compares the versions. This reads only memory. */
const POLL_MS = 500;

/** What the wait needs of its node. */
export interface SecretWaitHost {
  /** By name: the versions of the cluster's secrets that this node uses for a schedule. */
  readonly secretVersions: (named?: readonly NamedVersion[]) => ReadonlyMap<string, number>;
  readonly findAwaitedSecrets: (schedule: ScheduleSecretNeeds) => readonly AwaitedSecret[];
  readonly active: (name: string) => Schedule | undefined;
  readonly clock: Clock;
  readonly timers: Timers;
}

/** The secrets of one run. */
export class RunSecrets {
  readonly probesOnly: boolean;
  readonly #host: SecretWaitHost;
  readonly #schedule: Schedule;
  readonly #secretNeeds: ScheduleSecretNeeds;
  readonly #atStart: ReadonlyMap<string, number>;
  /** The checks whose repairs were blocked for a secret in this run. */
  readonly #held = new Set<string>();

  /** To be created before the run reads its secrets. */
  constructor(host: SecretWaitHost, schedule: Schedule, probesOnly: boolean) {
    this.probesOnly = probesOnly;
    const { name, entry, definition } = schedule;
    this.#host = host;
    this.#schedule = schedule;
    this.#secretNeeds = {
      name,
      version: entry.counter,
      secrets: definition.secrets,
      uses: (secret) => mayUseSecret(definition, secret),
    };
    this.#atStart = this.#listVersions();
  }

  /** A string that is equal for two runs with the same versions. */
  get key(): string {
    return [...this.#atStart].join();
  }

  /** Whether a run that started now would wait too, for the same versions. */
  get isWaiting(): boolean {
    return this.#host.active(this.#schedule.name)?.entry === this.#schedule.entry &&
      this.#listChanged().length === 0 &&
      this.#host.findAwaitedSecrets(this.#secretNeeds).length > 0;
  }

  /**
   * Returns the block if a repair must wait for a secret. A check that `isNew` also waits for a rotated
   * secret that it does not name, because it may have been sent together with that secret.
   */
  findBlock(check: string, isNew: () => boolean): RepairBlock | undefined {
    const found = this.#listAwaited().find(({ secret, hasValue }) =>
      this.#needs(check, secret) || (hasValue && isNew())
    );
    if (found === undefined) return undefined;
    this.#held.add(check);
    return { why: "not_synced", reason: `it waits for ${found.what}; see "gcheck secret list"` };
  }

  /** Lists the checks that do not pass now, but may pass when the wait is over. */
  listWaiting(results: readonly CheckResult[]): Set<string> {
    const held = this.#held;
    const awaited = this.#listAwaited();
    if (awaited.length + held.size === 0) return new Set();
    const open = results.filter(({ outcome, action }) =>
      !isSuccess(outcome) && (action === undefined || action.end.type === "refused")
    );
    const waiting = open.map(({ check }) => check).filter((check) =>
      held.has(check) || awaited.some(({ secret }) => this.#needs(check, secret, false))
    );
    const behind = findWaiting(this.#schedule.definition.checks, waiting);
    const skipped = open.filter(({ check, outcome, action }) =>
      behind.has(check) && (outcome.status === "skipped" || action !== undefined)
    );
    return new Set([...waiting, ...skipped.map(({ check }) => check)]);
  }

  /** Whether a check uses a secret. With `inGroup`, any check of the same service's change counts. */
  #needs(check: string, secret: string, inGroup = true): boolean {
    const { definition } = this.#schedule;
    const group = inGroup
      ? findChangeGroups(definition.checks).find(({ members }) => members.has(check))
      : undefined;
    const checks = definition.checks.filter(({ name }) =>
      name === check || group?.members.has(name)
    );
    return mayUseSecret({ ...definition, checks }, secret);
  }

  /**
   * Lists the secrets to wait for. That includes a secret that has changed during the run, because the run's
   * checks still have the old value.
   */
  #listAwaited(): AwaitedSecret[] {
    const changed = this.#listChanged().map((secret) => (
      { secret, what: `a run with the new version of secret ${secret}`, hasValue: true }
    ));
    return [...this.#host.findAwaitedSecrets(this.#secretNeeds), ...changed];
  }

  #listChanged(): string[] {
    const now = this.#listVersions();
    return [...new Set([...now.keys(), ...this.#atStart.keys()])]
      .filter((name) => now.get(name) !== this.#atStart.get(name));
  }

  #listVersions(): Map<string, number> {
    const all = this.#host.secretVersions(this.#secretNeeds.secrets);
    return new Map([...all].filter(([name]) => this.#secretNeeds.uses(name)));
  }
}

/** The wait of one schedule, through all its runs. */
export class SecretWait {
  readonly #host: SecretWaitHost;
  readonly #onDue: (probesOnly: boolean) => void;
  #wait: { readonly sinceMs: number; probesOnly: boolean } | undefined;
  #cancel = () => {};

  /** `onDue` asks for a run. */
  constructor(host: SecretWaitHost, onDue: (probesOnly: boolean) => void) {
    this.#host = host;
    this.#onDue = onDue;
  }

  /** Whether the wait has lasted longer than `SECRET_GRACE_MS`. */
  get isOverdue(): boolean {
    return this.#wait !== undefined &&
      this.#host.clock.nowMs() - this.#wait.sinceMs >= SECRET_GRACE_MS;
  }

  /** Call this for each published run, with its checks that wait for a secret. */
  update(secrets: RunSecrets, waiting: ReadonlySet<string>): void {
    const { probesOnly } = secrets;
    this.#cancel();
    if (waiting.size === 0) {
      this.#wait = undefined;
      return this.#wait;
    }
    this.#wait ??= { sinceMs: this.#host.clock.nowMs(), probesOnly };
    const wait = this.#wait;
    wait.probesOnly &&= probesOnly;
    const wasOverdue = this.isOverdue;
    const poll = () => {
      this.#cancel = this.#host.timers.after(POLL_MS, () => {
        if (secrets.isWaiting && this.isOverdue === wasOverdue) poll();
        else this.#onDue(wait.probesOnly);
      });
    };
    poll();
  }
}
