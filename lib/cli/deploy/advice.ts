/**
 * What the operator should do after a deploy.
 * @module
 */
import { listSome } from "../../base/lists.ts";
import { isWithin } from "../../base/paths.ts";
import { quoteWord } from "../../base/quote.ts";
import { checkType } from "../../checks/registry.ts";
import { findManagedPath } from "../../checks/repairs/traits.ts";
import { DEFAULT_CONFIG_FOLDER } from "../../daemon/config/settings_table.ts";
import type { Check } from "../../model/check.ts";
import type { DeployRecord } from "../../model/views/records/plan_records.ts";
import { hasFileContent, readFileText } from "../../operations/schedules/file_difference.ts";
import type { FleetFile } from "../commands/schedules/fleet_reader.ts";

/** A line names at most this many checks. */
const CHECKS_MAX = 10;
/** The setting `notify` as a key of YAML or JSON, or as a key or table of TOML. */
const NOTIFY_KEY = /(?:^|[{,])\s*["'[]*notify\b/m;

/** The next command after a rollback from which some members have not recovered. */
export const ADVICE_IF_UNRECOVERED =
  'next: see what still fails with "gcheck status", and deploy a fix';

/** The lines of advice at the end of a deploy. */
export function listAdvice(record: DeployRecord, file: FleetFile): string[] {
  const afterFailure = record.result === "deployed"
    ? []
    : [...adviseRepair(record, file), ...adviseIgnore(record), adviseNext(record, file)];
  return [...adviseNotifyTest(record, file), ...afterFailure];
}

/** No check notices a wrong URL or password of a receiver, so a deploy cannot verify them. */
function adviseNotifyTest({ plan, schedules }: DeployRecord, file: FleetFile): string[] {
  const names = schedules.flatMap(({ schedule, result }, index) => {
    if (result !== "deployed") return [];
    const changes = plan.schedules[index]!.steps.filter(({ kind }) => kind === "change");
    const changed = new Set(changes.map(({ check }) => check));
    return listChecks(file, schedule)
      .filter((check) => changed.has(check.name) && mayDefineReceivers(check))
      .map(({ name }) => `${schedule}/${name}`);
  });
  if (names.length === 0) return [];
  const checks = listSome(names, CHECKS_MAX);
  return [`no check tests the receivers of alerts in ${checks}: run "gcheck notify test"`];
}

function mayDefineReceivers(check: Check): boolean {
  const managed = findManagedPath(check);
  if (managed === undefined || !isWithin(managed.path, DEFAULT_CONFIG_FOLDER)) return false;
  if (hasFileContent(check)) return NOTIFY_KEY.test(readFileText(check) ?? "");
  // The files of a folder are in an artifact, and cannot be searched here.
  return managed.extent === "folder" && isWithin(`${DEFAULT_CONFIG_FOLDER}/config.d`, managed.path);
}

function listChecks({ wanted }: FleetFile, schedule: string | undefined): readonly Check[] {
  return wanted.find(({ draft }) => draft.name === schedule)?.draft.checks ?? [];
}

/** Names the new checks that have failed before and after the change, and could have had a repair. */
function adviseRepair({ plan, schedules }: DeployRecord, file: FleetFile): string[] {
  if (file.rollback !== undefined) return [];
  const names = schedules.flatMap(({ schedule, failures }, index) => {
    const checks = listChecks(file, schedule);
    const failed = new Set(failures.map(({ check }) => check));
    const steps = plan.schedules[index]!.steps.filter((it) =>
      it.kind === "failing" && it.introduced
    );
    const failedBefore = new Set(steps.map(({ check }) => check));
    return checks
      .filter(({ name }) => failed.has(name) && failedBefore.has(name))
      .filter(({ type, action }) => action === undefined && checkType(type)?.repair !== undefined)
      .map(({ name }) => name);
  });
  if (names.length === 0) return [];
  const [subject, them] = names.length === 1 ? ["check", "it"] : ["checks", "them"];
  return [
    `nothing repairs the ${subject} ${listSome(names, CHECKS_MAX)}: ` +
    `if deploy should make ${them} pass, add "repair: true"`,
  ];
}

/** Names the flags that exempt the failure of another schedule. */
function adviseIgnore({ schedules }: DeployRecord): string[] {
  return schedules.flatMap(({ failures }) => failures)
    .filter((it) =>
      it.check && it.schedule && !schedules.some((own) => own.schedule === it.schedule)
    )
    .slice(0, 1).map(({ schedule, check }) => quoteWord(`${schedule}/${check}`))
    .map((name) => `if the change is not the cause, give -ignore ${name}, or -judge-all=false`);
}

/** The next command after a deployment that has failed, or is incomplete. */
function adviseNext({ result, ending, plan, schedules }: DeployRecord, file: FleetFile): string {
  if (file.rollback !== undefined) {
    return 'next: remove the cause and repeat the command; to go further back, give -to ID from "gcheck deployments"';
  }
  if (ending === "not_recovered") return ADVICE_IF_UNRECOVERED;
  if (result === "incomplete") {
    return 'next: see what is missing with "gcheck status", and then repeat the command';
  }
  const index = schedules.findIndex(({ failures }) => failures.length > 0);
  const { schedule, change } = plan.schedules[index] ?? {};
  const checks = listChecks(file, schedule);
  if (change === "added" && checks.every(({ action }) => action === undefined)) {
    return "deploy keeps only checks that pass: to monitor ones that fail, use " +
      `"gcheck schedule add ${schedule} -file FILE -every 5m"`;
  }
  return "next: correct the cause, and repeat the command";
}
