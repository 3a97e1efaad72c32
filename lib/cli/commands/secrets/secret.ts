/**
 * The command `secret`: sets, lists, rolls back and removes the secrets of the cluster.
 * @module
 */
import { EXIT_CODE, UsageError } from "../../../base/errors.ts";
import { SECRET_MAX_BYTES } from "../../../base/secret_text.ts";
import { hasDefaultFor, namesSecret } from "../../../checks/secrets/named.ts";
import { isSecretName, SECRET_NAME_RULE, SECRETS } from "../../../operations/secrets/entry.ts";
import { printOutput } from "../../output.ts";
import { signerOf } from "../../signed_submission.ts";
import type { Target } from "../../../model/target.ts";
import { isTargeted } from "../../../model/views/member_selection.ts";
import { describeNames } from "../../../model/views/name_list.ts";
import type { MemberInfo } from "../../../model/views/read_model.ts";
import { reviewTarget } from "../../../model/views/target_review.ts";
import { makeRefusal, warn } from "../../safety_checks.ts";
import type { CommandContext, ContextOf } from "../context.ts";
import { apiOf } from "../daemon_replies.ts";
import { requireKnownNames } from "../members/list_members.ts";
import { listDefinitions } from "../../../operations/schedules/versions.ts";
import { readIfPossible, readSchedules, type Stored } from "../schedules/schedule_plan.ts";
import { sendAhead } from "../send_ahead.ts";
import {
  describeUsers,
  secretChangeRecord,
  secretChangeStatus,
  secretChangeText,
  secretsOutput,
} from "./secret_output.ts";
import {
  planSecret,
  planSecretRemoval,
  planSecretRollback,
  readValue,
  type SecretPlan,
  selectMembers,
} from "./secret_plan.ts";
import { askSecrets, readSecretEntry } from "./secret_requests.ts";
import { withUnaccepted } from "../notices.ts";

/** Runs the subcommand. Returns the exit code. */
export async function secret(context: ContextOf<"secret">): Promise<number> {
  const { argument: step, secondArgument: name = "", dryRun } = context.settings;
  if (step === "list") {
    await withUnaccepted(context, "secret", async () => {
      printOutput(context, secretsOutput(await askSecrets(context)));
    });
    return EXIT_CODE.ok;
  }
  if (step === "send" && context.settings.secondArgument === undefined) {
    return await (await import("./secret_grant.ts")).grantSecrets(context);
  }
  if (step === "send") return await (await import("./secret_send.ts")).sendSecrets(context, name);
  // The argument may be a value that was typed in the wrong place.
  if (!isSecretName(name)) {
    throw new UsageError(`bad name of a secret: expected ${SECRET_NAME_RULE}`);
  }
  const plan = await (step === "set" ? planSet : step === "rollback" ? planRollback : planRemove)(
    context,
    name,
  );
  const shown = dryRun ? { ...plan, dryRun } : await plan.send();
  printOutput(context, {
    text: (options) => secretChangeText(shown, options),
    document: secretChangeRecord(shown),
  });
  return secretChangeStatus(shown);
}

async function planSet(given: ContextOf<"secret">, name: string): Promise<SecretPlan> {
  const { target, files: [path = "-"] = [], isExact } = given.settings;
  if (path === "-" && given.interactive) {
    throw new UsageError(
      "secret set reads the value from stdin, and a terminal would show it: pipe it in, or give " +
        "-file FILE",
    );
  }
  const { bytes } = await given.readInput(path, SECRET_MAX_BYTES);
  given.onSourcesRead?.();
  const value = readValue(bytes, path === "-" ? "stdin" : path, { isExact });
  const signer = await signerOf(given);
  const context = sendAhead(given, (api) => [api.members(), api.entry(SECRETS, name)]);
  const api = apiOf(context);
  const [known] = await askSecrets(context, name);
  const members = await api.members();
  const current = await readSecretEntry(context, name);
  requireMembers(context, target, members);
  const facts = { members, current, present: known?.target && known };
  return await planSecret(context, { name, target, value }, facts, signer);
}

/** Raises `UsageError` if the target of a new value is mistaken, or has no member that could store it. */
export function requireMembers(
  context: CommandContext,
  target: Target,
  members: readonly MemberInfo[],
): void {
  requireKnownNames(target, members);
  const { mistake, typo, warnings } = reviewTarget(target, members);
  if (mistake || selectMembers(members, target).length === 0) {
    const why = mistake ?? describeStopped(members, target) ?? typo ??
      'the target selects no member: "gcheck list-members" shows all';
    throw new UsageError(`${why}; nothing was sent`);
  }
  for (const warning of warnings) warn(context, warning);
}

/** Explains a target whose members were all shut down; undefined if it has no such member. */
function describeStopped(members: readonly MemberInfo[], target: Target): string | undefined {
  const stopped = members.filter((it) => it.state === "left" && isTargeted(it, target));
  if (stopped.length === 0) return undefined;
  const names = describeNames(stopped.map(({ name }) => name), { maxColumns: 60 });
  return `all members of the target have stopped or left (${names}), and no other member may ` +
    "store the value: start one of them, and repeat the command";
}

async function planRollback(given: CommandContext, name: string): Promise<SecretPlan> {
  const signer = await signerOf(given);
  const [[present], members, current] = await Promise.all([
    askSecrets(given, name),
    apiOf(given).members(),
    readSecretEntry(given, name),
  ]);
  if (present?.target === undefined) throw noSecret(name);
  return planSecretRollback(given, { members, current, present }, signer);
}

function noSecret(name: string): UsageError {
  return new UsageError(`there is no secret "${name}": "gcheck secret list" shows all`);
}

async function planRemove(given: ContextOf<"secret">, name: string): Promise<SecretPlan> {
  const signer = await signerOf(given);
  const context = sendAhead(given, (api) => api.entry(SECRETS, name));
  const [[known], stored] = await Promise.all([
    askSecrets(context, name),
    readSchedules(context, { all: true }),
  ]);
  if (known === undefined) throw noSecret(name);
  const users: Stored[] = [];
  const defaulting: string[] = [];
  for (const schedule of stored.schedules) {
    const each = await readIfPossible(context, schedule.name, stored);
    const checks = listDefinitions(each.versions).flatMap((it) => it.checks);
    if (namesSecret(checks, name)) users.push(each);
    for (const check of checks) {
      if (hasDefaultFor([check], name)) defaulting.push(`${each.name}/${check.name}`);
    }
  }
  if (users.length > 0) {
    const effect = defaulting.length === 0
      ? "without it, those checks report an error"
      : `without it, members use the default in ${[...new Set(defaulting)].join(", ")}, and ` +
        "repairs write that default";
    const problem = `secret ${name}: ${describeUsers(users)}; ${effect}`;
    if (!given.settings.forces) {
      throw makeRefusal(`${problem}: change the schedule first, or give -force`);
    }
    warn(context, problem);
  }
  return planSecretRemoval(context, known, signer);
}
