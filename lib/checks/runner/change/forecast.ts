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
import { findUserProgram } from "../../probe_runs.ts";
import { findType } from "../../registry.ts";
import { type RepairPlan, RepairRefusal } from "../../repairs/repair.ts";
import { findManagedPath, hasOwnAction } from "../../repairs/traits.ts";
import { checkProblem } from "../authorize.ts";
import { forecastProject, type ProjectCause } from "./project_forecast.ts";
import type { Units } from "./units.ts";
import type { RunChecks } from "./verification.ts";

/** The forecast for the checks of one dry run. */
export class ServiceForecast {
  readonly #checks: readonly Check[];
  readonly #taskOf: RunChecks["taskOf"];
  readonly #units: Units;
  readonly #dependents = new Map<string, Promise<string[]>>();

  constructor({ checks, taskOf }: RunChecks, units: Units) {
    this.#taskOf = taskOf;
    this.#checks = checks;
    this.#units = units;
  }

  /** Such as `, then reload nginx`, or `, then restart db with shop.service`. Rejects with `RepairRefusal`. */
  async describe(check: Check, plan: RepairPlan | undefined): Promise<string> {
    const { name, isFollowed } = check;
    const groups = isFollowed ? findChangeGroups(this.#checks) : [];
    let text = "";
    for (const [service, verbs] of groups.flatMap((each) => [...each.services])) {
      const traits = findServiceTraits(this.#checks.find((each) => each.name === service)!);
      const verb = verbs.get(name);
      if (verb === undefined || traits === undefined) continue;
      if (traits.project) {
        const { path, extent } = findManagedPath(check) ?? {};
        const isReloaded = hasOwnAction(check) && (extent === "file" || extent === "lines");
        const cause = { check: name, verb, path, plan, isReloaded };
        const steps = traits.mayRun ? await this.#describeProject(service, cause) : "";
        text += `, then ${traits.mayRun ? "update" : "validate"} ${traits.name}${steps}`;
        continue;
      }
      const along = verb === "restart" ? await this.#listDependents(unitName(traits.name)) : [];
      text += `, then ${
        traits.validate === undefined ? "" : "validate and "
      }${verb} ${traits.name}`;
      if (along.length > 0) text += ` with ${along.join(" and ")}`;
    }
    return text;
  }

  /** Compose reads the user's file, so this needs the same permission as the project's own check. */
  async #describeProject(service: string, cause: ProjectCause): Promise<string> {
    const { pipeline: { policy }, run, check, revealed } = await this.#taskOf(service);
    if (check.skip || check.confinedTo || run.refusal || checkProblem(revealed, policy)) return "";
    const command = findUserProgram(findType(check))!.formatCommand(check.fields);
    run.audit?.before({ event: "command_started", check: check.name, command });
    const project = findServiceTraits(revealed.real)!.project!;
    const isRollback = run.isRollback?.(cause.check) ?? false;
    return await this.#units.askDocker((context) =>
      forecastProject(project, { ...cause, isRollback }, context)
    ).catch((error) => {
      // The check of the project reports a Docker that does not answer.
      if (error instanceof HostError && !(error instanceof RepairRefusal)) return "";
      throw error;
    });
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
