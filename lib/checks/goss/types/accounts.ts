/** Goss's `user` and `group`. @module */
import { existing, type GossType } from "../native.ts";

/** The translation of `user`. */
export const USER: GossType = {
  name: "user",
  translate: (resource) =>
    existing("user", {
      truths: resource.neededTruths("exists"),
      identity: { name: resource.name("username") },
      attributes: {
        uid: resource.value("uid"),
        gid: resource.value("gid"),
        groups: resource.list("groups"),
        home: resource.value("home"),
        shell: resource.value("shell"),
      },
    }),
};

/** The translation of `group`. */
export const GROUP: GossType = {
  name: "group",
  translate: (resource) =>
    existing("group", {
      truths: resource.neededTruths("exists"),
      identity: { name: resource.name("groupname") },
      attributes: { gid: resource.value("gid") },
    }),
};
