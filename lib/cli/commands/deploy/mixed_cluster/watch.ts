/**
 * Watches members after their change, since a release may die some time after its start.
 * @module
 */
import { findWaiting } from "../../../../model/change_groups.ts";
import type { Check } from "../../../../model/check.ts";
import { pause } from "../../../../runtime/on_abort.ts";
import type { Repair } from "../../../../status/fleet_model.ts";
import type { StageFailureRecord } from "../../../../status/records/schedule_records.ts";
import type { Signer } from "../../../signed_submission.ts";
import type { CommandContext } from "../../context.ts";
import { dryRunOn } from "../ask_members.ts";
import { type AwaitedVersion, checkNow, readStatus } from "./member_results.ts";
import { wantsRunningService } from "../../../../checks/repairs/restarts.ts";
import { isSilenced } from "../steps.ts";
import { showProgress } from "../deploy_output.ts";

/** The pause between two runs of the checks. */
const INTERVAL_MS = 10_000;

export interface WatchOptions {
  readonly durationMs: number;
  /** The checks of the services that were started, restarted or reloaded. */
  readonly services: readonly Check[];
  readonly signer: Signer | undefined;
}

/**
 * Runs the checks of the members again and again, without repairs, and resolves with the first failures. A
 * service also fails if the schedule or systemd has started it again between two runs.
 */
export async function watchMembers(
  context: CommandContext,
  awaited: AwaitedVersion,
  { durationMs, services, signer }: WatchOptions,
): Promise<StageFailureRecord[]> {
  const { clock, timers, interrupted } = context;
  const { name: schedule, definition, nodes } = awaited;
  const names = services.map(({ name }) => name);
  const watched = new Set([...names, ...findWaiting(definition.checks, names).keys()]);
  const listRepairs = async (): Promise<(Repair & { readonly node: string })[]> => {
    const { members, silences = [] } = await readStatus(context, schedule, awaited.version);
    return members.filter(({ name }) => nodes.includes(name))
      .flatMap(({ name: node, repairs }) => repairs.map((repair) => ({ ...repair, node })))
      .filter(({ node, schedule: own, result: { check } }) =>
        own === schedule && watched.has(check) && !awaited.isKnownFailure?.(node, check) &&
        !isSilenced(silences, { node, schedule, check })
      );
  };
  const askUptime = (seconds: number) =>
    dryRunOn(context, { checks: services.flatMap((it) => withUptime(it, seconds)), nodes, signer });
  const [earlier, running] = await Promise.all([listRepairs(), askUptime(1)]);
  const startMs = clock.nowMs();
  const describeRest = () =>
    `watching for ${Math.max(0, Math.ceil((startMs + durationMs - clock.nowMs()) / 1_000))}s more`;
  for (let leftMs = durationMs; leftMs > 0; leftMs = startMs + durationMs - clock.nowMs()) {
    {
      using _line = showProgress(context, describeRest);
      await pause(Math.min(INTERVAL_MS, leftMs), timers, interrupted);
    }
    const failures = await checkNow(context, awaited, signer);
    if (failures.length > 0) return failures;
    const repaired = (await listRepairs()).filter(({ node, atMs }) =>
      earlier.every((other) => other.node !== node || other.atMs < atMs)
    );
    if (repaired.length === 0) continue;
    return repaired.map(({ node, result: { check, outcome } }) => (
      { node, check, reason: `it failed after the change, and needed a repair: ${outcome.reason}` }
    ));
  }
  const uptimes = await askUptime(Math.floor((clock.nowMs() - startMs) / 1_000));
  const { silences = [] } = await readStatus(context, schedule, awaited.version);
  return [...uptimes].flatMap(([node, results]) =>
    [...results.values()].filter(({ check, outcome }) =>
      outcome.status === "fail" && running.get(node)?.get(check)?.outcome.status === "pass" &&
      !isSilenced(silences, { node, schedule, check })
    ).map(({ check, outcome }) => (
      { node, check, reason: `it has restarted since the change: ${outcome.reason}` }
    ))
  );
}

/** A check that the service has been running for `seconds`; none if the service may stop or restart. */
function withUptime(service: Check, seconds: number): Check[] {
  const { name, type, fields, templates } = service;
  if (!wantsRunningService(service) || fields.allow_restarts) return [];
  return [{
    name,
    type,
    fields: { name: fields.name!, uptime: `>=${seconds}s` },
    actionTimeoutMs: 0,
    ...templates?.includes("name") && { templates: ["name"] },
  }];
}
