/**
 * The routes of the API that answer with a JSON document. To add one, add an entry: its access rules,
 * its parameters and its part of the OpenAPI document come from the entry.
 * @module
 */
import { VERSION } from "../../../base/version.ts";
import { silenceRecord } from "../../../model/views/silence_model.ts";
import { isoTime } from "../../../model/views/text/times.ts";
import type { Body } from "../answers.ts";
import type { Visitor } from "../context.ts";
import type { CallerClient } from "./client.ts";
import { type Query, readComment } from "./input.ts";
import * as reads from "./reads.ts";
import type { Ability, SessionRecord } from "./types.ts";
import { roleRefusal } from "../../../operations/security/tokens/caller.ts";
import {
  addSilence,
  controlSchedule,
  endMaintenance,
  OWNER_NAME,
  removeSilence,
  ROLE_OF,
  steerBatch,
  whyNot,
} from "./writes.ts";

/** An authenticated request, with its input read. */
export interface Call {
  readonly client: CallerClient;
  readonly visitor: Visitor;
  /** The part of the path that is in braces. */
  readonly key: string;
  readonly query: Query;
  readonly body: Readonly<Record<string, unknown>>;
  /** The encoded status for `query`. */
  readonly status: () => Promise<Body>;
}

/** One route. Each needs a token. */
export interface ApiRoute {
  /** Its `operationId`. */
  readonly name: string;
  readonly method: "GET" | "POST" | "DELETE";
  /** With at most one part in braces. */
  readonly path: string;
  readonly summary: string;
  readonly query?: readonly (keyof Query)[];
  /** The titles of the request's and the response's record, such as `Status` for `StatusRecord`. */
  readonly body?: string;
  readonly response: string;
  /** Default 200. */
  readonly status?: 201;
  /** Present if it changes something. */
  readonly needs?: Ability;
  /** Whether the request handler answers its request only for the role `admin`. */
  readonly isForAdmin?: true;
  /** Whether all clients may get the same answer, up to `SHARED_MS` old. */
  readonly isShared?: true;
  /** Returns the document, or its `Body`. Raises `HttpError` and `UsageError`. */
  readonly answer: (call: Call) => object | Promise<object>;
}

const SCHEDULE_STEPS = {
  pause: "Stop the runs of a schedule",
  resume: "Continue a schedule that is paused, or whose repairs are halted",
  run: "Run a schedule at once, with its repairs",
} as const;

const BATCH_STEPS = {
  pause: "Start no further stage of a roll-out",
  resume: "Continue a roll-out that was paused or has stopped",
  cancel: "Cancel a batch on every member",
} as const;

/** All routes except the event stream, login, logout and the OpenAPI document. */
export const ROUTES: readonly ApiRoute[] = [
  {
    name: "getStatus",
    method: "GET",
    path: "/status",
    summary: "The results of the schedules on each member",
    query: ["target", "nodes", "schedule", "check", "passing"],
    response: "Status",
    isShared: true,
    answer: ({ status }) => status(),
  },
  {
    name: "listMembers",
    method: "GET",
    path: "/members",
    summary: "The members, with their tags and facts",
    query: ["target", "nodes"],
    response: "Members",
    isShared: true,
    answer: ({ client, query }) => reads.members(client, query),
  },
  {
    name: "getMember",
    method: "GET",
    path: "/members/{name}",
    summary: "One member, with all its checks and their values",
    response: "MemberDetail",
    isShared: true,
    answer: ({ client, key }) => reads.member(client, key),
  },
  {
    name: "listHosts",
    method: "GET",
    path: "/hosts",
    summary: "The members, with their uptime and pending updates",
    query: ["target", "nodes"],
    response: "Hosts",
    isShared: true,
    answer: ({ client, query }) => reads.hosts(client, query),
  },
  {
    name: "listSchedules",
    method: "GET",
    path: "/schedules",
    summary: "The schedules",
    response: "Schedules",
    answer: ({ client }) => reads.schedules(client),
  },
  {
    name: "getSchedule",
    method: "GET",
    path: "/schedules/{name}",
    summary: "One schedule; with the fields of its checks if the token may read them",
    response: "Schedule",
    answer: ({ client, key }) => reads.schedule(client, key),
  },
  ...(["pause", "resume", "run"] as const).map((step): ApiRoute => ({
    name: `${step}Schedule`,
    method: "POST",
    path: `/schedules/{name}/${step}`,
    summary: SCHEDULE_STEPS[step],
    body: "Comment",
    response: "ScheduleChange",
    needs: "schedules",
    answer: ({ client, key, body }) => controlSchedule(client, key, step, readComment(body)),
  })),
  {
    name: "listDeployments",
    method: "GET",
    path: "/deployments",
    summary: "The last 100 deployments",
    response: "Deployments",
    answer: async ({ client }) => ({ deployments: await client.deployments() }),
  },
  {
    name: "getDeployment",
    method: "GET",
    path: "/deployments/{id}",
    summary: "One deployment with its stages; with its diff if the token may read it",
    response: "Deployment",
    answer: ({ client, key }) => reads.deployment(client, key),
  },
  {
    name: "listBatches",
    method: "GET",
    path: "/batches",
    summary: "The newest batches",
    query: ["since", "nodes"],
    response: "Batches",
    isShared: true,
    answer: ({ client, query }) => reads.batches(client, query),
  },
  {
    name: "getBatch",
    method: "GET",
    path: "/batches/{id}",
    summary: "The results of a batch so far",
    query: ["nodes", "strict"],
    response: "Report",
    isShared: true,
    answer: ({ client, key, query }) => reads.batch(client, key, query),
  },
  ...(["pause", "resume", "cancel"] as const).map((step): ApiRoute => ({
    name: `${step}Batch`,
    method: "POST",
    path: `/batches/{id}/${step}`,
    summary: BATCH_STEPS[step],
    response: step === "cancel" ? "Cancellation" : "RolloutChange",
    needs: step === "pause" ? "pause" : "cancel",
    answer: ({ client, key }) => steerBatch(client, key, step),
  })),
  {
    name: "getHistory",
    method: "GET",
    path: "/history",
    summary: "Failures, repairs, roll-outs, and changes of members, schedules and silences",
    query: ["since", "until", "limit", "nodes", "check", "timeline", "fold"],
    response: "History",
    isShared: true,
    answer: ({ client, query }) => reads.history(client, query),
  },
  {
    name: "listReplacedFiles",
    method: "GET",
    path: "/history/files",
    summary: "The files that members have replaced or removed, with their diffs",
    query: ["since", "until", "nodes", "check"],
    response: "ReplacedFiles",
    isForAdmin: true,
    answer: ({ client, query }) => reads.replacedFiles(client, query),
  },
  {
    name: "getAvailability",
    method: "GET",
    path: "/availability",
    summary: "The availability of each schedule, or of the checks of one schedule",
    query: ["period", "schedule", "check", "target", "nodes"],
    response: "Availability",
    isShared: true,
    answer: ({ client, query }) => reads.availability(client, query),
  },
  {
    name: "getGraphs",
    method: "GET",
    path: "/graphs",
    summary: "The measured values of one check; needs schedule and check",
    query: ["schedule", "check", "period", "offset"],
    response: "Graphs",
    isShared: true,
    answer: ({ client, query }) => reads.graphs(client, query),
  },
  {
    name: "getMemberGraphs",
    method: "GET",
    path: "/members/{name}/graphs",
    summary: "The measured values of all checks of one member",
    query: ["period", "offset"],
    response: "Graphs",
    isShared: true,
    answer: ({ client, key, query }) => reads.memberGraphs(client, key, query),
  },
  {
    name: "listReceivers",
    method: "GET",
    path: "/receivers",
    summary: "The receivers, with their state on the members that send to them",
    response: "Receivers",
    isShared: true,
    answer: async ({ client }) => ({ receivers: await client.context.readReceivers() }),
  },
  {
    name: "listSilences",
    method: "GET",
    path: "/silences",
    summary: "The silences that have not ended",
    response: "Silences",
    answer: async ({ client }) => ({
      silences: (await client.silences()).map(silenceRecord),
    }),
  },
  {
    name: "addSilence",
    method: "POST",
    path: "/silences",
    summary: "Add a silence, start maintenance, or acknowledge or accept a failure",
    body: "NewSilence",
    response: "SilenceChange",
    status: 201,
    needs: "silence",
    answer: ({ client, body }) => addSilence(client, body),
  },
  {
    name: "removeSilence",
    method: "DELETE",
    path: "/silences/{id}",
    summary: "End a silence",
    query: ["comment"],
    response: "SilenceChange",
    needs: "silence",
    answer: ({ client, key, query }) => removeSilence(client, key, query.comment),
  },
  {
    name: "endMaintenance",
    method: "POST",
    path: "/maintenance/end",
    summary: "End the maintenance of members",
    body: "MaintenanceEnd",
    response: "SilenceChanges",
    needs: "silence",
    answer: ({ client, body }) => endMaintenance(client, body),
  },
  {
    name: "getSession",
    method: "GET",
    path: "/session",
    summary: "The daemon, and what the caller may do",
    response: "Session",
    answer: ({ client, visitor }) => sessionRecord(client, visitor),
  },
];

/** The document of `/session`. */
export function sessionRecord(client: CallerClient, { expiresAtMs }: Visitor): SessionRecord {
  const { caller, context: { node, cluster, clock } } = client;
  const reasons = (Object.keys(ROLE_OF) as Ability[])
    .map((ability) => [ability, whyNot(client, ability)] as const);
  const signed = reasons.filter(([ability, why]) => why && !roleRefusal(caller, ROLE_OF[ability]));
  return {
    node,
    cluster: cluster?.givenName,
    version: VERSION,
    name: caller.token ?? OWNER_NAME,
    role: caller.role,
    expires_at: expiresAtMs === undefined ? undefined : isoTime(expiresAtMs),
    now: isoTime(clock.wallMs()),
    may: Object.fromEntries(
      reasons.map(([ability, why]) => [ability, !why]),
    ) as SessionRecord["may"],
    why_not: Object.fromEntries(reasons.flatMap(([ability, why]) => why ? [[ability, why]] : [])),
    needs_signature: signed.length > 0 ? signed.map(([ability]) => ability) : undefined,
  };
}
