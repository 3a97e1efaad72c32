/**
 * The responses of the read-only routes. They are the same documents that `gcheck -output json` prints.
 * @module
 */
import { concat } from "@std/bytes";
import { addReply, requireParts } from "../../api/batch_replies.ts";
import { jsonText } from "../../../base/printable.ts";
import { quote } from "../../../base/quote.ts";
import { statusOfCheck, statusOfSchedule } from "../../../monitoring/collectors/selection.ts";
import { isBatchId } from "../../../model/id.ts";
import type { Target } from "../../../model/target.ts";
import { decodeDefinition, DEFINITIONS } from "../../../operations/schedules/definition.ts";
import { checkValues } from "../../../operations/schedules/difference.ts";
import { type AvailabilityRecord, availabilityRecord } from "../../../model/views/availability.ts";
import { ReportBuilder } from "../../../model/views/batch_report.ts";
import type { FleetStatus, MemberStatus } from "../../../model/views/fleet_model.ts";
import {
  type HistoryRecord,
  historyRecord,
  memberStatusRecord,
  statusHead,
} from "../../../model/views/records/fleet_records.ts";
import {
  batchRecord,
  memberRecord,
  reportRecord,
} from "../../../model/views/records/json_records.ts";
import type { GraphsRecord } from "../../../model/views/records/graph_records.ts";
import type { BatchesRecord, MembersRecord } from "../../../model/views/records/json_types.ts";
import { isTargeted, unknownName } from "../../../model/views/member_selection.ts";
import { compareNames } from "../../../model/views/name_list.ts";
import type { NodeResults } from "../../../model/views/node_results.ts";
import type { MemberInfo } from "../../../model/views/read_model.ts";
import { checkOf, type ScheduleInfo } from "../../../model/views/schedule_model.ts";
import { periodOf } from "../../../model/views/since.ts";
import { isoTime } from "../../../model/views/text/times.ts";
import { foldRollouts } from "../../../model/views/rollout_events.ts";
import { timelineOf } from "../../../model/views/timeline.ts";
import {
  scheduleDetailRecord,
  type ScheduleRecord,
  scheduleRecord,
  type SchedulesRecord,
} from "../../../model/views/records/schedule_records.ts";
import { Body } from "../answers.ts";
import { HttpError } from "../errors.ts";
import type { CallerClient } from "./client.ts";
import type { Query } from "./input.ts";
import type { HostsRecord, MemberDetailRecord, ReplacedFilesRecord } from "./types.ts";
import type { DeploymentRecord } from "../../../model/views/records/deployment_records.ts";

/** Members that are encoded in one turn of the event loop. */
const MEMBERS_PER_TURN = 100;
/** The members that are asked for the output and the values of one check. */
const DETAILED_MEMBERS = 10;

/** The status of the members that a query selects. */
export async function fetchStatus(client: CallerClient, query: Query): Promise<FleetStatus> {
  if (query.nodes) mustKnowNames(query, await client.members());
  return await client.status(targetOf(query));
}

/**
 * The part of a status that `schedule` and `check` select. With `check`, a few members are queried for
 * details.
 */
export async function narrow(
  client: CallerClient,
  all: FleetStatus,
  query: Query,
): Promise<FleetStatus> {
  const { schedule, check } = query;
  mustKnowCheck(query, all.schedules);
  const status = schedule === undefined ? all : statusOfSchedule(all, schedule);
  if (check === undefined) return status;
  const asked = statusOfCheck(status, check).members.filter(({ stale }) => !stale)
    .sort((a, b) => Number(a.standing === "ok") - Number(b.standing === "ok"))
    .slice(0, DETAILED_MEMBERS).map(({ name }) => name);
  const members = status.members.map((member) =>
    asked.includes(member.name) ? client.withDetails(member, isBusy) : member
  );
  return statusOfCheck({ ...status, members: await Promise.all(members) }, check);
}

/** A `StatusRecord`. */
export function statusBody(
  client: Pick<CallerClient, "pause">,
  status: FleetStatus,
  { passing = true }: Query,
): Promise<Body> {
  const recordsOf = (part: MemberStatus[]) =>
    part.map((each) => memberStatusRecord(each, status.schedules, { passing }));
  return bodyWithNodes(client, statusHead(status), status.members, recordsOf);
}

/**
 * Encodes a document whose `nodes` may be long. It works in chunks, so that a large fleet does not block the
 * daemon.
 */
async function bodyWithNodes<T>(
  client: Pick<CallerClient, "pause">,
  head: object,
  nodes: readonly T[],
  recordsOf: (part: T[]) => readonly object[],
): Promise<Body> {
  const encoder = new TextEncoder();
  const parts = [encoder.encode(`${jsonText(head).slice(0, -1)},"nodes":[`)];
  for (let start = 0; start < nodes.length; start += MEMBERS_PER_TURN) {
    if (start > 0) await client.pause();
    const records = recordsOf(nodes.slice(start, start + MEMBERS_PER_TURN));
    parts.push(encoder.encode((start > 0 ? "," : "") + jsonText(records).slice(1, -1)));
  }
  return new Body(concat([...parts, encoder.encode("]}\n")]));
}

/** The members that a query selects, in the order of their names. */
export async function members(client: CallerClient, query: Query): Promise<MembersRecord> {
  const all = await client.members();
  mustKnowNames(query, all);
  const target = targetOf(query);
  const selected = all.filter((member) => isTargeted(member, target));
  return { members: selected.sort((a, b) => compareNames(a.name, b.name)).map(memberRecord) };
}

/** The members that a query selects, which are asked for their uptime and their pending updates. */
export async function hosts(client: CallerClient, query: Query): Promise<HostsRecord> {
  const selected = (await members(client, query)).members;
  const figures = await client.context.readHostFigures(selected.map(({ name }) => name));
  return {
    hosts: selected.map((member) => {
      const { uptimeS, pendingUpdates, securityUpdates, updatesAtMs } = figures.get(member.name) ??
        {};
      return {
        ...member,
        uptime_s: uptimeS,
        pending_updates: pendingUpdates,
        security_updates: securityUpdates,
        updates_at: updatesAtMs === undefined ? undefined : isoTime(updatesAtMs),
      };
    }),
  };
}

/** One member, which is asked for all its checks. */
export async function member(client: CallerClient, name: string): Promise<MemberDetailRecord> {
  const info = await findMember(client, name);
  const fleet = await client.status({ nodes: [name] });
  const summary = fleet.members.find((each) => each.name === name);
  const status = summary && await client.withDetails(summary, isBusy);
  return {
    member: memberRecord(info),
    status: status && memberStatusRecord(status, fleet.schedules),
  };
}

/** All schedules. */
export async function schedules(client: CallerClient): Promise<SchedulesRecord> {
  return { schedules: (await client.schedules()).map(scheduleRecord) };
}

/** One schedule; with the fields of its checks if the caller may read its definition. */
export async function schedule(client: CallerClient, name: string): Promise<ScheduleRecord> {
  const info = await findSchedule(client, name);
  const request = { type: "entry", collection: DEFINITIONS, key: name } as const;
  const { entry } = client.denial(request) ? {} : await client.ask(request);
  if (entry?.value === undefined || entry.counter !== info.version.counter) {
    return scheduleRecord(info);
  }
  return scheduleDetailRecord(info, decodeDefinition(entry.value).checks.map(checkValues));
}

/** The schedule with a name. */
export async function findSchedule(client: CallerClient, name: string): Promise<ScheduleInfo> {
  const info = (await client.schedules()).find((each) => each.name === name);
  if (info !== undefined) return info;
  throw new HttpError("not_found", `there is no schedule ${quote(name)}`);
}

/** One deployment. */
export async function deployment(client: CallerClient, id: string): Promise<DeploymentRecord> {
  if ((await client.deployments()).some((each) => each.id === id)) {
    return (await client.deployments(id))[0]!;
  }
  throw new HttpError("not_found", `there is no deployment ${quote(id)}`);
}

/** The newest batches; `more` if older ones are left out. */
export async function batches(
  client: CallerClient,
  { since, nodes }: Query,
): Promise<BatchesRecord> {
  const reply = await client.ask({ type: "batches", sinceMs: since, nodes });
  if (nodes && reply.batches.length === 0) mustKnowNames({ nodes }, await client.members());
  return { batches: reply.batches.map(batchRecord), more: reply.more || undefined };
}

/** The `ReportRecord` of a batch as it is now. */
export async function batch(
  client: CallerClient,
  id: string,
  { nodes, strict = false }: Query,
): Promise<Body> {
  const builder = new ReportBuilder({ strict });
  for (const reply of await client.replies({ type: "results", batchId: parseBatchId(id) })) {
    addReply(builder, reply, nodes);
    if (reply.type === "progress") await client.pause();
  }
  const report = builder.report();
  requireParts(report, nodes, "parameter nodes");
  const { nodes: _, ...head } = reportRecord({ ...report, nodes: [] });
  const recordsOf = (nodes: NodeResults[]) => reportRecord({ ...report, nodes }).nodes;
  return await bodyWithNodes(client, head, report.nodes, recordsOf);
}

/** Validates a full batch id, and converts it to upper case. */
export function parseBatchId(text: string): string {
  const id = text.replace(/[a-z]/g, (letter) => letter.toUpperCase());
  if (isBatchId(id)) return id;
  throw new HttpError("not_found", `${quote(text)} is not a batch id: expected all 26 characters`);
}

/** The events that a query selects. */
export async function history(
  client: CallerClient,
  { since, until, limit, nodes, check, timeline, fold }: Query,
): Promise<HistoryRecord> {
  const period = readPeriod(client, { since, until });
  const kinds = { edits: timeline, controls: timeline, crashes: timeline, timeline };
  const query = { ...period, ...kinds, nodes, check };
  const [events, batches] = await Promise.all([client.history(query), client.batchesSince(query)]);
  const found = timelineOf(events, batches, { ...period, limit });
  // Reject unknown names only if nothing was found, because a forgotten member may still have events. Edits
  // do not count, since they are listed for any name.
  if (nodes && found.events.every(({ type }) => type === "edited")) {
    mustKnowNames({ nodes }, await client.members());
  }
  return historyRecord(fold ? { ...found, events: foldRollouts(found.events).events } : found);
}

/** The replaced files that a query selects. Only the role `admin` may ask for them. */
export async function replacedFiles(
  client: CallerClient,
  { nodes, check, ...times }: Query,
): Promise<ReplacedFilesRecord> {
  const query = { ...readPeriod(client, times), nodes, check };
  const pages = (await client.replies({ type: "replaced_files", query }))
    .filter((reply) => reply.type === "replaced_files");
  if (nodes) mustKnowNames({ nodes }, await client.members());
  const { unanswered, tooOld, more } = pages[0]!;
  const files = pages.flatMap(({ files }) => files)
    .map(({ atMs, isUndone, ...file }) => ({ at: isoTime(atMs), ...file, undone: isUndone }));
  return { files, unanswered, too_old: tooOld, more };
}

function readPeriod(client: CallerClient, { since, until }: Query): ReturnType<typeof periodOf> {
  const [from, to] = [since, until].map((timeMs) => timeMs === undefined ? timeMs : { timeMs });
  return periodOf(client.context.clock.wallMs(), from, to);
}

/** The availability of the schedules, or of one and its checks. */
export async function availability(
  client: CallerClient,
  query: Query,
): Promise<AvailabilityRecord> {
  const { period = "day", schedule, check } = query;
  mustKnowCheck(query, await client.schedules());
  if (query.nodes) mustKnowNames(query, await client.members());
  const target = query.target || query.nodes ? targetOf(query) : undefined;
  return availabilityRecord(
    period,
    await client.ask({ type: "availability", period, schedule, check, target }),
  );
}

/** A page of the graphs of one check. */
export async function graphs(client: CallerClient, query: Query): Promise<GraphsRecord> {
  const { schedule, check, period = "day", offset = 0 } = query;
  if (schedule === undefined || check === undefined) {
    throw new HttpError("bad_request", "the parameters schedule and check are required");
  }
  mustKnowCheck(query, await client.schedules());
  return await client.context.readGraphs({ schedule, check, period, offset });
}

/** A page of the graphs of all checks of one member. */
export async function memberGraphs(
  client: CallerClient,
  node: string,
  { period = "day", offset = 0 }: Query,
): Promise<GraphsRecord> {
  await findMember(client, node);
  return await client.context.readGraphs({ node, period, offset });
}

async function findMember(client: CallerClient, name: string): Promise<MemberInfo> {
  const info = (await client.members()).find((each) => each.name === name);
  if (info === undefined) throw new HttpError("not_found", `no member is named ${quote(name)}`);
  return info;
}

function mustKnowCheck({ schedule, check }: Query, schedules: readonly ScheduleInfo[]): void {
  if (schedule === undefined) {
    if (check === undefined) return;
    throw new HttpError("bad_request", "parameter check needs the parameter schedule");
  }
  if (!schedules.some(({ name }) => name === schedule)) {
    throw new HttpError("not_found", `there is no schedule ${quote(schedule)}`);
  }
  if (check === undefined || checkOf(schedules, schedule, check)) return;
  throw new HttpError("not_found", `the schedule ${quote(schedule)} has no check ${quote(check)}`);
}

function isBusy(error: unknown): boolean {
  return error instanceof HttpError && error.code === "busy";
}

function targetOf({ target: where, nodes }: Query): Target {
  return { ...(where && { where }), ...(nodes && { nodes }) };
}

function mustKnowNames(query: Query, all: readonly MemberInfo[]): void {
  const name = unknownName(targetOf(query), all);
  if (name === undefined) return;
  throw new HttpError("bad_request", `parameter nodes: no member is named ${quote(name)}`);
}
