/**
 * The command `secret send FILE`: sends the secrets of a fleet file to the members that lack them.
 *
 * It sends no schedule, and changes no value or target, so an outdated checkout does no harm.
 * @module
 */
import { UsageError } from "../../../base/errors.ts";
import { shownPath } from "../../../base/paths.ts";
import { isUp } from "../../../model/views/read_model.ts";
import type { ApplyRecord } from "../../../model/views/records/schedule_records.ts";
import type { SecretInfo } from "../../../model/views/secret_model.ts";
import { parseFleetSecrets } from "../../fleet_file.ts";
import { printOutput } from "../../output.ts";
import { makeRefusal, warn } from "../../safety_checks.ts";
import { signerOf } from "../../signed_submission.ts";
import type { ContextOf } from "../context.ts";
import { apiOf } from "../daemon_replies.ts";
import { readSource } from "../schedules/fleet_reader.ts";
import { FleetSecrets, readFleetSecrets } from "./fleet_secrets.ts";
import { combineStatuses } from "./secret_output.ts";
import { hasTarget, planSecret, type SecretPlan, selectMembers } from "./secret_plan.ts";
import { askSecrets, readSecretEntry } from "./secret_requests.ts";

/** Sends the secrets. Returns the exit code. */
export async function sendSecrets(context: ContextOf<"secret">, path: string): Promise<number> {
  const source = await readSource(context, path);
  const listed = await parseFleetSecrets(shownPath(path), source, (it) => warn(context, it));
  if (listed === undefined) {
    throw new UsageError(`${shownPath(path)} has no key "secrets": expected a fleet file`);
  }
  const signer = await signerOf(context);
  const [all, members] = await Promise.all([askSecrets(context), apiOf(context).members()]);
  const missed = new Map(all.filter(isMissed).map((each) => [each.name, each]));
  const needed = listed.secrets.filter(({ name }) => missed.has(name));
  const plans: SecretPlan[] = [];
  for (const wanted of await readFleetSecrets(context, needed)) {
    const { name, target } = wanted;
    const present = missed.get(name)!;
    const refuse = (problem: string) => makeRefusal(`secret ${name} ${problem}`);
    const remedy = 'update the file, or change the secret with "gcheck deploy"';
    if (!hasTarget(present, target)) throw refuse(`has another target in the cluster: ${remedy}`);
    if (present.stagedVersion !== undefined) {
      throw refuse("has a new value from an unfinished deploy: repeat that deploy");
    }
    const facts = { members, present, current: await readSecretEntry(context, name) };
    const { fleetFile, lostOrigin } = present;
    const plan = await planSecret(context, { ...wanted, fleetFile }, facts, signer);
    // After a partition, the operator chooses between two values.
    if (plan.isSame === false && lostOrigin === undefined) {
      throw refuse(`has another value in the cluster: ${remedy}`);
    }
    const down = selectMembers(members, target).find((member) => !isUp(member));
    if (plan.change === "changed" && plan.isSame === undefined && down !== undefined) {
      throw refuse(`cannot be compared while ${down.name} is down: start it, or forget it`);
    }
    plans.push(plan);
  }
  const secrets = new FleetSecrets(context, plans, []);
  await secrets.set();
  const record: ApplyRecord = {
    schedules: [],
    skipped: [],
    unlisted: [],
    secrets: secrets.records,
  };
  const text = plans.length === 0 ? `no member lacks a secret of ${shownPath(path)}\n` : "";
  printOutput(context, { text: () => text, document: record });
  return combineStatuses(secrets.statuses);
}

function isMissed({ target, members, lostOrigin }: SecretInfo): boolean {
  const isLacked = members.some(({ state }) => state === "lacking" || state === "refused");
  return target !== undefined && (isLacked || lostOrigin !== undefined);
}
