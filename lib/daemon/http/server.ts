/**
 * The HTTP server of `-http`: its routes, and who may use them. This is the only file of the module that the
 * daemon imports.
 *
 * Invariants:
 * - Data about the fleet requires a token or a session. The only exception is `/metrics` and `/sd` when
 *   `opensMetrics` is set.
 * - The health endpoints need no token, and reveal nothing but `ok` or `unavailable`.
 * - Every other request must have a known `Host`, and the API also refuses cross-site requests.
 * - Every response has the security headers of `guards.ts`.
 * - The details of an internal error go to the log, and never to the client.
 * - Connections, request sizes, streams and unread responses are limited (`limits.ts`).
 * @module
 */
import { gunzipSync } from "node:zlib";
import type { Caller } from "../../operations/security/tokens/caller.ts";
import { errorText } from "../../base/errors.ts";
import { PAGE_TYPES } from "../../base/platform/page.ts";
import { type Context, Hono, type MiddlewareHandler } from "../../base/npm/hono.ts";
import { acceptsGzip, sendJson } from "./answers.ts";
import { Api, API_PATH } from "./api/api.ts";
import type { App, AppEnvironment, HttpContext } from "./context.ts";
import { ERROR_STATUS, errorRecord, HttpError } from "./errors.ts";
import { crossSiteGuard, hostGuard, withSafeHeaders } from "./guards.ts";
import { mountMetrics } from "./metrics/routes.ts";
import { LoginSessions } from "./sessions.ts";
import { Unsent } from "./unsent.ts";

export { Connections } from "./connections.ts";

/**
 * Load balancers request these paths with arbitrary `Host` headers. That is safe, because the responses
 * contain only a status.
 */
const HEALTH_PATHS = /^\/(?:readyz|healthz(?:\/.*)?)$/s;

/** Answers the HTTP requests of one daemon. */
export class HttpServer {
  readonly #context: HttpContext;
  readonly #app: App = new Hono();
  readonly #bindings = { unsent: new Unsent() };
  readonly #sessions: LoginSessions;
  readonly #api: Api;

  /** Does no work until the first request. */
  constructor(context: HttpContext) {
    const { settings } = context;
    const app = this.#app;
    this.#context = context;
    this.#sessions = new LoginSessions(context);
    this.#api = new Api(context, this.#sessions);

    const guardHost = hostGuard(settings.hosts);
    const needsToken: MiddlewareHandler = (c, next) => {
      this.#sessions.authenticate(c, "metrics");
      return next();
    };
    app.use((c, next) => HEALTH_PATHS.test(c.req.path) ? next() : guardHost(c, next));
    app.use(`${API_PATH}/*`, crossSiteGuard(settings.url));
    for (const path of settings.opensMetrics ? [] : ["/metrics", "/sd"]) app.use(path, needsToken);

    app.route(API_PATH, this.#api.app);
    mountMetrics(app, context.metrics);
    mountPage(app, context);

    app.notFound((c) => this.#fail(c, this.#unrouted(c)));
    app.onError((error, c) => this.#fail(c, error));
  }

  /** Answers a request; never rejects. */
  async answer(request: Request): Promise<Response> {
    return withSafeHeaders(await this.#app.fetch(request, this.#bindings));
  }

  /** A link that logs a caller in once, until a Unix time. */
  link(caller: Caller): { readonly url: string; readonly expiresAtMs: number } {
    return this.#sessions.link(caller);
  }

  /** Ends the event streams, and refuses new ones. */
  stop(): void {
    this.#api.stop();
  }

  #unrouted(c: Context): HttpError {
    const { method, path } = c.req;
    const others = ["GET", "POST", "DELETE"].filter((other) =>
      this.#app.router.match(other, path)[0].some(([[, route]]) => route.method === other)
    );
    const shown = JSON.stringify(path.slice(0, 200));
    if (others.length === 0 || others.includes(method)) {
      return new HttpError("not_found", `there is no route ${shown}: see ${API_PATH}/openapi.json`);
    }
    c.header("allow", others.join(", "));
    return new HttpError("bad_method", `${shown} takes ${others.join(" or ")}, not ${method}`);
  }

  #fail(c: Context<AppEnvironment>, error: Error): Promise<Response> {
    const record = errorRecord(error) ??
      { error: "internal error; the daemon's log says more", code: "internal" };
    if (record.code === "internal") {
      const { method, path } = c.req;
      this.#context.log.write("error", "http_failed", errorText(error), { method, path });
    }
    if (record.code === "unauthorized") c.header("www-authenticate", "Bearer");
    if (record.code === "busy") c.header("retry-after", "1");
    c.status(ERROR_STATUS[record.code]);
    return sendJson(c, record);
  }
}

/**
 * Adds `/` and `/assets/NAME`. These files contain no data about the fleet, so they need no token. If they
 * cannot be read, the response is 500 and the reason is logged.
 */
function mountPage(app: App, { page, log }: HttpContext): void {
  if (page === undefined) return;
  page.catch((error) => log.write("error", "page_failed", errorText(error)));
  for (const [name, type] of Object.entries(PAGE_TYPES)) {
    app.get(name === "index.html" ? "/" : `/assets/${name}`, async (c) => {
      const gzipped = (await page.catch((error) => {
        throw new HttpError("not_found", errorText(error));
      })).get(name)!;
      const headers = { "content-type": type, vary: "accept-encoding" };
      if (!acceptsGzip(c)) return c.body(new Uint8Array(gunzipSync(gzipped)), 200, headers);
      return c.body(gzipped, 200, { ...headers, "content-encoding": "gzip" });
    });
  }
}
