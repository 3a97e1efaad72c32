/**
 * Node metadata: a node's tags in Serf's format (`encodeTags` in Serf's `serf.go`), so that Serf shows
 * them, with a reserved tag that marks nodes which run gossipcheck and holds their session.
 * @module
 */
import { encode } from "@std/msgpack";
import { formatEndpoint, type HttpEndpoint, parseEndpoint } from "../../base/http_endpoint.ts";
import { UsageError } from "../../base/errors.ts";
import { BASIC_FACTS, FACT_NAMES, type Facts, isFactValue } from "../../model/facts.ts";
import { META_MAX_BYTES } from "../../base/limits.ts";
import { decode } from "../../base/npm/msgpack_decode.ts";
import type { ProtocolVersions } from "../../base/version.ts";

/** Serf's `tagMagicByte`: what follows is a MessagePack map of strings. */
const TAGS_FORM = 255;
/** The name of the reserved tag; operators cannot set it. */
const RESERVED_TAG = "gossipcheck";
/** Its value without a session. */
const MARK = "1";
/**
 * Its value, in words: the mark, the session, three protocol versions, the values of the facts in the
 * order of `FACT_NAMES` with commas in between (an empty word without facts), the release, the
 * HTTP endpoint, the cluster, `e` if the node is ephemeral, `u` if it is unreachable, and `s` if it requires
 * signatures or `n` if not, with `!` if it has notices, and `:` with the digest of its trusted keys. Further words, and further facts, are left to later releases.
 */
const VALUE =
  /^1 ([0-9a-f]{16}) (\d{1,6}) (\d{1,6}) (\d{1,6})(?: (\S*))?(?: (\S*))?(?: (\S*))?(?: (\S*))?(?: (\S*))?(?: (\S*))?(?: (\S*))?(?: |$)/;
/** How many of `FACT_NAMES` every release publishes. The later ones are the first to be left out. */
const FIRST_FACTS = 9;
/** A release in the syntax of semantic versioning; another word in its place is ignored. */
const RELEASE = /^\d+\.\d+\.\d+[\w.+-]*$/;
/** The claim to a cluster begins with its id; another word in its place is ignored. */
const CLUSTER = /^[0-9a-f]{16}/;

/** What a node that runs gossipcheck publishes beside its tags. */
export interface Presence {
  /** Its session, 16 hexadecimal digits. */
  readonly session: string;
  /** The versions of the protocol between nodes. */
  readonly protocol: ProtocolVersions;
  /** What it knows of its machine. */
  readonly facts?: Facts;
  /** Its release, such as `1.2.3`. Absent if the tags leave no room for it. */
  readonly version?: string;
  /** Where it serves HTTP. Absent without `-http`, and if the tags leave no room for it. */
  readonly http?: HttpEndpoint;
  /** The cluster that it claims to belong to. Absent if the tags leave no room for it. */
  readonly cluster?: string;
  /** Whether it is forgotten soon after it has gone. */
  readonly ephemeral?: true;
  /** Whether it has found that no member reaches it. Absent if the tags leave no room for that. */
  readonly unreachable?: boolean;
  /** Whether it has trusted keys. Absent if anything else would lose its room. */
  readonly requiresSignatures?: boolean | undefined;
  /** Whether it has notices for `gcheck status`. Published only together with `requiresSignatures`. */
  readonly hasNotices?: boolean;
  /** Hexadecimal digits of a hash of its trusted keys. Absent if there is no room. */
  readonly keysDigest?: string | undefined;
}

/** Decoded metadata of a member. */
export interface DecodedMeta {
  /** Whether the member runs gossipcheck. */
  readonly runsGossipcheck: boolean;
  /** Its tags without the reserved one; empty if its metadata has another format. */
  readonly tags: Map<string, string>;
  /** Absent if its version publishes it in a way that this one does not know. */
  readonly presence?: Presence;
}

/**
 * Encodes this node's metadata. Within `META_MAX_BYTES` it has the facts, the HTTP endpoint, the
 * cluster and the release, in this order of preference: targets depend on the facts, and `supports`
 * has a safe answer for a member without a release. Raises `UsageError` if a tag has the reserved name or if the tags do not fit even then.
 */
export function encodeMeta(tags: ReadonlyMap<string, string>, presence?: Presence): Uint8Array {
  // The decoder refuses a map with the second one.
  for (const name of [RESERVED_TAG, "__proto__"]) {
    if (tags.has(name)) throw new UsageError(`tag "${name}" is reserved; choose another name`);
  }
  let bytes = 0;
  for (const value of presence === undefined ? [MARK] : valuesOf(presence)) {
    const body = encode({ ...Object.fromEntries(tags), [RESERVED_TAG]: value });
    bytes = body.length + 1;
    if (bytes <= META_MAX_BYTES) return Uint8Array.of(TAGS_FORM, ...body);
  }
  throw new UsageError(
    `tags take ${bytes} bytes; maximum ${META_MAX_BYTES}; shorten or remove some`,
  );
}

/**
 * Decodes the metadata of any node. Never raises: metadata in another format belongs to another
 * program, and yields no tags.
 */
export function decodeMeta(meta: Uint8Array): DecodedMeta {
  const tags = new Map<string, string>();
  if (meta[0] !== TAGS_FORM || meta.length > META_MAX_BYTES) {
    return { runsGossipcheck: false, tags };
  }
  let content: unknown;
  try {
    content = decode(meta.subarray(1));
  } catch {
    return { runsGossipcheck: false, tags };
  }
  if (typeof content !== "object" || content === null || Array.isArray(content)) {
    return { runsGossipcheck: false, tags };
  }
  for (const [key, value] of Object.entries(content)) {
    if (typeof value === "string") tags.set(key, value);
  }
  const presence = presenceOf(tags.get(RESERVED_TAG) ?? "");
  const runsGossipcheck = tags.delete(RESERVED_TAG);
  return { runsGossipcheck, tags, ...(presence === undefined ? {} : { presence }) };
}

/** The possible values of the reserved tag, the preferred one first. */
function valuesOf(presence: Presence): string[] {
  const { session, protocol, facts, version = "", http, cluster = "", ephemeral } = presence;
  const required = [MARK, session, protocol.min, protocol.max, protocol.current].join(" ");
  const values = facts?.size ? FACT_NAMES.map((name) => facts.get(name) ?? "") : [];
  // Tags that fit beside the facts of an earlier release must not displace anything.
  const lists = [FACT_NAMES.length, BASIC_FACTS.length, FIRST_FACTS]
    .filter((count, at, counts) =>
      values.slice(counts[at + 1] ?? 0, count).some(Boolean) || count === FIRST_FACTS
    )
    .map((count) => values.slice(0, count).join(","));
  const { requiresSignatures, keysDigest } = presence;
  const setup = (requiresSignatures ? "s" : "n") + (presence.hasNotices ? "!" : "");
  const withDigest = keysDigest === undefined ? [] : [`${setup}:${keysDigest}`];
  const signing = requiresSignatures === undefined ? [""] : [...withDigest, setup, ""];
  const mark = ephemeral ? "e" : "";
  return [lists, [""]].flatMap((choices) =>
    [http ? formatEndpoint(http) : "", ""].flatMap((endpoint) =>
      [cluster, ""].flatMap((claim) =>
        [version, ""].flatMap((release) =>
          (presence.unreachable ? ["u", ""] : [""]).flatMap((reach) =>
            choices.flatMap((facts) =>
              signing.map((word) =>
                [required, facts, release, endpoint, claim, mark, reach, word].join(" ").trimEnd()
              )
            )
          )
        )
      )
    )
  );
}

function presenceOf(value: string): Presence | undefined {
  const [, session, min, max, current, ...words] = VALUE.exec(value) ?? [];
  if (session === undefined) return undefined;
  const [facts = "", version = "", endpoint = "", cluster = "", mark = "", reach = "", setup = ""] =
    words;
  const http = parseEndpoint(endpoint);
  const keysDigest = /^s!?:([0-9a-f]+)/.exec(setup)?.[1];
  return {
    session,
    protocol: { min: Number(min), max: Number(max), current: Number(current) },
    ...(facts !== "" && { facts: factsOf(facts) }),
    ...(RELEASE.test(version) && { version }),
    ...(http && { http }),
    ...(CLUSTER.test(cluster) && { cluster }),
    ...(mark === "e" && { ephemeral: true }),
    ...(reach === "u" && { unreachable: true }),
    ...(/^[sn]/.test(setup) && { requiresSignatures: setup[0] === "s" }),
    ...(/^[sn]!/.test(setup) && { hasNotices: true }),
    ...(keysDigest && { keysDigest }),
  };
}

function factsOf(text: string): Facts {
  const values = text.split(",");
  return new Map(
    FACT_NAMES.flatMap((name, index) => {
      const value = values[index] ?? "";
      return isFactValue(value) ? [[name, value] as const] : [];
    }),
  );
}
