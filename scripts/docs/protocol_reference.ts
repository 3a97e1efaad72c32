/**
 * The references of the protocols, as Markdown: messages, settings and bounds are those of the code.
 * @module
 */
import { PAYLOAD_FIELDS } from "../../lib/gossip/batches/codec.ts";
import { DEFAULT_GOSSIP_SETTINGS } from "../../lib/gossip/batches/settings.ts";
import * as limits from "../../lib/base/limits.ts";
import { scanValue } from "../../lib/base/msgpack_scanner.ts";
import { decode } from "../../lib/base/npm/msgpack_decode.ts";
import { LAN_SETTINGS } from "../../lib/gossip/swim/config.ts";
import { encodeMessage, encodeStreamUser } from "../../lib/gossip/wire/codec.ts";
import { MESSAGE_TYPE, type WireMessage } from "../../lib/gossip/wire/messages.ts";
import { PROTOCOL_VERSIONS } from "../../lib/gossip/swim/versions.ts";
import { NODE_PROTOCOL } from "../../lib/base/version.ts";
import { CLIENT_PROTOCOL_VERSION } from "../../lib/daemon/api/protocol.ts";
import { LAYOUT_VERSION } from "../../lib/daemon/journal/schema.ts";
import { SAMPLES } from "../../tests/support/samples/wire_samples.ts";
import { constantsOf, type Declaration } from "./declarations.ts";
import { fieldTable, interfacesIn, sourceOf, table } from "./references.ts";

/** The messages of memberlist: type byte, and the keys of the maps that follow it. */
export function swimReference(): string {
  const declared = interfacesIn("lib/gossip/wire/messages.ts");
  const rows = Object.entries<readonly WireMessage[]>(SAMPLES).map(([type, samples]): string[] => {
    const { comment = "" } =
      declared.find(({ properties: [first] }) =>
        first?.name === "type" && first.type === JSON.stringify(type)
      ) ?? {};
    const [fields = ""] = samples.map(fieldsOf).sort((one, other) => other.length - one.length);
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

/** The parts of those messages. */
export function structuresReference(): string {
  const declared = ["lib/gossip/batches/messages.ts", "lib/model/batch.ts", "lib/model/target.ts"]
    .flatMap(interfacesIn).filter(({ name }) => !/Message$|^(?:TargetedMember|Batch)$/.test(name));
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
  "lib/model/value_codecs.ts",
  "lib/model/views/read_model.ts",
  "lib/model/views/schedule_model.ts",
  "lib/model/views/secret_model.ts",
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

/** The versions of the state's layout and of the protocols. */
export function versionsReference(): string {
  const [, content] = /"gossipcheck batch (\d+)"/.exec(sourceOf("lib/model/batch.ts")) ?? [];
  if (content === undefined) throw new Error("lib/model/batch.ts names no version of a batch");
  const { min, max } = NODE_PROTOCOL;
  return table(
    ["format", "version"],
    [
      ["layout of the state", String(LAYOUT_VERSION)],
      ["protocol between members", `${max}; older members can use versions from ${min} on`],
      ["protocol between `gcheck` and its daemon", String(CLIENT_PROTOCOL_VERSION)],
      ["content of a batch, which a signature covers", content],
      ["memberlist's protocol", String(PROTOCOL_VERSIONS.current)],
    ],
  );
}
