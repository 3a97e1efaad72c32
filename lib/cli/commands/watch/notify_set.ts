/**
 * The commands `notify set`, `notify list` and `notify remove`. They treat each receiver as a secret.
 * @module
 */
import { EXIT_CODE, UsageError } from "../../../base/errors.ts";
import { shownPath } from "../../../base/paths.ts";
import { encodeUtf8 } from "../../../base/utf8.ts";
import { parseReceiverFile } from "../../../daemon/config/receiver_file.ts";
import type { Target } from "../../../model/target.ts";
import {
  isSecretName,
  readSecretDefinition,
  RECEIVERS,
  SECRET_NAME_RULE,
} from "../../../operations/secrets/entry.ts";
import { printOutput } from "../../output.ts";
import { warn } from "../../safety_checks.ts";
import { signerOf } from "../../signed_submission.ts";
import type { ContextOf } from "../context.ts";
import { apiOf } from "../daemon_replies.ts";
import { withUnaccepted } from "../notices.ts";
import { readSource } from "../schedules/fleet_reader.ts";
import { requireMembers } from "../secrets/secret.ts";
import {
  combineStatuses,
  secretChangeRecord,
  secretChangeStatus,
  secretChangeText,
  secretsOutput,
  type ShownChange,
} from "../secrets/secret_output.ts";
import {
  planSecret,
  planSecretRemoval,
  readValue,
  type SecretPlan,
} from "../secrets/secret_plan.ts";
import { askSecrets, readSecretEntry } from "../secrets/secret_requests.ts";
import { sendAhead } from "../send_ahead.ts";
import { askForTests, describeTest } from "./receiver_tests.ts";

type Context = ContextOf<"notify">;

const RECEIVER = { isReceiver: true } as const;
const ALL_MEMBERS: Target = { nodes: ["*"] };

/** Gives the receivers of a file to the members, and tests them. Returns the exit code. */
export async function setReceivers(context: Context, path: string): Promise<number> {
  const { dryRun, output } = context.settings;
  const { text } = await readSource(context, path);
  const values = await parseReceiverFile(shownPath(path), text, (it) => warn(context, it));
  const shown: ShownChange[] = [];
  const { plans, others } = await planReceivers(context, values);
  for (const plan of plans) {
    shown.push(dryRun ? { ...plan, dryRun } : await plan.send());
    if (output === "text") context.print(secretChangeText(shown.at(-1)!, context));
  }
  const used = shown.filter(({ secret }) => secret.members.some(({ state }) => state === "held"));
  const replies = dryRun ? [] : await Promise.all(
    used.map(({ secret: { name } }) => askForTests(context, { name, isShared: true })),
  );
  const tests = replies.flatMap((reply) => reply.tests);
  const kept = others.length === 0
    ? ""
    : `not in the file, and still set: ${others.join(", ")}; see "gcheck notify remove NAME"\n`;
  // The heartbeat gets no alerts, and Alertmanager gets the open ones every minute.
  const hasChanged = shown.some(({ isSame, secret: { name } }) =>
    isSame === false &&
    !["heartbeat", "alertmanager"].some((key) => key in JSON.parse(values.get(name)!))
  );
  const hint = hasChanged
    ? "a changed receiver does not get the open alerts again; for that, give it a new name\n"
    : "";
  printOutput(context, {
    text: () => tests.map((test) => `test of ${describeTest(test)}`).join("") + hint + kept,
    document: { changes: shown.map(secretChangeRecord), receivers: tests, unlisted: others },
  });
  for (const warning of replies[0]?.warnings ?? []) warn(context, warning);
  const hasFailed = tests.some(({ error }) => error !== undefined);
  return hasFailed ? EXIT_CODE.failed : combineStatuses(shown.map(secretChangeStatus));
}

/** Shows which members have which receivers. Returns the exit code. */
export async function listReceivers(context: Context): Promise<number> {
  await withUnaccepted(context, "receiver", async () => {
    printOutput(context, secretsOutput(await askSecrets(context, undefined, RECEIVER), RECEIVER));
  });
  return EXIT_CODE.ok;
}

/** Removes a receiver from all members. Returns the exit code. */
export async function removeReceiver(given: Context, name: string): Promise<number> {
  const { dryRun } = given.settings;
  if (!isSecretName(name)) {
    throw new UsageError(`bad name of a receiver: expected ${SECRET_NAME_RULE}`);
  }
  const signer = await signerOf(given);
  const context = sendAhead(given, (api) => api.entry(RECEIVERS, name));
  const [known] = await askSecrets(context, name, RECEIVER);
  if (known === undefined) {
    throw new UsageError(
      `no receiver ${
        JSON.stringify(name)
      } was set with "notify set": "gcheck notify list" shows all`,
    );
  }
  const plan = planSecretRemoval(context, known, signer);
  const shown = dryRun ? { ...plan, dryRun } : await plan.send();
  printOutput(context, {
    text: (options) => secretChangeText(shown, options),
    document: secretChangeRecord(shown),
  });
  return secretChangeStatus(shown);
}

/** Plans all changes before any is sent. `others` are the names of the receivers that the file lacks. */
async function planReceivers(
  context: Context,
  values: ReadonlyMap<string, string>,
): Promise<{ readonly plans: SecretPlan[]; readonly others: string[] }> {
  const given = context.settings.target;
  const hasTarget = given.where !== undefined || given.nodes !== undefined;
  const signer = await signerOf(context);
  const [all, members, entries] = await Promise.all([
    askSecrets(context, undefined, RECEIVER),
    apiOf(context).members(),
    Promise.all(values.keys().map((name) => readSecretEntry(context, name, RECEIVER))),
  ]);
  if (hasTarget) requireMembers(context, given, members);
  const existing = all.filter(({ target }) => target !== undefined);
  const plans = await Promise.all([...values].map(async ([name, json], index) => {
    const value = readValue(encodeUtf8(json), `the receiver ${name}`);
    const current = entries[index]!;
    // A forgotten flag must not give a receiver's credentials to all members.
    const target = hasTarget ? given : readSecretDefinition(current.entry)?.target ?? ALL_MEMBERS;
    const facts = { members, current, present: existing.find((it) => it.name === name) };
    return await planSecret(context, { name, target, value, ...RECEIVER }, facts, signer);
  }));
  return { plans, others: existing.map(({ name }) => name).filter((name) => !values.has(name)) };
}
