/**
 * The references of the protocols, as Markdown: messages, settings and bounds are those of the code.
 * @module
 */
import { PAYLOAD_FIELDS } from "../../lib/batches/codec.ts";
import { DEFAULT_GOSSIP_SETTINGS } from "../../lib/batches/settings.ts";
import * as limits from "../../lib/base/limits.ts";
import { scanValue } from "../../lib/base/msgpack_scanner.ts";
import { decode } from "../../lib/std/msgpack_decode.ts";
import { LAN_SETTINGS } from "../../lib/cluster/swim/config.ts";
import { encodeMessage, encodeStreamUser } from "../../lib/cluster/wire/codec.ts";
import { MESSAGE_TYPE, type WireMessage } from "../../lib/cluster/wire/messages.ts";
import { SAMPLES } from "../../tests/support/samples/wire_samples.ts";
import { constantsOf, type Declaration, variantsOf } from "./declarations.ts";
import { fieldTable, interfacesIn, sourceOf, table } from "./references.ts";

/** The messages of memberlist: type byte, and the keys of the maps that follow it. */
export function swimReference(): string {
  const declared = interfacesIn("lib/cluster/wire/messages.ts");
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
  const declared = interfacesIn("lib/batches/messages.ts");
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
  const source = sourceOf("lib/api/protocol.ts");
  return ["Handshake", "Request", "Reply"].map((union) =>
    [`### ${union}`, ...variantsOf(source, union).map(section)].join("\n\n")
  ).join("\n\n");
}

/** The parts of those messages. */
export function structuresReference(): string {
  const declared = [
    ...["lib/batches/messages.ts", "lib/model/batch.ts", "lib/model/target.ts"],
    "lib/status/read_model.ts",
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
    { title: "Membership", path: "lib/cluster/swim/config.ts", values: LAN_SETTINGS },
    { title: "Dissemination", path: "lib/batches/settings.ts", values: DEFAULT_GOSSIP_SETTINGS },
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
    "congestion",
    "reassembly",
    "calls",
  ]
    .flatMap((file) => constantsOf(sourceOf(`lib/cluster/transport/${file}.ts`)))
    .map(({ name, value, comment }) => [`\`${name}\``, value.replace(/(?<=\d)_/g, ""), comment]);
  return [...sections, `### Link\n\n${table(["constant", "value", "meaning"], link)}`].join("\n\n");
}

/** Where what comes from a socket is decoded. */
const DECODERS = [
  "lib/cluster/wire/codec.ts",
  "lib/cluster/wire/envelope.ts",
  "lib/cluster/wire/fields.ts",
  "lib/cluster/wire/stream_reader.ts",
  "lib/cluster/transport/fragments.ts",
  "lib/batches/codec.ts",
  "lib/model/batch.ts",
  "lib/model/body.ts",
  "lib/model/check.ts",
  "lib/model/report.ts",
  "lib/model/target.ts",
  "lib/api/codec.ts",
  "lib/api/server.ts",
  "lib/runtime/connection_limit.ts",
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
