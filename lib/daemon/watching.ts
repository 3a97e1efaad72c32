/**
 * The part of a daemon that watches: it runs the schedules, and passes their results to the fleet.
 * @module
 */
import { formatPeer } from "../base/peers.ts";
import { fillChecks } from "../checks/variables/node.ts";
import { Fleet } from "../fleet/fleet.ts";
import { matchesTarget } from "../model/target.ts";
import type { Drains } from "../silences/drains.ts";
import { Silences } from "../silences/silences.ts";
import { Schedules } from "../schedules/schedules.ts";
import { authorRecord } from "../status/author.ts";
import { coversMember } from "../status/silence_model.ts";
import { silenceText } from "../status/text/silences.ts";
import { isoSeconds } from "../status/text/times.ts";
import type { Batches } from "./batches.ts";
import type { Core } from "./core.ts";
import { logRepairs } from "./events.ts";

/** The events that change the status of this node. */
const STATUS_EVENTS = [
  "schedule_ran",
  "repair_started",
  "repair_ended",
  "edit_lost",
  "schedules_changed",
] as const;

/**
 * Opens the silences. `onChange` is called when one may have begun or ended, `onMaintenanceEnd` when an
 * operator has removed a maintenance of this node. Raises as `startWatching`.
 */
export function openSilences(
  { node, events, common, resources: { trust } }: Core,
  onChange: () => void,
  onMaintenanceEnd: () => void,
): Silences {
  return new Silences({
    ...common,
    alive: common.members.alive,
    self: common.members.asTarget,
    others: () => node.peers.peers(),
    onChange,
    onEdit(entry, silence, change) {
      const { key: name, hash: id, writer: origin } = entry;
      const { createdAtMs: atMs, author: user, comment, schedule, check } = silence;
      // A client of release 0.2.0 names the author only in a silence that it adds.
      const inValue = { atMs, user: user || undefined, comment: comment || undefined };
      const author = entry.author ?? (change === "added" ? inValue : undefined);
      const { signer } = trust.judgeEntry(entry);
      // The text is stored, and read in other time zones.
      const detail = silenceText({ ...silence, comment: "" }, isoSeconds);
      const edit = { name, change, id, origin, signer, author, schedule, check, detail };
      events.publish({ type: "edited", kind: "silence", ...edit });
      const by = { origin, signer, author: author && authorRecord(author) };
      trust.silenceChanged({ change, silence: name, detail, ...by });
      const { kind, nodes, target: where } = silence;
      if (change !== "removed" || kind !== "maintenance") return;
      if (matchesTarget({ nodes, where }, common.members.asTarget())) onMaintenanceEnd();
    },
  });
}

/** Starts the schedules and the fleet. Raises `StoreError` and `WireError`. */
export function startWatching(
  { node, events, common, resources: { name, runtime, trust } }: Core,
  batches: Batches,
  forgotten: { readonly names: readonly string[] },
  { silences, drains }: { readonly silences: Silences; readonly drains: Drains },
): { readonly schedules: Schedules; readonly fleet: Fleet } {
  logRepairs(events, common.log);
  batches.runs.silences = () => silences.own("repairs").filter((each) => coversMember(each, name));
  const schedules = new Schedules({
    ...common,
    trust,
    runner: batches.runner,
    detached: batches.detached,
    fill: (checks) => fillChecks(checks, batches.values()),
    holdsRepairs: (schedule, check) =>
      drains.of(name)?.isChanging || silences.matches({ node: name, schedule, check }),
    isAccepted: (schedule, check) => silences.matches({ node: name, schedule, check }, "accept"),
    publish: (event) => events.publish(event),
    endActions: runtime.endActions,
    isForgotten: (member) => forgotten.names.includes(member),
    host: runtime.host,
    bootId: runtime.machine?.bootId,
  });
  const fleet = new Fleet({
    ...common,
    peers: node.peers,
    self: common.members.asTarget,
    unjoinedPeers: () => node.unjoinedPeers().map(formatPeer),
    drainOf: (member) => drains.of(member),
    accepted: () => silences.own("accept"),
    schedules,
  });
  for (const type of STATUS_EVENTS) events.on(type, (event) => fleet.notice(event));
  events.on("member_changed", ({ name }) => fleet.memberChanged(name));
  events.on("edited", (edit) => fleet.edited(edit));
  return { schedules, fleet };
}
