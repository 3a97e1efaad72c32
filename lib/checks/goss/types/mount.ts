/** Goss's `mount`. @module */
import { existing, type GossType } from "../native.ts";

/** The translation of `mount`. */
export const MOUNT: GossType = {
  name: "mount",
  translate(resource) {
    const path = resource.path(resource.name("mountpoint"));
    return existing("mount", {
      truths: resource.neededTruths("exists"),
      identity: { path },
      attributes: {
        source: resource.value("source"),
        filesystem: resource.value("filesystem"),
        vfs_options: resource.list("opts"),
        fs_options: resource.list("vfs-opts"),
        usage: resource.value("usage"),
        timeout: resource.value("timeout") && resource.duration("timeout", { defaultMs: 1_000 }),
      },
    });
  },
};
