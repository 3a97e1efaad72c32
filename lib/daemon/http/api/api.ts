/**
 * Mounts the API's routes. It authenticates each request, parses its input, and shares expensive responses
 * among clients.
 *
 * Invariants:
 * - Routes call the same request handler as `gcheck`, so the same permissions and redaction apply.
 * - A shared response is computed either for `admin` or for `view`, and the cache key says which. A caller
 *   without `admin` never gets a response that was computed for `admin`.
 * - A request that changes something clears the shared responses, so the caller then reads its own change.
 * - No route sends a command or a check to a member.
 * - An unknown parameter or field is an error, because an ignored filter would give a wrong result.
 * @module
 */
import { type Caller, OWNER } from "../../../operations/security/tokens/caller.ts";
import type { FleetStatus } from "../../../model/views/fleet_model.ts";
import { type Context, Hono } from "../../../base/npm/hono.ts";
import { Body, JSON_TYPE, jsonBody, send, sendJson } from "../answers.ts";
import type { App, AppEnvironment, HttpContext } from "../context.ts";
import { HttpError } from "../errors.ts";
import { REQUESTS_MAX } from "../limits.ts";
import type { LoginSessions } from "../sessions.ts";
import { Changes } from "./changes.ts";
import { CallerClient } from "./client.ts";
import { EventStreams } from "./events.ts";
import { mustKnow, type Query, readCredential, readQuery, readRequestBody } from "./input.ts";
import { openApiDocument } from "./openapi.ts";
import { fetchStatus, narrow, statusBody } from "./reads.ts";
import { type ApiRoute, ROUTES, sessionRecord } from "./routes.ts";
import { Shared } from "./shared.ts";
import { whyNot } from "./writes.ts";

/** The URL prefix of the routes. */
export const API_PATH = "/api/v1";

/** The caller for shared responses. Every role that can use the API may read what `view` can. */
const VIEWER: Caller = { role: "view" };

/** The routes under `API_PATH`. */
export class Api {
  readonly #context: HttpContext;
  readonly #sessions: LoginSessions;
  readonly #viewer: CallerClient;
  readonly #admin: CallerClient;
  readonly #bodies: Shared<Body>;
  readonly #fleet: Shared<FleetStatus>;
  readonly #streams: EventStreams;
  #encoding: Promise<unknown> = Promise.resolve();
  #answering = 0;

  /** To be mounted at `API_PATH`. */
  readonly app: App = new Hono();

  constructor(context: HttpContext, sessions: LoginSessions) {
    const { app } = this;
    this.#context = context;
    this.#sessions = sessions;
    this.#viewer = new CallerClient(context, VIEWER);
    this.#admin = new CallerClient(context, OWNER);
    this.#bodies = new Shared(context.timers);
    this.#fleet = new Shared(context.timers);
    this.#streams = new EventStreams({ context, watch: () => this.#watch() });

    for (const route of ROUTES) {
      app.on(route.method, route.path.replace(/\{\w+\}/, ":key"), (c) => this.#answer(c, route));
    }
    app.get("/events", (c) => {
      const headers = { "content-type": "text/event-stream", "x-accel-buffering": "no" };
      return c.newResponse(this.#streams.open(sessions.authenticate(c)), { headers });
    });
    app.post("/session", async (c) => {
      const visitor = sessions.logIn(c, readCredential(await readRequestBody(c.req.raw)));
      return await sendJson(c, sessionRecord(new CallerClient(context, visitor.caller), visitor));
    });
    app.delete("/session", (c) => {
      sessions.logOut(c);
      return sendJson(c, {});
    });
    app.get("/openapi.json", async (c) => {
      const document = () => Promise.resolve(jsonBody(openApiDocument()));
      return await send(c, await this.#bodies.get("openapi", document), JSON_TYPE);
    });
  }

  /** Ends the event streams, and refuses new ones. */
  stop(): void {
    this.#streams.stop();
  }

  async #answer(c: Context<AppEnvironment>, route: ApiRoute): Promise<Response> {
    const visitor = this.#sessions.authenticate(c);
    const client = new CallerClient(this.#context, visitor.caller);
    const refusal = route.needs && whyNot(client, route.needs);
    if (refusal) throw new HttpError("forbidden", refusal);
    const nowMs = this.#context.clock.wallMs();
    const query = readQuery(c.req.queries(), { known: route.query ?? [], nowMs });
    const empty = Object.keys(c.req.queries()).filter((name) => !(name in query));
    if (empty.length > 0) c.header("x-gossipcheck-ignored", empty.join(", "));
    const body = route.method === "POST" ? await readRequestBody(c.req.raw) : {};
    if (route.body === undefined) mustKnow("field", Object.keys(body), []);
    if (this.#answering >= REQUESTS_MAX) {
      throw new HttpError("busy", `${REQUESTS_MAX} requests are already in progress; try again`);
    }
    const key = c.req.param("key") ?? "";
    const compute = async (client: CallerClient) => {
      const status = () => this.#status(client, query);
      const result = await route.answer({ client, visitor, key, query, body, status });
      return result instanceof Body ? result : jsonBody(result);
    };
    this.#answering++;
    try {
      // All roles except `admin` see the same data.
      const isAdmin = visitor.caller.role === "admin";
      const asked = () => JSON.stringify([route.path, key, c.req.queries(), isAdmin]);
      const answer = route.isShared
        ? await this.#bodies.get(asked(), () => compute(isAdmin ? this.#admin : this.#viewer))
        : await compute(client);
      c.status(route.status ?? 200);
      return await send(c, answer, JSON_TYPE);
    } finally {
      this.#answering--;
      if (route.needs) { for (const shared of [this.#bodies, this.#fleet]) shared.clear(); }
    }
  }

  /** `client` is one of the two shared ones. */
  async #status(client: CallerClient, query: Query): Promise<Body> {
    const all = query.target || query.nodes
      ? await fetchStatus(client, query)
      : await this.#wholeStatus(client);
    const status = await narrow(client, all, query);
    // Encode one status at a time, because the status of a large fleet takes megabytes.
    const body = this.#encoding.then(() => statusBody(client, status, query));
    this.#encoding = body.then(() => {}, () => {});
    return await body;
  }

  #wholeStatus(client: CallerClient): Promise<FleetStatus> {
    return this.#fleet.get(client.caller.role, () => fetchStatus(client, {}));
  }

  /**
   * Watches for changes. It clears the caches, so that a client that reacts to an event never gets older
   * data.
   */
  #watch(): Pick<Changes, "poll" | "close"> {
    const changes = new Changes(this.#viewer, () => {
      this.#fleet.clear();
      // An event names only topics, so it can share the status that most sessions read.
      return this.#wholeStatus(this.#admin);
    });
    return {
      close: changes.close,
      poll: async () => {
        const poll = await changes.poll();
        if (poll.topics.length > 0) this.#bodies.clear();
        return poll;
      },
    };
  }
}
