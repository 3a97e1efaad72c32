/** Goss's `addr`: a port, here or elsewhere, to which the node can connect. @module */
import { ALWAYS, type GossType } from "../native.ts";
import { AttributeError } from "../resource.ts";

/** How long Goss waits for a connection. */
const TIMEOUT_MS = 500;

/** The translation of `addr`. */
export const ADDR: GossType = {
  name: "addr",
  translate(resource) {
    const { yes, no } = resource.neededTruths("reachable");
    if (resource.text("local-address") !== undefined) {
      throw new AttributeError("local-address", "is not supported; remove it");
    }
    const within = resource.duration("timeout", { defaultMs: TIMEOUT_MS });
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
    // UDP has no connections: Goss passes if it finds the address.
    const fields = { name: host, record: "address", ...(no && { absent: true }), within };
    return { type: "dns", fields };
  },
};
