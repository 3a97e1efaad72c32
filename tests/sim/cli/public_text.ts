/**
 * Collects all that a daemon shows to roles other than `admin`. The requests, routes and collections come from the
 * product's tables, so a new one is covered.
 * @module
 */
import { assert, assertEquals } from "@std/assert";
import { ROLES } from "../../../lib/operations/security/tokens/caller.ts";
import { parseNamedToken } from "../../../lib/operations/security/tokens/named_token.ts";
import { REQUESTS } from "../../../lib/daemon/api/requests.ts";
import { MAP_ORDER } from "../../../lib/daemon/map_order.ts";
import { ROUTES } from "../../../lib/daemon/http/api/routes.ts";
import { bearer } from "../../support/http_client.ts";
import { REQUESTS as SAMPLES } from "../../support/samples/client_samples.ts";
import type { DaemonWorld } from "../simulator/daemons.ts";
import { roleFlags } from "../../support/role_flags.ts";

/** The setting that the daemons need. */
export const HTTP = { http: { hostname: "127.0.0.1", port: 8080 } };

/** Each answer of the first daemon, with the role and the question. */
export async function readPublicText(world: DaemonWorld): Promise<[string, string][]> {
  const [member] = world.daemons;
  const list = async (line) => JSON.parse((await member.gcheck(`${line} -o json`)).stdout);
  const names = {
    members: world.daemons.map(({ name }) => name),
    schedules: (await list("schedule list")).schedules.map(({ name }) => name),
    batches: (await list("results")).batches.map(({ batch }) => batch),
    deployments: (await list("deployments")).deployments.map(({ id }) => id),
    silences: ["none"],
    checks: (await list("status")).schedules.flatMap(({ name: schedule, checks }) =>
      checks.map(({ name: check }) => ({ schedule, check }))
    ),
  };
  const answers = [];
  for (const role of ROLES.filter((each) => each !== "admin")) {
    const secret = (await member.gcheck(`token create ${role} ${roleFlags(role)}`)).stdout.trim();
    const ask = async (request) => {
      const replies = await member.ask(request, { token: parseNamedToken(secret) }).catch(String);
      return [`${role}: ${request.type} ${request.collection ?? ""}`, stringify(replies)];
    };
    const call = async ([method, path]) => {
      const headers = { ...bearer(secret), "content-type": "application/json" };
      const response = await member.http(path, {
        method,
        headers,
        ...method === "POST" && { body: "{}" },
      });
      if (role === "view" && method === "GET" && path.startsWith("/api/")) {
        assert([200, 403].includes(response.status), `${path}: ${response.status}`);
      }
      return [`${role}: ${method} ${path}`, await response.text()];
    };
    for (const request of listRequests(member, names)) {
      answers.push(await world.until(ask(request), 60_000));
    }
    for (const route of listRoutes(names)) answers.push(await world.until(call(route), 60_000));
  }
  return answers;
}

/** Asserts that no text matches, and otherwise shows where. */
export function assertNowhere(texts: readonly [string, string][], pattern: RegExp): void {
  const leaks = texts.flatMap(([place, text]) => {
    const at = text.search(pattern);
    return at === -1 ? [] : `${place}: ${text.slice(Math.max(0, at - 100), at + 40)}`;
  });
  assertEquals(leaks, []);
}

function listRequests({ daemon: { replication } }, names): object[] {
  const fields = {
    results: names.batches.map((batchId) => ({ batchId })),
    member_status: names.members.map((node) => ({ node })),
    deployments: [{}, ...names.deployments.map((id) => ({ id }))],
    history: [false, true].map((timeline) => ({ query: { sinceMs: 0, timeline } })),
    entry: MAP_ORDER.flatMap((collection) =>
      Array.from(replication.find(collection)?.entries() ?? [], ({ key }) => ({ collection, key }))
    ),
    // Its replies are those of `results`.
    check: [],
  };
  return Object.keys(REQUESTS).filter((type) => REQUESTS[type].role !== "admin")
    .flatMap((type) => (fields[type] ?? SAMPLES[type]).map((each) => ({ type, ...each })));
}

function listRoutes(names): string[][] {
  const graphs = names.checks.map((check) => `/api/v1/graphs?${new URLSearchParams(check)}`);
  const routes = ROUTES.filter(({ path }) => path !== "/graphs").flatMap(({ method, path }) =>
    (path.includes("{") ? names[path.split("/")[1]] : [""])
      .map((name) => [method, `/api/v1${path.replace(/\{\w+\}/, name)}`])
  );
  const health = names.schedules.map((name) => `/healthz/${name}`);
  const others = ["/api/v1/history?timeline=true", "/metrics", "/sd", "/readyz", ...health];
  return [...[...others, ...graphs].map((path) => ["GET", path]), ...routes];
}

/** Reports and entries are bytes. */
function stringify(value: unknown): string {
  return JSON.stringify(
    value,
    (_, each) => each instanceof Uint8Array ? new TextDecoder().decode(each) : each,
  );
}
