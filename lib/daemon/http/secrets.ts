/**
 * Random, expiring secrets that identify a caller: the codes of login links, and session ids. Only their
 * hashes are stored, so that neither the disk nor the timing of a lookup reveals a secret.
 * @module
 */
import { createHash } from "node:crypto";
import type { Caller } from "../../operations/security/tokens/caller.ts";
import type { Tokens } from "../../operations/security/tokens/tokens.ts";
import {
  boolean,
  count,
  type Decoded,
  encodeMessage,
  optional,
  record,
  text,
  tryDecode,
} from "../../base/msgpack_codec.ts";
import type { Records } from "../../base/platform/records.ts";
import type { Clock, Random } from "../../base/platform/runtime.ts";
import { SESSIONS_PER_TOKEN_MAX, WALL_SESSION_MS } from "./limits.ts";

const SECRET_BYTES = 32;

/** The caller that a secret identifies, and the Unix time at which it expires. */
export interface Grant {
  readonly caller: Caller;
  readonly expiresAtMs: number;
}

/** A stored grant. It is valid only while its token has the same stamp, so replacing the token ends it. */
type Kept = Decoded<typeof KEPT>;
const KEPT = record({
  token: optional(text({ max: 256 })),
  stamp: text({ max: 64 }),
  isWall: boolean,
  expiresAtMs: count(),
});

export interface SecretsOptions {
  readonly lifetimeMs: number;
  readonly tokens: Pick<Tokens, "stamped" | "isCatchingUp">;
  /** Where the secrets are stored. If absent, they are lost when the daemon stops. */
  readonly records?: Records;
  readonly clock: Clock;
  readonly random: Pick<Random, "bytes">;
}

/**
 * The secrets of one kind. Each token has its own limit, so one caller cannot evict another caller's secrets.
 */
export class IssuedSecrets {
  readonly #options: SecretsOptions;
  /** By hash, the first to expire first. */
  readonly #grants: Map<string, Kept>;

  /** Raises `StoreError`. */
  constructor(options: SecretsOptions) {
    this.#options = options;
    const stored = (options.records?.list() ?? []).flatMap(([hash, bytes]) => {
      const kept = tryDecode(KEPT, bytes);
      return kept ? [[hash, kept] as const] : [];
    });
    this.#grants = new Map(stored.sort(([, a], [, b]) => a.expiresAtMs - b.expiresAtMs));
  }

  /**
   * Creates a secret that is safe to use in a URL or cookie. A secret for a wall display has only `view`
   * permissions.
   */
  issue({ token }: Caller, { isWall = false } = {}): { secret: string; expiresAtMs: number } {
    const { clock, random, lifetimeMs, tokens } = this.#options;
    const own: string[] = [];
    for (const [hash, kept] of this.#grants) {
      if (!this.#grantOf(kept) && !tokens.isCatchingUp) this.#set(hash, undefined);
      else if (kept.token === token && kept.isWall === isWall) own.push(hash);
    }
    if (own.length >= SESSIONS_PER_TOKEN_MAX) this.#set(own[0]!, undefined);
    const secret = random.bytes(SECRET_BYTES).toBase64({
      alphabet: "base64url",
      omitPadding: true,
    });
    const expiresAtMs = Math.floor(clock.wallMs()) + (isWall ? WALL_SESSION_MS : lifetimeMs);
    const stamp = tokens.stamped(token)?.stamp ?? "";
    this.#set(hashOf(secret), { token, stamp, isWall, expiresAtMs });
    return { secret, expiresAtMs };
  }

  /** Undefined if the secret is unknown, has expired or was removed, or its token was revoked. */
  find(secret: string): Grant | undefined {
    const kept = this.#grants.get(hashOf(secret));
    return kept && this.#grantOf(kept);
  }

  /** Removes a secret, and returns what `find` would have. */
  take(secret: string): Grant | undefined {
    const grant = this.find(secret);
    if (this.#grants.has(hashOf(secret))) this.#set(hashOf(secret), undefined);
    return grant;
  }

  #set(hash: string, kept: Kept | undefined): void {
    if (kept) this.#grants.set(hash, kept);
    else this.#grants.delete(hash);
    void this.#options.records?.put(hash, kept && encodeMessage(KEPT, kept));
  }

  #grantOf({ token, stamp, isWall, expiresAtMs }: Kept): Grant | undefined {
    const now = this.#options.tokens.stamped(token);
    if (now?.stamp !== stamp || expiresAtMs <= this.#options.clock.wallMs()) return undefined;
    return { caller: isWall ? { ...now.caller, role: "view" } : now.caller, expiresAtMs };
  }
}

/** SHA-256 in hexadecimal. */
export function hashOf(text: string): string {
  return createHash("sha256").update(text).digest("hex");
}
