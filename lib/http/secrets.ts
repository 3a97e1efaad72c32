/**
 * Random secrets that stand for a caller for a time: the codes of links, and the ids of sessions.
 * They are kept in memory only, and by their hashes, so that the time of a lookup reveals nothing.
 * @module
 */
import { createHash } from "node:crypto";
import type { Caller } from "../access/caller.ts";
import type { Clock, Random } from "../runtime/runtime.ts";
import { SESSIONS_PER_TOKEN_MAX } from "./limits.ts";

const SECRET_BYTES = 32;

/** What a secret stands for, until a Unix time. */
export interface Grant {
  readonly caller: Caller;
  readonly expiresAtMs: number;
}

/** Options of `Secrets`. */
export interface SecretsOptions {
  readonly lifetimeMs: number;
  readonly clock: Clock;
  readonly random: Pick<Random, "bytes">;
}

/** The secrets of one kind. No caller can evict those of another one. */
export class Secrets {
  readonly #options: SecretsOptions;
  /** By hash, the oldest first. */
  readonly #grants = new Map<string, Grant>();

  /** Starts without secrets. */
  constructor(options: SecretsOptions) {
    this.#options = options;
  }

  /** Makes a new secret, which is safe in a URL and in a cookie. */
  issue(caller: Caller): Grant & { readonly secret: string } {
    const { clock, random, lifetimeMs } = this.#options;
    const own: string[] = [];
    for (const [hash, grant] of this.#grants) {
      if (!this.#isValid(grant)) this.#grants.delete(hash);
      else if (grant.caller.token === caller.token) own.push(hash);
    }
    if (own.length >= SESSIONS_PER_TOKEN_MAX) this.#grants.delete(own[0]!);
    const secret = random.bytes(SECRET_BYTES).toBase64({
      alphabet: "base64url",
      omitPadding: true,
    });
    const grant = { caller, expiresAtMs: Math.floor(clock.wallMs()) + lifetimeMs };
    this.#grants.set(hashOf(secret), grant);
    return { ...grant, secret };
  }

  /** Undefined if the secret is unknown, has expired or was removed, or its token was revoked. */
  find(secret: string): Grant | undefined {
    const grant = this.#grants.get(hashOf(secret));
    return grant && this.#isValid(grant) ? grant : undefined;
  }

  /** Removes a secret, and returns what `find` would have. */
  take(secret: string): Grant | undefined {
    const grant = this.find(secret);
    this.#grants.delete(hashOf(secret));
    return grant;
  }

  #isValid({ caller, expiresAtMs }: Grant): boolean {
    return expiresAtMs > this.#options.clock.wallMs() && !caller.revoked?.aborted;
  }
}

/** SHA-256 in hexadecimal. */
export function hashOf(text: string): string {
  return createHash("sha256").update(text).digest("hex");
}
