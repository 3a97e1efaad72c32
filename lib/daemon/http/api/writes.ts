/**
 * The changes that the API can make. None of them sends a command or a check to a member.
 * @module
 */
import type { MemberReceipt } from "../../api/message_parts.ts";
import { EntryWriter, STEP_DONE, type WrittenEntry } from "../../api/entry_changes.ts";
import { REQUESTS } from "../../api/requests.ts";
import { SilenceChanges } from "../../api/silence_changes.ts";
import {
  type NeededRole,
  PAUSING,
  roleRefusal,
} from "../../../operations/security/tokens/caller.ts";
import { quote } from "../../../base/quote.ts";
import { type ControlStep, DEFINITIONS } from "../../../operations/schedules/definition.ts";
import { cancelRecord } from "../../../model/views/records/json_records.ts";
import { compareNames } from "../../../model/views/name_list.ts";
import { type ScheduleChangeRecord } from "../../../model/views/records/schedule_records.ts";
import {
  type SilenceChangeRecord,
  silenceChangeRecord,
  type SilenceChangesRecord,
} from "../../../model/views/silence_model.ts";
import { HttpError } from "../errors.ts";
import type { CallerClient } from "./client.ts";
import { readSilence } from "./input.ts";
import { parseBatchId } from "./reads.ts";
import type { Ability } from "./types.ts";

/** The name that stands for the daemon's own token. */
export const OWNER_NAME = "owner";

/** The role of the requests that each ability needs, which the request handler enforces. */
export const ROLE_OF: Readonly<Record<Ability, NeededRole>> = {
  silence: REQUESTS.put_entry.role,
  schedules: REQUESTS.put_entry.role,
  pause: PAUSING,
  cancel: REQUESTS.cancel.role,
};

/** Why the caller lacks an ability; undefined if it has it. */
export function whyNot({ caller, context }: CallerClient, ability: Ability): string | undefined {
  const refusal = roleRefusal(caller, ROLE_OF[ability]);
  // The role `check` is enough only for the batches of that token.
  if (refusal !== undefined) return ability === "cancel" ? roleRefusal(caller, "admin") : refusal;
  if (ability === "pause" || ability === "cancel") return undefined;
  if (!context.metrics.requiresSignatures()) return undefined;
  const command = ability === "silence" ? "silence" : "schedule";
  return `this cluster accepts only signed changes: use "gcheck ${command}" with -sign`;
}

/** Adds the silence in the body of a request. */
export async function addSilence(
  client: CallerClient,
  body: Readonly<Record<string, unknown>>,
): Promise<SilenceChangeRecord> {
  const order = readSilence(body);
  const warnings: string[] = [];
  const added = await changesOf(client, order.comment, warnings).add(order);
  return { ...silenceChangeRecord(added), warnings: warnings.length > 0 ? warnings : undefined };
}

/** Removes the silence with an id. */
export async function removeSilence(
  client: CallerClient,
  id: string,
  comment: string | undefined,
): Promise<SilenceChangeRecord> {
  const found = (await client.silences()).find((silence) => silence.id === id);
  if (found === undefined) throw new HttpError("not_found", `there is no silence ${quote(id)}`);
  return silenceChangeRecord(await changesOf(client, comment).remove(found));
}

/** Ends the maintenance of the members in the body of a request. */
export async function endMaintenance(
  client: CallerClient,
  body: Readonly<Record<string, unknown>>,
): Promise<SilenceChangesRecord> {
  const order = readSilence(body, { kind: "maintenance", known: ["nodes", "target", "comment"] });
  const warnings: string[] = [];
  const done = await changesOf(client, order.comment, warnings).endMaintenance(order);
  return {
    silences: done.map(silenceChangeRecord),
    warnings: warnings.length > 0 ? warnings : undefined,
  };
}

function changesOf(
  client: CallerClient,
  comment?: string,
  warnings: string[] = [],
): SilenceChanges {
  const { caller: { token: author = OWNER_NAME }, context: { clock, random } } = client;
  const warn = (problem: string) => void warnings.push(problem);
  const writer = writerOf(client, comment);
  const forceName = '"force": true';
  return new SilenceChanges({ api: client, writer, author, clock, random, warn, forceName });
}

/** Pauses, resumes or runs a schedule. */
export async function controlSchedule(
  client: CallerClient,
  key: string,
  step: ControlStep,
  comment: string | undefined,
): Promise<ScheduleChangeRecord> {
  const { entry: definition } = await client.entry(DEFINITIONS, key);
  if (definition?.value === undefined) {
    throw new HttpError("not_found", `there is no schedule ${quote(key)}`);
  }
  const wallMs = client.context.clock.wallMs();
  const members = membersOf(
    await writerOf(client, comment).controlSchedule(definition, step, wallMs),
  );
  return { schedule: key, version: definition.counter, change: STEP_DONE[step], members };
}

/** Pauses, resumes or cancels a batch. */
export async function steerBatch(
  client: CallerClient,
  id: string,
  step: "pause" | "resume" | "cancel",
): Promise<object> {
  const batchId = parseBatchId(id);
  const done = await client.ask({ type: step, batchId });
  return step === "cancel"
    ? cancelRecord({ ...done, batchId })
    : { batch: batchId, [STEP_DONE[step]]: true };
}

function writerOf(client: CallerClient, comment?: string): EntryWriter {
  return new EntryWriter(
    client,
    () => ({ atMs: Math.floor(client.context.clock.wallMs()), comment }),
  );
}

function membersOf({ receipts }: WrittenEntry): MemberReceipt[] {
  return receipts.toSorted((a, b) => compareNames(a.node, b.node));
}
