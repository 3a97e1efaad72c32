/**
 * The operations of the repair of `user` that change its `authorized_keys`.
 * @module
 */
import { decodeLatin1 } from "../../../base/latin1.ts";
import { andMore } from "../../../base/lists.ts";
import { Buffer } from "node:buffer";
import { quote } from "../../../base/quote.ts";
import type { KeyDifference } from "./authorized_keys.ts";
import type { Operation } from "../../repairs/repair.ts";
import { type Wording, wording } from "../../repairs/steps.ts";

/** The maximum number of key changes that a result lists. A dry run lists all of them. */
const NAMED_KEYS_MAX = 50;

/** A user and its home directory. */
export interface KeyOwner {
  readonly name: string;
  readonly home: string;
  /** The mode of a new home. Default: 0755. */
  readonly homeMode?: number | undefined;
}

/** Makes the home directory, unless it exists. */
export function makeHome({ name, home, homeMode = 0o755 }: KeyOwner): Operation {
  const ifNew = { owner: name, groupOf: name, mode: homeMode };
  return { kind: "directory", path: home, follow: true, createsParents: true, ifNew };
}

/** Plans the edits to `authorized_keys`. Other lines are kept, and no link inside the home is followed. */
export function planKeys(
  { name, home, homeMode }: KeyOwner,
  { missing, unwanted, unusable, losesLastKey }: KeyDifference,
): Operation[] {
  const key = (id: string, comment: string) => `key ${id}${comment && ` ${quote(comment)}`}`;
  const changes: Wording[] = [
    ...losesLastKey
      ? [{ words: `leave ${name} without any SSH key`, done: `left ${name} without any SSH key` }]
      : [],
    ...unwanted.map((each) => wording("remove", `${key(each.name, each.comment)} of ${name}`)),
    ...missing.map((each) => wording("add", `${key(each.fingerprint, each.comment)} for ${name}`)),
    ...unusable.map((each) => wording("set", `owner and mode of ~${name}/${each}`)),
  ];
  if (changes.length === 0) return [];
  const owned = (mode: number) => ({ owner: name, groupOf: name, mode });
  const inHome = (path: string) => ({ path: `${home}/${path}`, below: home });
  const dropped = unwanted.map(({ line }) => line);
  const edit = (file: string, added: readonly string[]): Operation => ({
    kind: "write",
    ...inHome(`.ssh/${file}`),
    content: { dropped, added: added.map((line) => decodeLatin1(Buffer.from(line))) },
    [unusable.includes(`.ssh/${file}`) ? "set" : "ifNew"]: owned(0o600),
  });
  const others = andMore(changes.length - NAMED_KEYS_MAX);
  const operations: Operation[] = [
    makeHome({ name, home, homeMode }),
    { kind: "directory", ...inHome(".ssh"), ifNew: owned(0o700) },
  ];
  if (unusable.includes(".ssh")) {
    operations.push({ kind: "attributes", ...inHome(".ssh"), set: owned(0o700) });
  }
  if (unwanted.some(({ file }) => file === "authorized_keys2")) {
    operations.push(edit("authorized_keys2", []));
  }
  operations.push({
    ...edit("authorized_keys", missing.map(({ line }) => line)),
    words: changes.map(({ words }) => words).join(", "),
    done: [...changes.slice(0, NAMED_KEYS_MAX).map(({ done }) => done), ...others].join(", "),
  });
  return operations;
}
