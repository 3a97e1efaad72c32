/**
 * Says in a dry run what the subscribed services would do after a repair.
 * @module
 */
import { HostError } from "../../../base/errors.ts";
import { unitName } from "../../probes/service_managers.ts";
import { listDependents } from "../../probes/unit_relations.ts";
import { findServiceTraits } from "../../repairs/restarts.ts";
import { findChangeGroups } from "../../../model/change_groups.ts";
import type { Check } from "../../../model/check.ts";
import type { Units } from "./units.ts";

/** The forecast for the checks of one dry run. */
export class ServiceForecast {
  readonly #checks: readonly Check[];
  readonly #units: Units;
  readonly #dependents = new Map<string, Promise<string[]>>();

  constructor(checks: readonly Check[], units: Units) {
    this.#checks = checks;
    this.#units = units;
  }

  /** Such as `, then reload nginx`, or `, then restart db with shop.service`. */
  async describe({ name, isFollowed }: Check): Promise<string> {
    const groups = isFollowed ? findChangeGroups(this.#checks) : [];
    let text = "";
    for (const [service, verbs] of groups.flatMap((each) => [...each.services])) {
      const traits = findServiceTraits(this.#checks.find((each) => each.name === service)!);
      const verb = verbs.get(name);
      if (verb === undefined || traits === undefined) continue;
      const along = verb === "restart" ? await this.#listDependents(unitName(traits.name)) : [];
      text += `, then ${
        traits.validate === undefined ? "" : "validate and "
      }${verb} ${traits.name}`;
      if (along.length > 0) text += ` with ${along.join(" and ")}`;
    }
    return text;
  }

  #listDependents(unit: string): Promise<string[]> {
    const found = this.#dependents.get(unit) ??
      this.#units.ask((context) => listDependents(unit, context)).catch((error) => {
        // The check of the service reports a systemd that does not answer.
        if (error instanceof HostError) return [];
        throw error;
      });
    this.#dependents.set(unit, found);
    return found;
  }
}
