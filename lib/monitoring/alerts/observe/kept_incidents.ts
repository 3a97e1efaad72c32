/**
 * Caches incidents between observations. During a failure of a large fleet, a change on one member must not
 * rebuild the incidents of all others.
 * @module
 */
import type { MemberFinding } from "../../../model/views/fleet/fleet_verdict.ts";
import { compareNames } from "../../../model/views/name_list.ts";
import type { Incident } from "../alert.ts";

/** The findings of one check, and the incident of each. */
interface Kept {
  readonly found: readonly MemberFinding[];
  readonly incidents: readonly Incident[];
}

/** The incidents of one observation, by a key for each check. */
export class KeptIncidents {
  #before = new Map<string, Kept>();
  #now = new Map<string, Kept>();

  /** Begins the next observation. The checks that the last one did not have are dropped. */
  advance(): void {
    [this.#before, this.#now] = [this.#now, new Map()];
  }

  /**
   * The incident of each finding. `make` is called for those that the last observation did not have
   * under the same key. The findings are in the order of their members' names.
   */
  map(
    key: string,
    found: readonly MemberFinding[],
    make: (finding: MemberFinding) => Incident,
  ): readonly Incident[] {
    const { found: before = [], incidents: known = [] } = this.#before.get(key) ?? {};
    let index = 0;
    const incidents = found.map((each) => {
      for (; index < before.length; index++) {
        if (before[index] === each) return known[index++]!;
        if (compareNames(before[index]!.member.name, each.member.name) > 0) break;
      }
      return make(each);
    });
    this.#now.set(key, { found, incidents });
    return incidents;
  }
}
