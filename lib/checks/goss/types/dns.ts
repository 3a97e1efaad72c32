/** Goss's `dns`. @module */
import { isIp } from "../../../base/address.ts";
import { existing, type Fields, type GossType } from "../native.ts";
import { type Resource, withTexts } from "../resource.ts";

/** How long Goss waits for a name server. */
const TIMEOUT_MS = 500;
/** Records with a name, which ends with a dot in Goss. */
const WITH_NAMES = ["CNAME", "MX", "NS", "PTR", "SRV"];

/** The translation of `dns`. */
export const DNS: GossType = {
  name: "dns",
  translate(resource) {
    const { value: name, offset } = resource.name("resolve");
    const [, type, host = name] = /^([A-Z]+):(.*)$/s.exec(name) ?? [];
    const server = serverOf(resource);
    // Without a server Goss looks for addresses only.
    const record = server.server === undefined ? "address" : type ?? "address";
    const addresses = resource.list("addrs");
    const old = resource.truths("resolveable");
    return existing("dns", {
      truths: old && resource.value("resolvable") === undefined
        ? old
        : resource.neededTruths("resolvable"),
      identity: {
        name: { value: host, offset },
        record: { value: record, offset },
        ...server,
        within: resource.duration("timeout", { defaultMs: TIMEOUT_MS }),
      },
      attributes: {
        answers: addresses && {
          ...addresses,
          value: withTexts(addresses.value, (text) => answerOf(text, record)),
        },
      },
    });
  },
};

/** `8.8.8.8`, `ns1:5353` or `[2001:db8::1]:53`. */
function serverOf(resource: Resource): Fields & { readonly server?: Fields[string] } {
  const found = resource.text("server");
  if (found === undefined) return {};
  const { value, offset } = found;
  const [, host = value, port] = isIp(value) ? [] : /^\[?(.*?)\]?:(\d+)$/.exec(value) ?? [];
  return {
    server: { value: host, offset },
    ...(port !== undefined && { port: { value: Number(port), offset } }),
  };
}

/** An answer of Goss as the type shows it. */
function answerOf(text: string, record: string): string {
  if (WITH_NAMES.includes(record)) return text.replace(/(?<=.)\.$/, "");
  return record === "CAA" ? text.replace(/^(\d+ \w+) ([^"].*)$/s, '$1 "$2"') : text;
}
