/**
 * The entry point of the web UI, which runs in the browser. It shows the login form or the fleet.
 *
 * Invariants:
 * - All data comes from the public HTTP API, so the web UI shows nothing that the token cannot read.
 * - Every text and tooltip is escaped in one place, the `options.vnode` hook below.
 * - Data that may be out of date is marked as stale, and an old result is never shown as passing.
 * - URLs are relative, so the web UI works under a reverse proxy's path prefix.
 * - Relative times are computed from the daemon's clock, and not from the browser's.
 * @module
 */
/// <reference lib="dom" />
import { h, options, render, useEffect, useState, type VNode } from "../../../base/npm/preact.ts";
import type { SessionRecord } from "../api/types.ts";
import { App } from "./app.tsx";
import { ApiError, describeError, request } from "./data/request.ts";
import { withRange } from "./data/route.ts";
import { applyStoredTheme } from "./data/theme.ts";
import { escaped, shownText } from "./model/words.ts";
import { Login } from "./views/login.tsx";

/** The fragment of a link of `gcheck ui`, before its code. */
const LOGIN_PREFIX = "#login=";
/**
 * The storage key for the URL of the view that required a login. A link from `gcheck ui` opens that view,
 * even in another tab.
 */
const WANTED_KEY = "gossipcheck-wanted";
/** All tabs share one cookie, so each tab announces its login to the others. */
const LOGINS = new BroadcastChannel("gossipcheck-login");
/** The time until the next attempt to reach the daemon. */
const RETRY_MS = 2_000;

type Access =
  | { readonly type: "in"; readonly session: SessionRecord }
  | { readonly type: "out" | "unreachable"; readonly reason: string };

/** Logs in with the code of the URL, if it has one, or else asks for the session of the cookie. */
async function enter(): Promise<Access> {
  const { hash } = location;
  let reason = "";
  if (hash.startsWith(LOGIN_PREFIX)) {
    history.replaceState(null, "", localStorage.getItem(WANTED_KEY) ?? "#/");
    const body = { code: hash.slice(LOGIN_PREFIX.length) };
    await request("session", { method: "POST", body }).then(announceLogin, (error) => {
      reason = describeError(error);
    });
  }
  try {
    return { type: "in", session: await request<SessionRecord>("session") };
  } catch (error) {
    if (error instanceof ApiError && error.status === 401) return { type: "out", reason };
    return { type: "unreachable", reason: describeError(error) };
  }
}

function announceLogin(): void {
  LOGINS.postMessage("login");
}

function Root(): VNode | null {
  const [access, setAccess] = useState<Access>();
  const retry = () => enter().then(setAccess);
  useEffect(() => {
    retry();
    addEventListener("hashchange", () => location.hash.startsWith(LOGIN_PREFIX) && retry());
    LOGINS.addEventListener("message", retry);
  }, []);
  useEffect(() => {
    if (access?.type !== "unreachable") return undefined;
    const timer = setTimeout(retry, RETRY_MS);
    return () => clearTimeout(timer);
  }, [access]);
  useEffect(() => {
    if (access?.type === "in") localStorage.removeItem(WANTED_KEY);
    else if (access && location.hash.startsWith("#/")) {
      localStorage.setItem(WANTED_KEY, location.hash);
    }
  }, [access]);
  if (access === undefined) return null;
  const onLogin = () => {
    announceLogin();
    return retry();
  };
  if (access.type !== "in") return <Login reason={access.reason} onLogin={onLogin} />;
  // Requests that were still in flight may report the end of the same session again.
  const end = (reason: string) =>
    setAccess((now) => now === access ? { type: "out", reason } : now);
  const { session } = access;
  // With another token, nothing stays of what the previous one has read.
  return <App key={`${session.role} ${session.name}`} session={session} onEnd={end} />;
}

// Every text and tooltip passes through this hook, so that no view can forget to escape user input. Every link
// gets the time range here.
options.vnode = (vnode) => {
  const node = vnode as { props: string | { title?: unknown; href?: unknown } };
  if (typeof node.props === "string") {
    node.props = shownText(node.props);
    return;
  }
  const { title, href } = node.props;
  if (typeof title === "string") node.props.title = escaped(title);
  if (typeof href === "string") node.props.href = withRange(href, location.hash);
};
applyStoredTheme();
render(<Root />, document.getElementById("app")!);
