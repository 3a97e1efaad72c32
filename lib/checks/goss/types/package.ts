/** Goss's `package`. @module */
import { existing, type GossType } from "../native.ts";

/** The translation of `package`. */
export const PACKAGE: GossType = {
  name: "package",
  translate: (resource) =>
    existing("package", {
      truths: resource.neededTruths("installed"),
      identity: { name: resource.name("name") },
      attributes: { versions: resource.list("versions") },
    }),
};
