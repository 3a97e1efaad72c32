/**
 * The frame of the web UI: navigation, the connection state, dialogs, notices, and the view that the URL
 * selects.
 * @module
 */
import {
  Fragment,
  h,
  useEffect,
  useMemo,
  useRef,
  useState,
  type VNode,
} from "../../../base/npm/preact.ts";
import type { SessionRecord } from "../api/types.ts";
import { Connection } from "./data/connection.ts";
import { describeError } from "./data/request.ts";
import { href, type PageQuery, parseRoute, type Route } from "./data/route.ts";
import { ScrollPositions } from "./data/scroll.ts";
import { SHELL, type Shell, useConnectionState, useShell } from "./data/shell.ts";
import { FleetStatus } from "./data/status.tsx";
import { useClusterTitle } from "./data/tab.ts";
import { toggleTheme } from "./data/theme.ts";
import { Empty, Heading } from "./parts/layout.tsx";
import { Mark } from "./parts/marks.tsx";
import { Clock } from "./parts/time.tsx";
import { BatchView } from "./views/batch.tsx";
import { BatchesView } from "./views/batches.tsx";
import { ChangesView } from "./views/changes.tsx";
import { CheckView } from "./views/check.tsx";
import { GridView } from "./views/grid.tsx";
import { HistoryView } from "./views/history.tsx";
import { MemberView } from "./views/member.tsx";
import { MembersView } from "./views/members.tsx";
import { Overview } from "./views/overview.tsx";
import { ScheduleView } from "./views/schedule.tsx";
import { SchedulesView } from "./views/schedules.tsx";
import { DeploymentsView, DeploymentView } from "./views/deployments.tsx";

/** The time for which the result of an action that succeeded is shown. */
const NOTICE_MS = 6_000;

const CONNECTION_LABELS = { live: "Live from", waiting: "Connecting to", lost: "Lost" };

/** The tabs. Those that have a filter get the last one. */
const TABS = [
  { view: "", label: "Overview", hasFilter: true },
  { view: "members", label: "Members", hasFilter: true },
  { view: "grid", label: "Grid", hasFilter: true },
  { view: "schedules", label: "Schedules", hasFilter: false },
  { view: "deployments", label: "Deployments", hasFilter: false },
  { view: "batches", label: "Batches", hasFilter: false },
  { view: "changes", label: "Changes", hasFilter: true },
  { view: "history", label: "History", hasFilter: true },
];

/** The web UI of a logged-in user. `onEnd` is called with the reason when the session ends. */
export function App(
  { session, onEnd }: { session: SessionRecord; onEnd: (reason: string) => void },
): VNode {
  const [route, setRoute] = useState(() => parseRoute(location.hash));
  const [dialog, showDialog] = useState<VNode | undefined>(undefined);
  const [notice, setNotice] = useState<{ text: string; kind: string } | undefined>(undefined);
  const shell = useMemo((): Shell => ({
    session,
    connection: new Connection(session.now, () => onEnd("The session has ended.")),
    showDialog,
    notify: (text, kind) => setNotice({ text, kind }),
  }), [session]);
  const main = useRef<HTMLElement>(null);
  const [positions] = useState(() => new ScrollPositions());
  const viewKey = href({ ...route, query: {} });
  useEffect(() => shell.connection.start(), [shell]);
  useEffect(() => {
    const follow = () => {
      positions.leave();
      setRoute(parseRoute(location.hash));
    };
    addEventListener("hashchange", follow);
    return () => removeEventListener("hashchange", follow);
  }, []);
  useEffect(() => {
    showDialog(undefined);
    positions.restore();
    main.current?.focus({ preventScroll: true });
  }, [viewKey]);
  useEffect(() => {
    if (notice?.kind !== "done") return undefined;
    const timer = setTimeout(() => setNotice(undefined), NOTICE_MS);
    return () => clearTimeout(timer);
  }, [notice]);
  const logOut = () =>
    shell.connection.request("session", { method: "DELETE" }).then(
      () => onEnd("You have logged out."),
      (error) => shell.notify(describeError(error), "problem"),
    );
  return (
    <SHELL.Provider value={shell}>
      <Header route={route} onLogOut={logOut} />
      <FleetStatus>
        <main ref={main} tabIndex={-1} key={viewKey}>{viewOf(route)}</main>
      </FleetStatus>
      {dialog}
      <div class="notices" role="status">
        {notice && (
          <p class="notice">
            <Mark tone={notice.kind === "done" ? "pass" : "warning"} />
            <span>{notice.text}</span>
            <button type="button" class="link" onClick={() => setNotice(undefined)}>Dismiss</button>
          </p>
        )}
      </div>
    </SHELL.Provider>
  );
}

function Header({ route, onLogOut }: { route: Route; onLogOut: () => void }): VNode {
  const { session, connection } = useShell();
  const state = useConnectionState(connection);
  const filter = useRef<PageQuery>({});
  if (
    route.name === undefined && TABS.some(({ view, hasFilter }) => hasFilter && view === route.view)
  ) {
    const { target, nodes, text } = route.query;
    filter.current = { target, nodes, text };
  }
  useClusterTitle(session.cluster);
  return (
    <header>
      <div class="bar">
        <a class="brand" href="#/">
          <img src="assets/icon.svg" alt="" width="24" height="24" />
          <span title={session.cluster && `The cluster ${session.cluster}`}>
            {session.cluster ?? "gossipcheck"}
          </span>
        </a>
        <nav aria-label="Views">
          {TABS.map(({ view, label, hasFilter }) => (
            <a
              key={view}
              href={href({ view, query: hasFilter ? filter.current : {} })}
              aria-current={view === route.view ? "page" : undefined}
            >
              {label}
            </a>
          ))}
        </nav>
        <span
          class={`connection ${state}`}
          title={`Served by ${session.node}, version ${session.version}, for the token ` +
            `${session.name} with ${session.role} permissions`}
        >
          <span class="verb">{CONNECTION_LABELS[state]} {session.node}</span> as {session.name}
        </span>
        <button type="button" class="theme" aria-label="Change the theme" onClick={toggleTheme} />
        <button type="button" class="link" onClick={onLogOut}>Log out</button>
      </div>
      {state === "lost" && (
        <p class="lost-banner" role="alert">
          <strong>The daemon on {session.node} is unreachable.</strong>{" "}
          The data below is stale: the last contact was at{" "}
          <Clock at={connection.heardAtMs} />. Reconnecting…
        </p>
      )}
    </header>
  );
}

function viewOf(route: Route): VNode {
  const { view, name, check } = route;
  if (view === "check" && name && check) {
    return <CheckView name={name} check={check} route={route} />;
  }
  switch (view) {
    case "":
      return <Overview route={route} />;
    case "members":
      return name ? <MemberView name={name} route={route} /> : <MembersView route={route} />;
    case "grid":
      return <GridView route={route} />;
    case "schedules":
      return name ? <ScheduleView name={name} route={route} /> : <SchedulesView route={route} />;
    case "deployments":
      return name ? <DeploymentView id={name} /> : <DeploymentsView />;
    case "batches":
      return name ? <BatchView id={name} /> : <BatchesView />;
    case "changes":
      return <ChangesView route={route} />;
    case "history":
      return <HistoryView route={route} />;
    default:
      return (
        <>
          <Heading title="Page not found" />
          <Empty>
            There is no page at this address. <a href="#/">See the overview.</a>
          </Empty>
        </>
      );
  }
}
