/**
 * The references of the protocols, as Markdown: messages, settings and bounds are those of the code.
 * @module
 */
import { REPLIES, REQUESTS } from "../../lib/daemon/api/requests.ts";
import { PAYLOAD_FIELDS } from "../../lib/gossip/batches/codec.ts";
import { DEFAULT_GOSSIP_SETTINGS } from "../../lib/gossip/batches/settings.ts";
import * as limits from "../../lib/base/limits.ts";
import { scanValue } from "../../lib/base/msgpack_scanner.ts";
import { decode } from "../../lib/base/npm/msgpack_decode.ts";
import { LAN_SETTINGS } from "../../lib/gossip/swim/config.ts";
import { encodeMessage, encodeStreamUser } from "../../lib/gossip/wire/codec.ts";
import { MESSAGE_TYPE, type WireMessage } from "../../lib/gossip/wire/messages.ts";
import { SAMPLES } from "../../tests/support/samples/wire_samples.ts";
import {
  constantsOf,
  type Declaration,
  type DeclaredProperty,
  variantsOf,
} from "./declarations.ts";
import { fieldTable, interfacesIn, sourceOf, table } from "./references.ts";

/** The messages of memberlist: type byte, and the keys of the maps that follow it. */
export function swimReference(): string {
  const declared = interfacesIn("lib/gossip/wire/messages.ts");
  const rows = Object.entries<readonly WireMessage[]>(SAMPLES).map(([type, samples]): string[] => {
    const { comment = "" } = declared.find(({ properties: [first] }) =>
      first?.name === "type" && first.type === JSON.stringify(type)
    ) ?? {};
    const [fields = ""] = samples.map(fieldsOf).sort((one, other) =>
      other.length - one.length
    );
    const number = MESSAGE_TYPE[type as WireMessage["type"]];
    return [String(number), `\`${type}\``, fields, comment];
  });
  const sorted = rows.toSorted(([one], [other]) => Number(one) - Number(other));
  return table(["type", "message", "fields", "meaning"], sorted);
}

/** The keys of the map of a message and, of a push/pull, of the map of a node. */
function fieldsOf(message: WireMessage): string {
  const bytes = message.type === "user" ? encodeStreamUser(message) : encodeMessage(message);
  const maps: string[] = [];
  for (let start = 1; start < bytes.length;) {
    const end = start + scanValue({ bytes, start, end: bytes.length });
    const value: unknown = decode(bytes.subarray(start, end));
    if (typeof value !== "object" || value === null) break;
    maps.push(Object.keys(value).map((key) => `\`${key}\``).join(", "));
    start = end;
  }
  return [...new Set(maps)].join("; for each node ");
}

/** The messages of dissemination, each with its fields in their order. */
export function gossipReference(): string {
  const declared = interfacesIn("lib/gossip/batches/messages.ts");
  const messages = Object.entries(PAYLOAD_FIELDS).map(([type, fields]) => {
    const message = declared.find(({ properties }) =>
      properties.some((one) => one.name === "type" && one.type === JSON.stringify(type))
    );
    if (message === undefined) throw new Error(`no interface describes the message ${type}`);
    const order = Object.keys(fields);
    const properties = order.flatMap((name) =>
      message.properties.filter((property) => property.name === name)
    );
    return section({ ...message, name: type, properties });
  });
  return messages.join("\n\n");
}

/** The messages between `gcheck` and its daemon. */
export function clientReference(): string {
  const [, requestSource = "", replySource = ""] = sourceOf("lib/daemon/api/requests.ts")
    .split(/^export const (?:REQUESTS|REPLIES) = \{$/m);
  const requests = Object.entries(REQUESTS).map(([name, request]) => {
    const { role, since, addedFields, fields, replies = [], last } = request;
    const names = Object.keys(fields).map((field) => ({ field, since: addedFields?.[field] }));
    const { comment, properties } = entryOf(requestSource, name, names);
    const early = replies.map((type) => `\`${type}\``).join(", ");
    const order = `${early && `${early}; last `}\`${last}\``;
    const facts = `Role \`${role}\`.${since ? ` Since ${since}.` : ""} Replies: ${order}.`;
    return { name, comment: `${comment}\n\n${facts}`, properties };
  });
  const replies = Object.entries(REPLIES).map(([name, codecs]) =>
    entryOf(replySource, name, Object.keys(codecs).map((field) => ({ field })))
  );
  const handshake = variantsOf(sourceOf("lib/daemon/api/protocol.ts"), "Handshake");
  return Object.entries({ Handshake: handshake, Request: requests, Reply: replies })
    .flatMap(([title, messages]) => [`### ${title}`, ...messages.map(section)]).join("\n\n");
}

const COMMENT = String.raw`/\*\*((?:(?!\*/)[^])*)\*/\s*`;

/** An entry of a table of `lib/daemon/api/requests.ts`, with the comments and the types of its fields. */
function entryOf(
  source: string,
  name: string,
  fields: readonly { field: string; since?: string }[],
): Declaration {
  const entry = new RegExp(`^  ${COMMENT}${name}: ([^]*)`, "m").exec(source);
  if (entry === null) throw new Error(`the message ${name} has no comment`);
  const line = (comment = "") => comment.replace(/\s*\n\s*\*?/g, "").trim();
  const properties = fields.map(({ field, since }): DeclaredProperty => {
    const pattern = `(?:${COMMENT})?\\b${field}: (optional\\()?(list\\()?(\\w+)`;
    const [, comment, optional, list, codec = ""] = new RegExp(pattern).exec(entry[2]!) ?? [];
    return {
      name: field,
      type: list ? `readonly ${typeOf(codec)}[]` : typeOf(codec),
      isOptional: optional !== undefined,
      comment: line(comment) + (since ? ` Since ${since}.` : ""),
    };
  });
  return { name, comment: line(entry[1]), properties };
}

const PLAIN_CODECS: Readonly<Record<string, string>> = {
  text: "string",
  count: "number",
  boolean: "boolean",
  bytes: "Uint8Array",
};

/** The type of a codec that `lib/daemon/api/requests.ts` imports. */
function typeOf(codec: string): string {
  if (codec in PLAIN_CODECS) return PLAIN_CODECS[codec]!;
  const imported = new RegExp(`import \\{[^}]*\\b${codec}\\b[^}]*\\} from "(.+)"`);
  const [, path] = imported.exec(sourceOf("lib/daemon/api/requests.ts")) ?? [];
  const declared = new RegExp(`const ${codec}(?:: Codec<(.+?)> =| = \\w+<(\\w+))`);
  const [, stated, inferred] = declared.exec(sourceOf(`lib/daemon/api/${path}`)) ?? [];
  const type = stated ?? inferred;
  if (type === undefined) throw new Error(`the codec ${codec} names no type`);
  return type;
}

/** The parts of those messages. */
export function structuresReference(): string {
  const declared = [
    ...["lib/gossip/batches/messages.ts", "lib/model/batch.ts", "lib/model/target.ts"],
    "lib/model/views/read_model.ts",
  ].flatMap(interfacesIn).filter(({ name }) => !/Message$|^(?:TargetedMember|Batch)$/.test(name));
  return declared.map(section).join("\n\n");
}

function section({ name, comment, base, properties }: Declaration): string {
  const inherited = base === undefined ? "" : `It has the fields of \`${base}\`, and`;
  const fields = properties.length === 0 ? "" : fieldTable(properties);
  return [`#### \`${name}\``, comment, inherited, fields].filter((part) => part !== "")
    .join("\n\n");
}

/** The settings of membership and dissemination, timers among them, with their values. */
export function settingsReference(): string {
  const parts = [
    { title: "Membership", path: "lib/gossip/swim/config.ts", values: LAN_SETTINGS },
    {
      title: "Dissemination",
      path: "lib/gossip/batches/settings.ts",
      values: DEFAULT_GOSSIP_SETTINGS,
    },
  ];
  const sections = parts.map(({ title, path, values }) => {
    const [settings] = interfacesIn(path);
    const rows = (settings?.properties ?? []).map((
      { name, comment },
    ) => [`\`${name}\``, String(values[name as keyof typeof values]), comment]);
    return `### ${title}\n\n${table(["setting", "value", "meaning"], rows)}`;
  });
  const link = [
    "transport",
    "link",
    "fragment_sender",
    "round_trip",
    "slow_peers",
    "congestion",
    "reassembly",
    "calls",
  ]
    .flatMap((file) => constantsOf(sourceOf(`lib/gossip/transport/${file}.ts`)))
    .map(({ name, value, comment }) => [`\`${name}\``, value.replace(/(?<=\d)_/g, ""), comment]);
  return [...sections, `### Link\n\n${table(["constant", "value", "meaning"], link)}`].join("\n\n");
}

/** Where what comes from a socket is decoded. */
const DECODERS = [
  "lib/gossip/wire/codec.ts",
  "lib/gossip/wire/envelope.ts",
  "lib/gossip/wire/fields.ts",
  "lib/gossip/wire/stream_reader.ts",
  "lib/gossip/transport/fragments.ts",
  "lib/gossip/batches/codec.ts",
  "lib/model/batch.ts",
  "lib/model/body.ts",
  "lib/model/check_codec.ts",
  "lib/model/report.ts",
  "lib/model/target.ts",
  "lib/daemon/api/codec.ts",
  "lib/daemon/api/message_parts.ts",
  "lib/daemon/api/requests.ts",
  "lib/daemon/api/server.ts",
  "lib/daemon/api/served_connection.ts",
  "lib/base/platform/connection_limit.ts",
  "lib/base/msgpack_scanner.ts",
];

/** The bounds that decoders apply. */
export function boundsReference(): string {
  const used = new Set(DECODERS.flatMap((path) => {
    const source = sourceOf(path);
    const [, names = ""] = /import \{([^}]*)\} from "[^"]*\/limits\.ts"/.exec(source) ?? [];
    return names.split(",").map((name) => name.trim());
  }));
  const rows = constantsOf(sourceOf("lib/base/limits.ts")).filter(({ name }) => used.has(name))
    .map((
      { name, comment },
    ) => [`\`${name}\``, String(limits[name as keyof typeof limits]), comment]);
  return table(["bound", "value", "of"], rows);
}
