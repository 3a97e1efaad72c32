/**
 * The status of the fleet. It is read once for the browser's tab and for the view.
 * @module
 */
import type { StatusRecord } from "../../../../model/views/records/fleet_records.ts";
import { statusHeadline } from "../../../../model/views/fleet/headline.ts";
import {
  type ComponentChildren,
  createContext,
  h,
  useContext,
  useEffect,
  useMemo,
  type VNode,
} from "../../../../base/npm/preact.ts";
import { matchesPattern } from "../../../../model/node_patterns.ts";
import type { HostsRecord } from "../../api/types.ts";
import { checksOf } from "../model/cells.ts";
import { type ApiResource, useResource } from "./resource.ts";
import { type PageQuery, withQuery } from "./route.ts";
import { useConnectionState, useShell } from "./shell.ts";
import { showState } from "./tab.ts";

/** The interval at which a hidden tab, which has no stream of events, reads the status. */
const HIDDEN_POLL_MS = 20_000;
/** Querying the hosts contacts every member, so it is done at most this often. */
const HOSTS_PAUSE_MS = 30_000;
const PATH = "status?passing=false";
const TOPICS = ["status", "members", "schedules", "silences"] as const;
const LOST = { tone: "unknown", text: "Not connected" } as const;

const FLEET = createContext<ApiResource<StatusRecord>>({ stale: false });

/** Reads the status of all members for `useStatus`, and shows it in the browser's tab. */
export function FleetStatus({ children }: { children?: ComponentChildren }): VNode {
  const { connection } = useShell();
  const isLost = useConnectionState(connection) === "lost";
  const { data, error, stale } = useResource<StatusRecord>(PATH, TOPICS);
  useEffect(() => {
    const showsStaleData = stale && !document.hidden;
    if (isLost || error || showsStaleData) showState(LOST);
    else if (data && !stale) showState(statusHeadline(data));
  }, [isLost, data, error, stale]);
  useEffect(() => {
    const poll = () =>
      connection.request<StatusRecord>(PATH).then(statusHeadline, () => LOST).then(showState);
    const timer = setInterval(() => document.hidden && poll(), HIDDEN_POLL_MS);
    return () => {
      clearInterval(timer);
      showState(LOST);
    };
  }, [connection]);
  const resource = useMemo(() => ({ data, error, stale }), [data, error, stale]);
  return <FLEET.Provider value={resource}>{children}</FLEET.Provider>;
}

/** The status of the members that `target` and `nodes` of a query select. */
export function useStatus({ target, nodes }: PageQuery): ApiResource<StatusRecord> {
  const path = target || nodes ? withQuery("status", { passing: "false", target, nodes }) : "";
  const all = useContext(FLEET);
  const selected = useResource<StatusRecord>(path, TOPICS);
  return path === "" ? all : selected;
}

/**
 * The status of one check, with its output on some members. That takes seconds if one of them does not answer, so
 * until then it is the status of all checks.
 */
export function useCheckStatus(schedule: string, check: string): ApiResource<StatusRecord> {
  const { data: all, stale } = useContext(FLEET);
  const own = useResource<StatusRecord>(withQuery("status", { schedule, check }), TOPICS);
  if (own.data !== undefined || own.error !== undefined || all === undefined) return own;
  const isKnown = all.schedules.some((each) =>
    each.name === schedule && checksOf(each).some(({ name }) => name === check)
  );
  const silences = all.silences?.filter((each) => matchesPattern(each.check ?? "*", check));
  const nodes = all.nodes.filter(({ schedules }) => schedules.includes(schedule));
  return isKnown ? { data: { ...all, nodes, ...silences && { silences } }, stale } : own;
}

/** The members that `target` and `nodes` of a query select, with their uptime and pending updates. */
export function useHosts({ target, nodes }: PageQuery): ApiResource<HostsRecord> {
  return useResource(withQuery("hosts", { target, nodes }), ["status", "members"], {
    pauseMs: HOSTS_PAUSE_MS,
  });
}
