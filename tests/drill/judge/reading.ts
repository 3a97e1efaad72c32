/**
 * Turns the JSON of notifications and of the status into evidence.
 * @module
 */
import { expandRanges } from "../../../lib/model/node_patterns.ts";
import type { Notification } from "../../../lib/monitoring/alerts/alert.ts";
import type { StatusRecord } from "../../../lib/model/views/records/fleet_records.ts";
import type { Notice, StatusView } from "./evidence.ts";

/** The alerts of a notification that a webhook or a command has got. */
export function noticesOf({ receiver, sender, alerts }: Notification, atMs: number): Notice[] {
  return alerts.map((
    { kind, schedule, check, node, state, ended, flapping, reasons, past = [] },
  ) => ({
    atMs,
    receiver,
    sender,
    kind,
    about: [schedule, check].filter(Boolean).join("/"),
    state,
    isEnded: ended !== undefined,
    namesFlapping: flapping === true,
    past: listNamed(past),
    nodes: state === "resolved" ? node ? [node] : [] : listNamed([...reasons, ...past]),
  }));
}

/** The members of some reasons, each once. */
function listNamed(reasons: readonly { readonly nodes: readonly string[] }[]): string[] {
  return [...new Set(reasons.flatMap(({ nodes }) => nodes.flatMap(expandRanges)))];
}

/** What the document of `gcheck status` says. */
export function viewOf(viewer: string, { nodes, schedules }: StatusRecord): StatusView {
  const nameOf = ({ schedule, check }: { schedule: string; check?: string }) =>
    `${schedule}/${check}`;
  const members = nodes.map(({ node, standing, stale, results, schedules, drain }) => ({
    node,
    schedules,
    drain,
    state: standing === "failed" || standing === "left"
      ? "down" as const
      : !stale && (standing === "ok" || standing === "failing")
      ? "current" as const
      : "unknown" as const,
    failing: results.filter(({ status }) => status !== "pass" && status !== "repaired")
      .map(nameOf),
  }));
  const checks = schedules.flatMap(({ name, checks, staged_checks: staged = [] }) =>
    [...checks, ...staged].map((check) => `${name}/${check.name}`)
  );
  return { viewer, checks: new Set(checks), members };
}
