/**
 * The routes `/metrics`, `/sd`, `/healthz`, `/healthz/SCHEDULE` and `/readyz`.
 * @module
 */
import type { Context } from "../../../base/npm/hono.ts";
import { send, sendJson } from "../answers.ts";
import type { App } from "../context.ts";
import { HttpError } from "../errors.ts";
import { targetGroups } from "./discovery.ts";
import { Metrics, METRICS_TYPE } from "./metrics.ts";
import { OwnSchedules } from "./own_schedules.ts";
import { isReady, type MetricSource } from "./source.ts";

/** HAProxy asks with OPTIONS by default. Hono answers HEAD as GET without the body. */
const HEALTH_METHODS = ["GET", "OPTIONS"];

/** Adds the routes, and starts to count events. */
export function mountMetrics(app: App, source: MetricSource): void {
  const schedules = new OwnSchedules(source);
  const metrics = new Metrics(source, schedules);

  app.get("/metrics", (c) => {
    const { name } = source.peers.self;
    if ((c.req.query("node") ?? name) === name) return send(c, metrics.text(), METRICS_TYPE);
    throw new HttpError(
      "not_found",
      `this address belongs to another member, ${JSON.stringify(name)}`,
    );
  });

  app.get("/sd", (c) => {
    // Return an error, so that Prometheus keeps its targets. A list with only this node would remove all
    // others.
    if (!source.hasJoined()) {
      throw new HttpError("busy", "this node has not joined its cluster yet; ask another member");
    }
    const askedHost = URL.parse(c.req.url)?.hostname.replace(/^\[(.*)\]$/, "$1") ?? "";
    return sendJson(c, targetGroups(source.peers, askedHost));
  });

  app.on(HEALTH_METHODS, "/healthz", (c) => health(c, true));
  app.on(HEALTH_METHODS, "/readyz", (c) => health(c, isReady(source) && !source.isDrained()));
  // This endpoint needs no token, so an unknown schedule gets the same response as a failing one.
  app.on(
    HEALTH_METHODS,
    "/healthz/:schedule",
    (c) => health(c, !source.isDrained() && !!schedules.get(c.req.param("schedule"))?.isHealthy),
  );
}

function health(c: Context, isGood: boolean): Response {
  return isGood ? c.text("ok\n") : c.text("unavailable\n", 503);
}
