/**
 * The tokens that a daemon accepts: its own token, and the named tokens of the cluster. Named tokens are a
 * replicated map, so a node that was down or cut off learns of a revocation by anti-entropy.
 *
 * Invariants:
 * - After startup, a daemon accepts no named token until it has synchronized that map with another member, or
 *   `CATCH_UP_MS` has passed. It does not wait if it has no stored tokens, or knows no members and no peers.
 * - Nodes store only the verifier of a named token, never its secret.
 * - When a token is revoked or expires, or its signer is no longer trusted, `Caller.revoked` aborts. That
 *   ends the token's sessions and open requests, except `put_entry`, which may be the revocation itself.
 * - An older daemon never accepts a token whose restrictions it cannot enforce (`token_entry.ts`).
 * @module
 */
import { Buffer } from "node:buffer";
import { createHash, timingSafeEqual } from "node:crypto";
import { WireError } from "../../../base/errors.ts";
import type { Entry } from "../../../gossip/replication/entry.ts";
import type { ReplicatedMap } from "../../../gossip/replication/replicated_map.ts";
import type { Replication } from "../../../gossip/replication/replication.ts";
import type { Clock, Timers } from "../../../base/platform/runtime.ts";
import { type Caller, OWNER, type Role } from "./caller.ts";
import { isTokenName, parseNamedToken, TOKEN_NAME_RULE, verifierOf } from "./named_token.ts";
import {
  decodeStoredToken,
  type StoredToken,
  TOKEN_NAMES_MAX,
  type TokenInfo,
  TOKENS,
} from "./token_entry.ts";

/** How long a daemon that has started waits for the revocations that it may have missed. */
export const CATCH_UP_MS = 30_000;

/** How often a token in use is compared with the wall clock, which may be set or may jump. */
const EXPIRY_POLL_MS = 60_000;

/** A token was created or revoked. */
export interface TokenChange {
  readonly change: "created" | "revoked";
  readonly name: string;
  /** Of a token that was created. */
  readonly role?: Role;
  /** The node through which it was changed. */
  readonly origin: string;
  /** The name of the trusted key that signed the change. */
  readonly signer?: string;
}

export interface TokensOptions {
  /** The daemon's own token; undefined if it has none. */
  readonly own: Uint8Array | undefined;
  readonly replication: Pick<Replication, "map" | "synced">;
  /** Whether the node knows no other member and no peer. */
  readonly isAlone: () => boolean;
  /** Why the node accepts no named token at all; undefined if it does. */
  readonly refusal: string | undefined;
  /** Judges an entry by the trusted keys as they are now. */
  readonly judge: (
    entry: Entry,
  ) => { readonly refusal?: { readonly reason: string }; readonly signer?: string };
  /** Called with each change, from this node or from another. */
  readonly onChange: (change: TokenChange) => void;
  readonly clock: Clock;
  readonly timers: Timers;
}

/** A named token that the daemon accepts. */
export interface ValidToken {
  readonly verifier: StoredToken;
  /** The caller that has proven the token. */
  readonly caller: Caller;
}

/** Authenticates the callers of one daemon. */
export class Tokens {
  readonly #options: TokensOptions;
  readonly #map: ReplicatedMap;
  /** Until this time, the stored tokens may include revoked ones. */
  readonly #uncertainUntilMs: number;
  /** The tokens that have been looked up and are still valid, by name. */
  readonly #inUse = new Map<string, ValidToken & { readonly revoke: () => void }>();

  /** Opens the map. Raises `StoreError` and `WireError`. */
  constructor(options: TokensOptions) {
    this.#options = options;
    this.#map = options.replication.map({
      name: TOKENS,
      maxKeys: TOKEN_NAMES_MAX,
      byOperators: true,
      refusal: (entry) => options.refusal ?? problemOf(entry),
    });
    const holdsAny = this.#map.entries().some(({ value }) => value !== undefined);
    this.#uncertainUntilMs = holdsAny ? options.clock.nowMs() + CATCH_UP_MS : -Infinity;
    this.#map.onChange((entry) => {
      const { key: name, value, writer: origin } = entry;
      this.#revoke(name);
      const { signer } = options.judge(entry);
      const change = value
        ? { change: "created", name, role: decodeStoredToken(value).role } as const
        : { change: "revoked", name } as const;
      options.onChange({ ...change, origin, ...(signer !== undefined && { signer }) });
    });
  }

  /** Whether the daemon accepts no named token yet, because it may have missed a revocation. */
  get isCatchingUp(): boolean {
    const { replication, isAlone, clock } = this.#options;
    return !replication.synced && clock.nowMs() < this.#uncertainUntilMs && !isAlone();
  }

  /** The token with a name; undefined if the daemon does not accept one now. */
  find(name: string): ValidToken | undefined {
    if (this.isCatchingUp) return undefined;
    const known = this.#inUse.get(name);
    if (known !== undefined && this.#leftMs(known.verifier) > 0) return known;
    this.#revoke(name);
    const entry = this.#map.get(name);
    if (entry?.value === undefined || this.#refusal(entry) !== undefined) return undefined;
    const verifier = decodeStoredToken(entry.value);
    const revocation = new AbortController();
    const { role, paths } = verifier;
    const caller = { token: name, role, ...(paths && { paths }), revoked: revocation.signal };
    this.#inUse.set(name, { verifier, caller, revoke: () => revocation.abort() });
    if (verifier.expiresAtMs !== undefined) this.#watchExpiry(name, verifier);
    return this.#inUse.get(name);
  }

  /** Whether the newest version of a token is refused because no trusted key has signed it. */
  lacksSignature(name: string): boolean {
    const offered = this.#map.listDistrusted().find(({ key }) => key === name);
    if (offered !== undefined) return offered.value !== undefined;
    const held = this.#map.get(name);
    return held?.value !== undefined && this.#options.judge(held).refusal !== undefined;
  }

  /** The caller that presents the text of a token, named or the daemon's own; undefined if it is not valid. */
  callerOf(text: string): Caller | undefined {
    const named = parseNamedToken(text);
    if (named === undefined) return this.#isOwn(text) ? OWNER : undefined;
    const found = this.find(named.name);
    const isValid = found && timingSafeEqual(verifierOf(named).storedKey, found.verifier.storedKey);
    return isValid ? found.caller : undefined;
  }

  /**
   * Returns the caller for a named token, or for the daemon's own token if `name` is undefined. The stamp
   * changes when the token is replaced. Returns undefined if the daemon does not currently accept the token.
   */
  stamped(
    name: string | undefined,
  ): { readonly caller: Caller; readonly stamp: string } | undefined {
    const found = name === undefined ? undefined : this.find(name);
    if (name !== undefined && found === undefined) return undefined;
    const key = found?.verifier.storedKey ?? this.#options.own ?? "";
    const stamp = createHash("sha256").update("stamp").update(key).digest("hex");
    return { caller: found?.caller ?? OWNER, stamp };
  }

  /** The named tokens that are not revoked, in the order of their names. */
  list(): TokenInfo[] {
    return this.#map.entries().flatMap((entry) => {
      if (entry.value === undefined) return [];
      const { storedKey: _stored, serverKey: _server, ...grant } = decodeStoredToken(entry.value);
      const refusal = this.#refusal(entry);
      return [{ name: entry.key, ...grant, ...(refusal && { refusal }) }];
    }).sort((a, b) => a.name < b.name ? -1 : 1);
  }

  /** Ends the tokens whose signer is no longer trusted: call it after the trusted keys have changed. */
  reconsider(): void {
    for (const name of this.#inUse.keys()) {
      if (this.#refusal(this.#map.get(name)!) !== undefined) this.#revoke(name);
    }
  }

  #leftMs({ expiresAtMs = Infinity }: StoredToken): number {
    return expiresAtMs - this.#options.clock.wallMs();
  }

  /** Ends the connections and sessions of a token when it expires. */
  #watchExpiry(name: string, token: StoredToken): void {
    if (this.#inUse.get(name)?.verifier !== token) return;
    const leftMs = this.#leftMs(token);
    if (leftMs <= 0) return this.#revoke(name);
    const again = () => this.#watchExpiry(name, token);
    this.#options.timers.after(Math.min(leftMs, EXPIRY_POLL_MS), again);
  }

  #revoke(name: string): void {
    const token = this.#inUse.get(name);
    this.#inUse.delete(name);
    token?.revoke();
  }

  #refusal(entry: Entry): string | undefined {
    if (entry.value && this.#leftMs(decodeStoredToken(entry.value)) <= 0) return "it has expired";
    return this.#options.refusal ?? this.#options.judge(entry).refusal?.reason;
  }

  #isOwn(text: string): boolean {
    const { own } = this.#options;
    return own !== undefined && text.length === 2 * own.length && /^[0-9a-f]+$/i.test(text) &&
      timingSafeEqual(Buffer.from(text, "hex"), own);
  }
}

function problemOf({ key, value }: Entry): string | undefined {
  if (!isTokenName(key)) return `the name of a token has ${TOKEN_NAME_RULE}`;
  try {
    if (value !== undefined) decodeStoredToken(value);
    return undefined;
  } catch (error) {
    if (error instanceof WireError) return error.message;
    throw error;
  }
}
