/** Goss's `port`: a port of the machine on which a program listens. @module */
import { isIp } from "../../../base/address.ts";
import { existing, type GossType } from "../native.ts";
import { AttributeError, withTexts } from "../resource.ts";

/** The protocols of Goss, which keeps IPv4 and IPv6 apart. */
const PROTOCOLS: Readonly<Record<string, string>> = {
  tcp: "tcp4",
  tcp6: "tcp6",
  udp: "udp4",
  udp6: "udp6",
};

/** The translation of `port`. */
export const PORT: GossType = {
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
