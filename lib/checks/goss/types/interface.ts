/** Goss's `interface`. @module */
import { existing, type GossType } from "../native.ts";

/** The translation of `interface`. */
export const INTERFACE: GossType = {
  name: "interface",
  translate: (resource) =>
    existing("interface", {
      truths: resource.neededTruths("exists"),
      identity: { name: resource.name("name") },
      attributes: { addresses: resource.list("addrs"), mtu: resource.value("mtu") },
    }),
};
