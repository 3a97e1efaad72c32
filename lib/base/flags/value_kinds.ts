/**
 * The kinds of values that flags take: placeholder, range and parser of each. A parser raises
 * `UsageError` or `AddressError` that says what was expected; `resolveSettings` puts the flag's name in
 * front.
 * @module
 */
import { type HostPort, isUnspecified, splitHostPort } from "../address.ts";
import { formatDuration, parseDuration } from "../duration.ts";
import { UsageError } from "../errors.ts";
import { parsePeer, type PeerEntry } from "../peers.ts";
import { LABEL_MAX_BYTES, NAME_MAX_BYTES, PATH_MAX_BYTES } from "../limits.ts";
import { literalPath, unexpandedPart } from "../paths.ts";
import { utf8Length } from "../utf8.ts";
import type { ValueKind } from "./flag_table.ts";
import { hasInvisible } from "../printable.ts";
import { parseSize } from "../byte_size.ts";

/** The bounds of a number, in its unit. */
export interface Range {
  /** Minimum, included. */
  readonly least: number;
  /** Maximum, included. */
  readonly most: number;
}

/** A whole number: `0`, `100`. */
export function integerBetween({ least, most }: Range): ValueKind<number> {
  const range = `${least} to ${most}`;
  return {
    placeholder: "N",
    range,
    parse: (text) => {
      const value = /^\d{1,15}$/.test(text) ? Number(text) : NaN;
      if (value >= least && value <= most) return value;
      throw new UsageError(`bad number ${JSON.stringify(text)}: expected ${range}`);
    },
  };
}

/** A duration with units, in milliseconds: `500ms`, `20s`, `1m30s`. */
export function durationBetween({ least, most }: Range): ValueKind<number> {
  const range = `${formatDuration(least)} to ${formatDuration(most)}`;
  return {
    placeholder: "DURATION",
    range,
    parse: (text) => {
      const durationMs = parseDuration(text);
      if (durationMs === undefined) {
        const shown = JSON.stringify(text);
        throw new UsageError(`bad duration ${shown}: expected one such as 500ms, 20s or 1m30s`);
      }
      if (durationMs >= least && durationMs <= most) return durationMs;
      throw new UsageError(`${text} is out of range: expected ${range}`);
    },
  };
}

/** A duration, or `never` for 0. */
export function durationOrNever(bounds: Range): ValueKind<number> {
  const duration = durationBetween(bounds);
  return {
    placeholder: "DURATION|never",
    range: `${duration.range}, or never`,
    parse: (text, earlier) => text === "never" ? 0 : duration.parse(text, earlier),
  };
}

/** One of the given words. */
export function oneOf<const T extends string>(
  words: readonly T[],
  options: { readonly placeholder: string },
): ValueKind<T> {
  return {
    placeholder: options.placeholder,
    choices: words,
    parse: (text) => {
      const found = words.find((word) => word === text);
      if (found !== undefined) return found;
      throw new UsageError(`bad value ${JSON.stringify(text)}: expected ${words.join(", ")}`);
    },
  };
}

/** An address to listen on: `host:port`, or `:port` for all interfaces; port 0 picks a free one. */
export const LISTEN_ADDRESS: ValueKind<HostPort> = {
  placeholder: "HOST:PORT",
  parse: (text) => splitHostPort(text),
};

/** An address that others can connect to: not a wildcard, and a port other than 0. */
export const REMOTE_ADDRESS: ValueKind<HostPort> = {
  placeholder: "HOST:PORT",
  parse: (text) => {
    const address = splitHostPort(text);
    const shown = JSON.stringify(text);
    if (address.hostname === "" || isUnspecified(address.hostname)) {
      throw new UsageError(`${shown} has no host: expected host:port`);
    }
    if (address.port === 0) throw new UsageError(`${shown} has port 0: expected 1 to 65535`);
    return address;
  },
};

/** Addresses of peers to join through; one without a port gets the port of `bind`. */
export const PEER_LIST: ValueKind<readonly PeerEntry[]> = {
  placeholder: "HOST[:PORT],…",
  parse: (text, { bind }: { readonly bind: HostPort }) =>
    listEntries(text).map((peer) => parsePeer(peer, bind.port)),
  join: (lists) => lists.flat(),
};

/** Words separated by commas, at least one. */
export function wordList(
  { placeholder, split = listEntries }: {
    readonly placeholder: string;
    readonly split?: (text: string) => readonly string[];
  },
): ValueKind<readonly string[]> {
  return {
    placeholder,
    parse: (text) => {
      const entries = split(text);
      if (entries.length > 0) return entries;
      throw new UsageError("the list is empty: expected at least one entry");
    },
    join: (lists) => lists.flat(),
  };
}

/** Names of environment variables that actions may get. */
export const VARIABLE_NAMES: ValueKind<readonly string[]> = {
  placeholder: "NAME,…",
  parse: (text) => {
    const names = listEntries(text);
    for (const name of names) {
      const shown = JSON.stringify(name);
      if (!/^[A-Za-z_]\w*$/.test(name)) {
        throw new UsageError(
          `${shown} is not a valid variable name: expected letters, digits and _`,
        );
      }
      if (/^(LD|DYLD)_/.test(name)) {
        throw new UsageError(`${shown} cannot be passed on: set it in the commands that need it`);
      }
    }
    return names;
  },
  join: (lists) => lists.flat(),
};

/** Variables of check files, each as `name=value`. The value may contain any characters. */
export const VARIABLE_VALUES: ValueKind<Readonly<Record<string, string>>> = {
  placeholder: "NAME=VALUE",
  parse: (text) => {
    const [, name, value = ""] = /^([A-Za-z_][\w-]*)=([^]*)$/.exec(text) ?? [];
    if (name !== undefined) return { [name]: value };
    throw new UsageError(`bad variable ${JSON.stringify(text)}: expected name=value`);
  },
  join: (variables) => {
    const names = variables.flatMap((each) => Object.keys(each));
    const twice = names.find((name, index) => names.indexOf(name) !== index);
    if (twice !== undefined) throw new UsageError(`variable ${twice} is given twice`);
    return Object.assign({}, ...variables);
  },
};

/** Tags of a node: `role=web,zone=b`. */
export const TAGS: ValueKind<ReadonlyMap<string, string>> = {
  placeholder: "KEY=VALUE,…",
  inFile: "map",
  parse: (text) => {
    const tags = listEntries(text).map((entry): Tag => {
      const at = entry.indexOf("=");
      const key = at < 0 ? "" : entry.slice(0, at).trim();
      if (key !== "") return [key, entry.slice(at + 1).trim()];
      throw new UsageError(`bad tag ${JSON.stringify(entry)}: expected key=value,key=value`);
    });
    return tagMap(tags);
  },
  join: (maps) => tagMap(maps.flatMap((tags) => [...tags])),
};

/** The key and the value of a tag. */
type Tag = readonly [string, string];

function tagMap(tags: readonly Tag[]): ReadonlyMap<string, string> {
  const map = new Map<string, string>();
  for (const [key, value] of tags) {
    if (map.has(key)) throw new UsageError(`tag ${JSON.stringify(key)} is given twice`);
    map.set(key, value);
  }
  return map;
}

/**
 * The name of a node: visible characters, at most 255 bytes, and nothing that has a meaning in
 * `-nodes`.
 */
export const NODE_NAME_SETTING: ValueKind<string> = {
  placeholder: "NAME",
  parse: (text) => {
    const name = parseName(text);
    if (!/[,*?[\]"']|^\s|\s$/.test(name)) return name;
    throw new UsageError(
      `bad name ${
        JSON.stringify(text)
      }: expected no blanks at its ends and none of , * ? [ ] " ', ` +
        "which have a meaning in -nodes of gcheck",
    );
  },
};

/** The name of a signing key. It must be one word, because it begins a line in the `-trusted-keys` file. */
export const SIGNER_NAME: ValueKind<string> = {
  placeholder: "NAME",
  parse: (text) => {
    const name = parseName(text);
    if (!/\s/.test(name) && !name.startsWith("#")) return name;
    throw new UsageError(`bad name ${JSON.stringify(text)}: expected one word without # in front`);
  },
};

/** The label of a cluster, at most 255 bytes. */
export const LABEL: ValueKind<string> = {
  placeholder: "TEXT",
  parse: (text) => {
    const bytes = utf8Length(text);
    if (bytes <= LABEL_MAX_BYTES) return text;
    throw new UsageError(`the label is ${bytes} bytes long; maximum ${LABEL_MAX_BYTES}`);
  },
};

/** A string that may be a secret. It must not be empty, and errors never quote it. */
export function secretText(options: { readonly placeholder: string }): ValueKind<string> {
  return {
    placeholder: options.placeholder,
    isSecret: true,
    parse: (text) => {
      if (text !== "") return text;
      throw new UsageError("the value is empty");
    },
  };
}

/** The path of a file. */
export const FILE: ValueKind<string> = {
  placeholder: "FILE",
  inFile: "path",
  parse: (text) => {
    if (text === "-") throw new UsageError('bad path "-": expected a file');
    return parsePath(text, { expected: "a file" });
  },
};

/** The path of a file to read, or `-` for stdin; other names of stdin become `-`. */
export const INPUT_FILE: ValueKind<string> = dashOrFile(["stdin", "fd/0"]);

/** The path of a file to create, or `-` for stdout; other names of stdout become `-`. */
export const OUTPUT_FILE: ValueKind<string> = dashOrFile(["stdout", "fd/1"]);

/** The path of a directory. */
export const DIRECTORY: ValueKind<string> = {
  placeholder: "DIR",
  inFile: "path",
  parse: (text) => parsePath(text, { expected: "a directory" }),
};

/** The path of a directory, or `none`. */
export const DIRECTORY_OR_NONE: ValueKind<string> = {
  placeholder: "DIR",
  inFile: "path",
  parse: (text) => parsePath(text, { expected: "a directory, or none" }),
};

/**
 * A path, or `-`. Paths such as /dev/stdin become `-`, because the program's Deno permissions do not allow
 * opening them.
 */
function dashOrFile(names: readonly string[]): ValueKind<string> {
  const paths = names.flatMap((name) => [`/dev/${name}`, `/proc/self/${name}`]);
  return {
    placeholder: "FILE",
    parse: (text) => paths.includes(text) ? "-" : parsePath(text, { expected: "a file, or -" }),
  };
}

/** The path of a file in an environment variable. */
export function parsePathVariable(text: string): string {
  return parsePath(text, { expected: "a file" });
}

/** The entries of a list without blanks around them; empty ones are left out. */
function listEntries(text: string): readonly string[] {
  return text.split(",").map((entry) => entry.trim()).filter((entry) => entry !== "");
}

function parseName(text: string): string {
  if (text.trim() === "" || hasInvisible(text)) {
    throw new UsageError(`bad name ${JSON.stringify(text)}: expected visible characters`);
  }
  const bytes = utf8Length(text);
  if (bytes <= NAME_MAX_BYTES) return text;
  throw new UsageError(`the name is ${bytes} bytes long; maximum ${NAME_MAX_BYTES}`);
}

function parsePath(text: string, { expected }: { expected: string }): string {
  if (text === "" || text.includes("\0")) throw new UsageError(`no path: expected ${expected}`);
  const bytes = utf8Length(text);
  if (bytes > PATH_MAX_BYTES) {
    throw new UsageError(`the path is ${bytes} bytes long; maximum ${PATH_MAX_BYTES}`);
  }
  const part = unexpandedPart(text);
  if (part === undefined) return literalPath(text);
  throw new UsageError(
    `bad path ${JSON.stringify(text)}: ${part} is not expanded; write the path in full, or a ` +
      "backslash before the character if the name contains it",
  );
}

/** A number of bytes, such as `512M`. */
export const SIZE: ValueKind<number> = {
  placeholder: "SIZE",
  parse(text) {
    const bytes = Math.floor(parseSize(text) ?? 0);
    if (bytes > 0 && Number.isSafeInteger(bytes)) return bytes;
    throw new UsageError(`bad value ${JSON.stringify(text)}: expected a size such as 500M or 4G`);
  },
};
