/**
 * The OpenAPI 3.1 document of the API, made from its routes. `deno task docs` generates the schemas
 * from the types of the records.
 * @module
 */
import { VERSION } from "../../../base/version.ts";
import { JSON_TYPE } from "../answers.ts";
import type { Query } from "./input.ts";
import { type ApiRoute, ROUTES } from "./routes.ts";
import SCHEMAS from "./records.schema.json" with { type: "json" };
import { TOPICS } from "./types.ts";
import { ROLE_OF } from "./writes.ts";

const TEXT = { type: "string" };
const BOOLEAN = { type: "boolean" };

const PARAMETERS: Readonly<Record<keyof Query, readonly [object, string]>> = {
  target: [TEXT, "Only members whose tags and facts meet these conditions, as in -target."],
  nodes: [TEXT, "Only members with these names or patterns, separated by commas, as in -nodes."],
  since: [TEXT, "An age such as 90m or 7d, or a time such as 2025-01-31T14:00Z."],
  until: [
    TEXT,
    "Only events before this age or time, such as next_until from the previous response.",
  ],
  limit: [
    { type: "integer", minimum: 1 },
    "Only this many of the newest events, plus any others from the same millisecond.",
  ],
  offset: [{ type: "integer", minimum: 0 }, "The number of graphs to skip. Default 0."],
  period: [
    { enum: ["hour", "day", "week", "month"] },
    "The period. Availability has it in 30 steps of 2 minutes, 24 of an hour, 28 of 6 hours, or 30 of a day. Default day.",
  ],
  schedule: [TEXT, "Only this schedule."],
  check: [
    TEXT,
    "Only this check of the schedule; in the history, CHECK, SCHEDULE or SCHEDULE/CHECK.",
  ],
  passing: [BOOLEAN, "If false, the field results omits the checks that pass. Default true."],
  strict: [BOOLEAN, "If true, a repair counts as a failure, as with -strict."],
  timeline: [BOOLEAN, "If true, also lists batches and changes of schedules and silences."],
  fold: [BOOLEAN, "If true, the stages of a schedule's roll-out are one event of the timeline."],
  comment: [TEXT, "Why the change is made, as in -comment."],
};

const EVENTS =
  `The event changed has the data {"topics": [...]}: the routes among ${
    TOPICS.join(", ")
  } whose data has changed. The event heartbeat, every 2 seconds, has {"now": TIME}. The last ` +
  'event, end, has {"reason": "stopping"} or {"reason": "unauthorized"}.';

/** The document. */
export function openApiDocument(): object {
  const paths: Record<string, Record<string, object>> = {};
  const add = (method: string, path: string, operation: object) => {
    paths[path] = { ...paths[path], [method.toLowerCase()]: operation };
  };
  for (const route of ROUTES) add(route.method, route.path, operationOf(route));
  add("POST", "/session", {
    operationId: "logIn",
    summary: "Log in with a token or the code of a login link, and get a session cookie",
    security: [],
    requestBody: { required: true, content: json(named("Credential")) },
    responses: responses(json(named("Session"))),
  });
  add("DELETE", "/session", {
    operationId: "logOut",
    summary: "End the session of the cookie",
    security: [],
    responses: responses(json({ type: "object" })),
  });
  add("GET", "/events", {
    operationId: "followEvents",
    summary: "Server-sent events that name what has changed",
    description: EVENTS,
    responses: responses({ "text/event-stream": { schema: TEXT } }),
  });
  add("GET", "/openapi.json", {
    operationId: "getOpenApi",
    summary: "This document",
    security: [],
    responses: responses(json({ type: "object" })),
  });
  return {
    openapi: "3.1.0",
    info: {
      title: "gossipcheck",
      version: VERSION,
      description:
        "The responses are the documents that gcheck -output json prints. Later releases may add " +
        "properties and values, but never rename them.",
    },
    servers: [{ url: "." }],
    security: [{ token: [] }],
    paths,
    components: {
      securitySchemes: { token: { type: "http", scheme: "bearer" } },
      schemas: SCHEMAS,
    },
  };
}

function operationOf(route: ApiRoute): object {
  const { name, path, summary, query = [], body, response, status, needs, isForAdmin } = route;
  const inPath = /\{(\w+)\}/.exec(path)?.slice(1) ?? [];
  return {
    operationId: name,
    summary,
    description: `Needs the role ${needs ? ROLE_OF[needs] : isForAdmin ? "admin" : "view"}.`,
    parameters: [
      ...inPath.map((name) => ({ name, in: "path", required: true, schema: TEXT })),
      ...query.map((name) => {
        const [schema, description] = PARAMETERS[name];
        return { name, in: "query", description, schema };
      }),
    ],
    requestBody: body && { required: body !== "Comment", content: json(named(body)) },
    responses: responses(json(named(response)), status),
  };
}

function responses(content: object, status = 200): object {
  return {
    [status]: { description: "Success", content },
    default: { description: "An error", content: json(named("Error")) },
  };
}

function named(title: string): object {
  return { $ref: `#/components/schemas/${title}` };
}

function json(schema: object): object {
  return { [JSON_TYPE]: { schema } };
}
