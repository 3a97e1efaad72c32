/**
 * Goss's resources for the network.
 * @module
 */
import { isIp } from "../../../../base/address.ts";
import { ALWAYS, existing, type GossType, type NativeFields } from "../native.ts";
import { AttributeError, type Placed, type Resource, withTexts } from "../resource.ts";

/** The translation of `interface`. */
export const GOSS_INTERFACE: GossType = {
  name: "interface",
  translate: (resource) =>
    existing("interface", {
      truths: resource.neededTruths("exists"),
      identity: { name: resource.name("name") },
      attributes: { addresses: resource.list("addrs"), mtu: resource.value("mtu") },
    }),
};

/** Maps the protocol names of Goss, which distinguishes IPv4 from IPv6. */
const PROTOCOLS: Readonly<Record<string, string>> = {
  tcp: "tcp4",
  tcp6: "tcp6",
  udp: "udp4",
  udp6: "udp6",
};

/** The translation of `port`. */
export const GOSS_PORT: GossType = {
  name: "port",
  translate(resource) {
    const { value, offset } = resource.name("port");
    const [, name = "tcp", port] = /^(?:([a-z0-9]+):)?(\d{1,5})$/.exec(value) ?? [];
    const protocol = Object.hasOwn(PROTOCOLS, name) ? PROTOCOLS[name] : undefined;
    if (port === undefined || protocol === undefined) {
      const message = `is ${JSON.stringify(value)}; expected a port such as "tcp:22" or "udp6:53"`;
      throw new AttributeError("port", message);
    }
    const ip = resource.list("ip");
    return existing("listening", {
      truths: resource.neededTruths("listening"),
      identity: { port: { value: Number(port), offset }, protocol: { value: protocol, offset } },
      attributes: { address: ip && { ...ip, value: withTexts(ip.value, inSmallLetters) } },
    });
  },
};

/** Goss writes IPv6 addresses in capitals. */
function inSmallLetters(text: string): string {
  return isIp(text) ? text.toLowerCase() : text;
}

/** How long Goss waits for a connection. */
const ADDR_TIMEOUT_MS = 500;

/** The translation of `addr`. */
export const GOSS_ADDR: GossType = {
  name: "addr",
  translate(resource) {
    const { yes, no } = resource.neededTruths("reachable");
    if (resource.text("local-address") !== undefined) {
      throw new AttributeError("local-address", "is not supported; remove it");
    }
    const within = resource.duration("timeout", { defaultMs: ADDR_TIMEOUT_MS });
    const { value, offset } = resource.name("address");
    const [, protocol = "tcp", ip, name, digits] =
      /^(?:(tcp|udp):\/\/)?(?:\[([^\]]+)\]|([^:]*)):(\d{1,5})$/.exec(value) ?? [];
    if (digits === undefined) {
      const message = `is ${JSON.stringify(value)}; expected an address such as "tcp://db-1:5432"`;
      throw new AttributeError("address", message);
    }
    if (yes && no) return ALWAYS;
    const host = { value: ip || name || "localhost", offset };
    const port = { value: Number(digits), offset };
    if (protocol === "tcp") {
      return { type: "port", fields: { host, port, ...(no && { open: false }), within } };
    }
    // UDP has no connections, so Goss passes if it can resolve the name.
    const fields = { name: host, record: "address", ...(no && { absent: true }), within };
    return { type: "dns", fields };
  },
};

/** How long Goss waits for a name server. */
const DNS_TIMEOUT_MS = 500;
/** Record types whose value contains a host name. Goss writes that name with a trailing dot. */
const WITH_NAMES = ["CNAME", "MX", "NS", "PTR", "SRV"];

/** The translation of `dns`. */
export const GOSS_DNS: GossType = {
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
        within: resource.duration("timeout", { defaultMs: DNS_TIMEOUT_MS }),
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
function serverOf(resource: Resource): NativeFields & { readonly server?: NativeFields[string] } {
  const found = resource.text("server");
  if (found === undefined) return {};
  const { value, offset } = found;
  const [, host = value, port] = isIp(value) ? [] : /^\[?(.*?)\]?:(\d+)$/.exec(value) ?? [];
  return {
    server: { value: host, offset },
    ...(port !== undefined && { port: { value: Number(port), offset } }),
  };
}

/** Converts a DNS answer from the format of Goss to the format of the `dns` type. */
function answerOf(text: string, record: string): string {
  if (WITH_NAMES.includes(record)) return text.replace(/(?<=.)\.$/, "");
  return record === "CAA" ? text.replace(/^(\d+ \w+) ([^"].*)$/s, '$1 "$2"') : text;
}

/** How long Goss waits for an answer. */
const TIMEOUT_MS = 5_000;

/** The translation of `http`. */
export const GOSS_HTTP: GossType = {
  name: "http",
  translate(resource) {
    const status = resource.value("status");
    if (status === undefined && !resource.flag("skip")) {
      throw new AttributeError("status", "is missing; Goss fails each http without it");
    }
    return {
      type: "http",
      fields: {
        url: resource.name("url"),
        method: resource.text("method"),
        status,
        header_lines: resource.lines("headers"),
        body: resource.lines("body"),
        request_headers: requestHeaders(resource),
        request_body: resource.text("request-body"),
        username: resource.text("username"),
        password: resource.text("password"),
        ...(resource.flag("no-follow-redirects") && { redirects: false }),
        ...(resource.flag("allow-insecure") && { verify: false }),
        proxy: resource.text("proxy"),
        ca_file: pathOf(resource, "ca-file"),
        cert_file: pathOf(resource, "cert-file"),
        key_file: pathOf(resource, "key-file"),
        within: resource.duration("timeout", { defaultMs: TIMEOUT_MS }),
      },
    };
  },
};

function pathOf(resource: Resource, attribute: string): Placed | undefined {
  const found = resource.text(attribute);
  return found && resource.path(found);
}

/** Lines such as `Accept: text/html`. */
function requestHeaders(resource: Resource): Placed | undefined {
  const found = resource.lines("request-headers");
  if (found === undefined) return undefined;
  const lines = Array.isArray(found.value) ? found.value : [found.value];
  const headers = new Map<string, string>();
  for (const line of lines) {
    const [, name, value] = /^([^:]+): (.*)$/s.exec(String(line)) ?? [];
    if (name === undefined || value === undefined || headers.has(name)) {
      const message = `has ${JSON.stringify(line)}; expected each header once, as "Accept: */*"`;
      throw new AttributeError("request-headers", message);
    }
    headers.set(name, value);
  }
  return { ...found, value: Object.fromEntries(headers) };
}
