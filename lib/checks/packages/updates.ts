/**
 * Runs the queries for one run of the check `updates`, and collects their results.
 * @module
 */
import { HostError } from "../../base/errors.ts";
import type { ProbeContext } from "../check_type.ts";
import type { PackageManager, UpdateScope } from "./manager.ts";
import { isExcluded } from "./exclusion.ts";
import { listKeptPackages } from "./required.ts";
import { PACKAGES_VARIABLE } from "./script.ts";

/** The packages whose update commonly requires a reboot, by their names in the distributions. */
const REBOOTING =
  /^(?:linux-(?:image-.+|firmware)|kernel(?:-core|-default(?:-base)?|-uek|-rt)?|libc6|glibc|systemd|dbus(?:-1|-broker|-daemon)?|microcode_ctl|\w+-microcode)(?::\w+)?$/;

/** The updates of a host within a scope. All methods reject with `HostError`. */
export class Updates {
  readonly #manager: PackageManager;
  readonly #scope: UpdateScope;
  readonly #context: ProbeContext;
  readonly #due = new Set<string>();
  readonly #leftOut = new Set<string>();
  #insecure: readonly string[] = [];

  constructor(manager: PackageManager, scope: UpdateScope, context: ProbeContext) {
    this.#manager = manager;
    this.#scope = scope;
    this.#context = context;
  }

  /** The packages that a repair would change, according to the queries so far. */
  get due(): string[] {
    return [...this.#due].sort();
  }

  /** `due` with the versions that the manager knows, and a line if some of them may require a reboot. */
  async preview(): Promise<{ readonly due: string[]; readonly notes: string[] }> {
    const versions = await this.#manager.versions?.(this.#scope, this.#context);
    const causes = this.due.filter((name) => REBOOTING.test(name));
    return {
      due: this.due.map((name) => versions?.has(name) ? `${name} ${versions.get(name)}` : name),
      notes: causes.length > 0 ? [`may require a reboot: ${causes.join(", ")}`] : [],
    };
  }

  /** By package of `due`, the version that a repair would install, if the manager names it. */
  async nextVersions(): Promise<Map<string, string>> {
    const versions = await this.#manager.versions?.(this.#scope, this.#context) ?? [];
    const due = [...versions].filter(([name]) => this.#due.has(name));
    return new Map(due.map(([name, change]) => [name, change.replace(/.*-> /, "")]));
  }

  /** The updates that the queries so far have left out because of `exclude`. */
  get leftOut(): string[] {
    return [...this.#leftOut].sort();
  }

  /** The packages that an upgrade would replace. */
  async pending(): Promise<readonly string[]> {
    const { wanted, leftOut } = await this.#split();
    for (const name of leftOut) this.#leftOut.add(name);
    for (const name of wanted) this.#due.add(name);
    return wanted;
  }

  /** The packages that lack a security fix. The action gets their names. */
  async security(): Promise<readonly string[]> {
    const manager = this.#manager;
    const scope = this.#scope;
    const context = this.#context;
    if (!manager.security || !scope.repositories.some(({ hasSecurity }) => hasSecurity)) {
      throw this.unmarked();
    }
    const all = await manager.security({ ...scope, exclude: [] }, context);
    let wanted = all;
    if (scope.exclude.length > 0) {
      const { leftOut } = await this.#split();
      wanted = (await manager.security(scope, context))
        .filter((name) => !leftOut.includes(name) && !isExcluded(name, scope.exclude));
    }
    for (const name of all) (wanted.includes(name) ? this.#due : this.#leftOut).add(name);
    this.#insecure = wanted;
    context.passToAction?.({ [PACKAGES_VARIABLE]: wanted.join(" ") });
    return wanted;
  }

  /** Names the pins that keep back the fixes that `security` has found. */
  async describePins(): Promise<readonly string[]> {
    if (this.#insecure.length === 0) return [];
    return await this.#manager.describePins?.(this.#insecure, this.#context) ?? [];
  }

  /** The packages that `autoremove` would remove. */
  async unneeded(): Promise<readonly string[]> {
    const { name, unneeded } = this.#manager;
    if (unneeded === undefined) throw new HostError(`autoremove does not work with ${name}`);
    const kept = await listKeptPackages({ autoremoves: true }, this.#context);
    const exclude = [...this.#scope.exclude, ...kept];
    const names = await unneeded({ ...this.#scope, exclude }, this.#context);
    for (const each of names) {
      // It is removed before the upgrade.
      this.#due.delete(each);
      this.#due.add(`${each} (unneeded)`);
    }
    return names;
  }

  /** The error for a host without advisories. */
  unmarked(): HostError {
    const { unavailable } = this.#scope;
    return new HostError(
      `the repositories of ${this.#manager.name} do not say which updates are for security` +
        (unavailable.length === 0 ? "" : `; these did not answer: ${unavailable.join(", ")}`),
    );
  }

  /** Rejects if updates may be pending that the queries cannot detect. */
  async refuseUnseen({ onlySecurity }: { readonly onlySecurity: boolean }): Promise<void> {
    const manager = this.#manager;
    const scope = this.#scope;
    const context = this.#context;
    const hidden = await manager.hiddenUpdates?.(context);
    if (hidden !== undefined) throw new HostError(hidden);
    const marked = scope.repositories.filter(({ hasSecurity }) => hasSecurity);
    const unmarked = scope.repositories.filter(({ hasSecurity }) => !hasSecurity);
    if (!onlySecurity || unmarked.length === 0 || manager.offersSystem === undefined) return;
    if (await manager.offersSystem(marked, context)) return;
    const unseen = (await manager.pending({ ...scope, repositories: unmarked }, context))
      .filter((name) => !isExcluded(name, scope.exclude));
    if (unseen.length === 0) return;
    throw new HostError(
      `no repository of the distribution says which updates are for security, and ${
        unmarked.map(({ name }) => name).join(", ")
      } may have some; install all updates`,
    );
  }

  /**
   * Splits the pending updates by `exclude`. An update that needs an excluded package is left out too, if the
   * manager can detect that.
   */
  async #split(): Promise<Record<"wanted" | "leftOut", readonly string[]>> {
    const manager = this.#manager;
    const scope = this.#scope;
    const context = this.#context;
    const all = await manager.pending({ ...scope, exclude: [] }, context);
    if (scope.exclude.length === 0) return { wanted: all, leftOut: [] };
    const wanted = (await manager.pending(scope, context))
      .filter((name) => !isExcluded(name, scope.exclude));
    return { wanted, leftOut: all.filter((name) => !wanted.includes(name)) };
  }
}
