/** Goss's resources for files and mounts. @module */
import type { FieldValue } from "../../../../model/check.ts";
import { existing, type GossType } from "../native.ts";
import { AttributeError, type Placed, type Resource } from "../resource.ts";

/** Matchers whose values are compared with the mode itself. */
const COMPARED_AS_MODE = ["equal", "not", "and", "or"];

/** The translation of `file`. */
export const GOSS_FILE: GossType = {
  name: "file",
  translate(resource) {
    const { value, offset } = resource.name("path");
    const [home] = /^~[^/]*/.exec(value) ?? [];
    const path = resource.path({ value: home ? `/${value.slice(home.length)}` : value, offset });
    const contents = resource.lines("contents");
    return existing("file_exists", {
      truths: resource.neededTruths("exists"),
      // Goss checks a symbolic link itself, not its target.
      identity: { home, path, follow: false },
      attributes: {
        filetype: resource.value("filetype"),
        mode: modeOf(resource),
        owner: resource.value("owner"),
        group: resource.value("group"),
        uid: resource.value("uid"),
        gid: resource.value("gid"),
        size: resource.value("size"),
        linked_to: resource.value("linked-to"),
        content: resource.lines("contains") ?? contents,
        md5: resource.value("md5"),
        sha256: resource.value("sha256"),
        sha512: resource.value("sha512"),
      },
    });
  },
};

function modeOf(resource: Resource): Placed | undefined {
  const found = resource.value("mode");
  return found && { ...found, value: octal(found.value) };
}

/** Goss compares the four octal digits as a string or as a decimal number, so 644 means 0644. */
function octal(value: FieldValue): FieldValue {
  if (typeof value === "number" || typeof value === "string") {
    const digits = typeof value === "number" ? String(value).padStart(4, "0") : value;
    if (/^[0-7]{4}$/.test(digits)) return digits;
    throw new AttributeError(
      "mode",
      `is ${
        JSON.stringify(value)
      }, which no file has; expected four octal digits in quotes: "0644"`,
    );
  }
  if (value === null || typeof value !== "object") return value;
  if (Array.isArray(value)) return value.map(octal);
  const entries = Object.entries(value);
  return Object.fromEntries(
    entries.map(([name, inner]) => [name, COMPARED_AS_MODE.includes(name) ? octal(inner) : inner]),
  );
}

/** The translation of `mount`. */
export const GOSS_MOUNT: GossType = {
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
