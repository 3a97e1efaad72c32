/**
 * Authenticates requests, by a bearer token or by the cookie of a session. A session begins with a
 * token or with the code of a link, and has the role of that token.
 * @module
 */
import { type Caller, type Role, roleRefusal } from "../../operations/security/tokens/caller.ts";
import { type Context, deleteCookie, getCookie, setCookie } from "../../base/npm/hono.ts";
import type { HttpContext, Visitor } from "./context.ts";
import { HttpError } from "./errors.ts";
import { LINK_MS, SESSION_MS } from "./limits.ts";
import { hashOf, IssuedSecrets } from "./secrets.ts";
import { parseNamedToken, UNSIGNED_TOKEN } from "../../operations/security/tokens/named_token.ts";

/** The credential that starts a session. */
export type Credential = ({ readonly code: string } | { readonly token: string }) & {
  readonly wall: boolean;
};

/** The links and sessions of one daemon. Its sessions outlive a restart. */
export class LoginSessions {
  readonly #context: HttpContext;
  readonly #links: IssuedSecrets;
  readonly #sessions: IssuedSecrets;
  /** The name of the cookie. Browsers share cookies across ports, so each daemon uses a different name. */
  readonly #cookie: string;

  /** Raises `StoreError`. */
  constructor(context: HttpContext) {
    const { clock, random, node, settings, tokens, sessions: records } = context;
    this.#context = context;
    this.#links = new IssuedSecrets({ clock, random, tokens, lifetimeMs: LINK_MS });
    this.#sessions = new IssuedSecrets({ clock, random, tokens, records, lifetimeMs: SESSION_MS });
    this.#cookie = `gossipcheck_${hashOf(`${node}:${settings.port}`).slice(0, 8)}`;
  }

  /** A single-use login link. The code is in the URL fragment, so that no server or proxy can log it. */
  link(caller: Caller): { readonly url: string; readonly expiresAtMs: number } {
    const { secret, expiresAtMs } = this.#links.issue(caller);
    return { url: `${this.#context.settings.url}#login=${secret}`, expiresAtMs };
  }

  /** The sender of a request. Raises `HttpError`. */
  authenticate(c: Context, needed: Role = "view"): Visitor {
    const header = c.req.header("authorization") ?? "";
    // Ignore other authentication schemes, which are meant for a reverse proxy.
    const token = /^Bearer(?: +(.*))?$/i.exec(header);
    if (token !== null) {
      const caller = this.#callerOf(token[1] ?? "", needed);
      return { caller, isValid: () => !caller.revoked?.aborted };
    }
    const id = getCookie(c, this.#cookie);
    const visitor = id === undefined ? undefined : this.#visitorOf(id);
    if (visitor !== undefined) return visitor;
    if (id !== undefined) this.#mustHaveTokens();
    const what = id === undefined ? "this needs a token" : "the session has ended";
    throw new HttpError(
      "unauthorized",
      `${what}: send "Authorization: Bearer TOKEN", or open the link that "gcheck ui" prints`,
    );
  }

  /**
   * Starts a session that replaces the request's current session, and sets the cookie. Raises `HttpError`.
   */
  logIn(c: Context, credential: Credential): Visitor {
    const caller = "token" in credential
      ? this.#callerOf(credential.token)
      : this.#links.take(credential.code)?.caller;
    if (caller === undefined) {
      throw new HttpError(
        "unauthorized",
        'the link was already used or has expired: run "gcheck ui" again',
      );
    }
    this.#sessions.take(getCookie(c, this.#cookie) ?? "");
    const { secret, expiresAtMs } = this.#sessions.issue(caller, { isWall: credential.wall });
    const { settings, clock, log } = this.#context;
    setCookie(c, this.#cookie, secret, {
      httpOnly: true,
      sameSite: "Strict",
      secure: settings.tls || (c.req.header("origin") ?? "").startsWith("https:"),
      path: this.#pathOf(c),
      maxAge: Math.round((expiresAtMs - clock.wallMs()) / 1_000),
    });
    const visitor = this.#visitorOf(secret)!;
    const { token, role } = visitor.caller;
    log.write("info", "http_login", "began a session", { token, role });
    return visitor;
  }

  /** Ends the request's session, if it has one. */
  logOut(c: Context): void {
    this.#sessions.take(deleteCookie(c, this.#cookie, { path: this.#pathOf(c) }) ?? "");
  }

  /** The path of the cookie. Other applications behind the proxy of `-http-url` must not receive it. */
  #pathOf(c: Context): string {
    const url = URL.parse(this.#context.settings.url);
    const isThere = url !== null && url.origin === c.req.header("origin");
    return isThere ? url.pathname.replace(/[^/]*;.*/, "") : "/";
  }

  #mustHaveTokens(): void {
    if (!this.#context.tokens.isCatchingUp) return;
    throw new HttpError("busy", "this daemon has just started and has no tokens yet; try again");
  }

  #visitorOf(id: string): Visitor | undefined {
    const grant = this.#sessions.find(id);
    return grant && { ...grant, isValid: () => this.#sessions.find(id) !== undefined };
  }

  #callerOf(text: string, needed: Role = "view"): Caller {
    const { tokens } = this.#context;
    const caller = tokens.callerOf(text.trim());
    const refusal = caller && roleRefusal(caller, needed);
    if (refusal !== undefined) throw new HttpError("forbidden", refusal);
    if (caller !== undefined) return caller;
    this.#mustHaveTokens();
    const name = parseNamedToken(text.trim())?.name;
    if (name !== undefined && tokens.lacksSignature(name)) {
      throw new HttpError("unauthorized", `the token is not accepted ${UNSIGNED_TOKEN}`);
    }
    throw new HttpError(
      "unauthorized",
      'the token is wrong or was revoked, or has expired: see "gcheck token list"',
    );
  }
}
