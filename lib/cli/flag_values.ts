/**
 * The kinds of values that only flags of `gcheck` take.
 * @module
 */
import { formatAddress, type HostPort, splitHostPort } from "../base/address.ts";
import { UsageError } from "../base/errors.ts";
import { utf8Length } from "../base/utf8.ts";
import { CONFINED_PATHS_MAX_BYTES } from "../model/confined_paths.ts";
import {
  DEFAULT_CLIENT_PORT,
  DEFAULT_CLIENT_TLS_PORT,
  ROLLOUT_MAX_FAILURES_MAX,
} from "../base/limits.ts";
import type { ValueKind } from "../base/flags/flag_table.ts";
import { integerBetween, REMOTE_ADDRESS } from "../base/flags/value_kinds.ts";
import { type Amount, parseAmount } from "../model/amount.ts";
import { parseNodePatterns } from "../model/node_patterns.ts";
import type { RolloutOptions } from "../model/progress.ts";
import { STAGE_SIZES_MAX } from "../model/stage_sizes.ts";
import { parseSince, type Since } from "../model/views/since.ts";
import {
  formatSshDestination,
  parseSshDestination,
  type SshDestination,
} from "./ssh/destination.ts";

/** Any string. */
export function anyText(placeholder: string): ValueKind<string> {
  return { placeholder, parse: (text) => text };
}

/** A string that matches `pattern`. `expected` describes it in the error. */
export function matching(
  placeholder: string,
  pattern: RegExp,
  expected: string,
): ValueKind<string> {
  return {
    placeholder,
    parse(text) {
      if (pattern.test(text)) return text;
      throw new UsageError(`bad value ${JSON.stringify(text)}: expected ${expected}`);
    },
  };
}

/** A string of 1 to `maxBytes` bytes. */
export function textUpTo(maxBytes: number, placeholder: string): ValueKind<string> {
  return {
    placeholder,
    parse: (text) => {
      const bytes = utf8Length(text);
      if (bytes > 0 && bytes <= maxBytes) return text;
      throw new UsageError(`it is ${bytes} bytes long; expected 1 to ${maxBytes}`);
    },
  };
}

/** An age such as `7d`, or a time. */
export const SINCE: ValueKind<Since> = { placeholder: "AGE|TIME", parse: parseSince };

/** The address of a daemon. */
export interface ServerAddress extends HostPort {
  /** Present for the daemon's port with TLS. */
  readonly tls?: true;
  /** Present if the daemon is reached through `ssh`. The port is then that of the daemon on its member. */
  readonly ssh?: SshDestination;
}

/** The address as `-server` takes it. */
export function formatServer(server: ServerAddress): string {
  if (server.ssh) return formatSshDestination(server.ssh);
  return `${server.tls ? "tls://" : ""}${formatAddress(server)}`;
}

/** Whether any daemon of the settings is reached through `ssh`. */
export function usesSsh(
  { server, servers = [server] }: {
    readonly server: ServerAddress;
    readonly servers?: readonly ServerAddress[];
  },
): boolean {
  return servers.some(({ ssh }) => ssh !== undefined);
}

/** `web-1`, `web-1:5924`, `tls://web-1` or `ssh://admin@web-1`. */
export const SERVER_ADDRESS: ValueKind<ServerAddress> = {
  placeholder: "ADDRESS",
  parse: (text, earlier) => {
    const [, scheme, rest = text] = /^(\w+):\/\/(.*)$/s.exec(text) ?? [];
    const shown = JSON.stringify(text);
    if (scheme === "ssh") {
      const ssh = parseSshDestination(rest);
      return { hostname: ssh.hostname, port: DEFAULT_CLIENT_PORT, ssh };
    }
    if (scheme !== undefined && scheme !== "tls") {
      throw new UsageError(
        `${shown} has an unknown scheme: expected ssh://HOST, tls://HOST, or HOST`,
      );
    }
    // The resolver would read a bare port number as an IPv4 address.
    const isPort = /^\d+$/.test(rest);
    const defaultPort = scheme ? DEFAULT_CLIENT_TLS_PORT : DEFAULT_CLIENT_PORT;
    const address = formatAddress(splitHostPort(rest, isPort ? {} : { defaultPort }));
    return { ...REMOTE_ADDRESS.parse(address, earlier), ...(scheme && { tls: true }) };
  },
};

/** The value of `-cluster`: names of cluster files without their extension, or patterns as in `-nodes`. */
export const CLUSTER_NAME: ValueKind<string> = {
  placeholder: "NAME,…",
  parse: (text) => {
    const isList = /^[\w.*?[\]-]+(, ?[\w.*?[\]-]+)*$/.test(text);
    const isName = (name: string) => /^[\w*?][\w.*?-]{0,63}$/.test(name);
    if (isList && parseNodePatterns(text).every(isName)) return text;
    throw new UsageError(
      "bad name: expected up to 64 letters, digits, dots, hyphens and underscores, or several " +
        "names or patterns between commas",
    );
  },
};

/** `10` members, or `10%` of them. */
export const AMOUNT_FLAG: ValueKind<Amount> = { placeholder: "N|N%", parse: parseAmount };

/** A number of members, or a percentage of them. */
export type FailureLimit = number | { readonly percent: number };

/** The value of `-batch-size`: `10`, `10%`, or a list such as `1,10%,50%`. */
export const STAGE_SIZES: ValueKind<readonly Amount[]> = {
  placeholder: "N|N%,…",
  parse: (text) => {
    const sizes = text.split(",").map(parseAmount);
    if (sizes.length <= STAGE_SIZES_MAX) return sizes;
    throw new UsageError(`${sizes.length} sizes; maximum ${STAGE_SIZES_MAX}: the last one repeats`);
  },
};

const FAILURE_COUNT = integerBetween({ least: 0, most: ROLLOUT_MAX_FAILURES_MAX });

/** The value of `-max-failures`: `2` or `10%`. */
export const FAILURE_LIMIT: ValueKind<FailureLimit> = {
  placeholder: "N|N%",
  parse: (text, earlier) => {
    if (!text.endsWith("%")) return FAILURE_COUNT.parse(text, earlier);
    const percent = Number(/^\d+(\.\d+)?(?=%$)/.exec(text)?.[0]);
    if (percent <= 100) return { percent };
    throw new UsageError(`${JSON.stringify(text)} is not a valid percentage; expected 0% to 100%`);
  },
};

/** The roll-out options for the flags. */
export function rolloutOptions(
  sizes: readonly Amount[],
  limit: FailureLimit,
  delayMs: number | undefined,
): RolloutOptions {
  return {
    size: sizes.at(-1)!,
    maxFailures: typeof limit === "number" ? limit : 0,
    ...(typeof limit !== "number" && { maxFailuresPercent: limit.percent }),
    ...(sizes.length > 1 && { firstSizes: sizes.slice(0, -1) }),
    ...(delayMs ? { delayMs } : {}),
  };
}

/** The value of `-max-failures` for a schedule. Raises `UsageError` for a percentage. */
export function failureCount(limit: FailureLimit): number {
  if (typeof limit === "number") return limit;
  throw new UsageError(
    `flag -max-failures is ${limit.percent}%; a schedule needs a number of members`,
  );
}

/** The paths of a token, separated by commas. */
export const TOKEN_PATHS: ValueKind<readonly string[]> = {
  placeholder: "PATH,…",
  parse: (text) =>
    limitedPaths(
      text.split(",").map((path) => {
        if (/^(?:\/(?!\.\.?(?:\/|$))[^/*?]+)*\/?$/.test(path) && path !== "") {
          return path.replace(/(?<=.)\/$/, "");
        }
        throw new UsageError(
          `bad path ${JSON.stringify(path)}: expected an absolute path without wildcards and ` +
            '"..", such as /var/log',
        );
      }),
    ),
  join: (lists) => limitedPaths(lists.flat()),
};

function limitedPaths(paths: readonly string[]): readonly string[] {
  const bytes = utf8Length(paths.join());
  if (bytes <= CONFINED_PATHS_MAX_BYTES) return paths;
  throw new UsageError(`the paths are ${bytes} bytes long; maximum ${CONFINED_PATHS_MAX_BYTES}`);
}
