/**
 * Goss's resources for accounts, software, processes and the kernel, and `matching`.
 * @module
 */
import { ALWAYS, existing, type GossType } from "../native.ts";
import { AttributeError, type Placed, type Resource, withTexts } from "../resource.ts";

/** The translation of `user`. */
export const GOSS_USER: GossType = {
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
export const GOSS_GROUP: GossType = {
  name: "group",
  translate: (resource) =>
    existing("group", {
      truths: resource.neededTruths("exists"),
      identity: { name: resource.name("groupname") },
      attributes: { gid: resource.value("gid") },
    }),
};

/** The translation of `package`. */
export const GOSS_PACKAGE: GossType = {
  name: "package",
  translate: (resource) =>
    existing("package", {
      truths: resource.neededTruths("installed"),
      identity: { name: resource.name("name") },
      attributes: { versions: resource.list("versions") },
    }),
};

/** The translation of `service`. */
export const GOSS_SERVICE: GossType = {
  name: "service",
  translate(resource) {
    const name = resource.name("name");
    const running = stateOf(resource, "running");
    const enabled = stateOf(resource, "enabled");
    const runlevels = resource.list("runlevels");
    if (!running && !enabled && !runlevels && !resource.flag("skip")) {
      if (resource.value("running") ?? resource.value("enabled")) return ALWAYS;
      throw new AttributeError("running", "is missing; expected running, enabled or runlevels");
    }
    // Goss treats a service that does not exist as stopped.
    const optional = running?.value !== true && enabled?.value !== true;
    const enabled_as = enabled && "systemctl";
    const fields = { name, running, enabled, enabled_as, runlevels, ...(optional && { optional }) };
    return { type: "service", fields };
  },
};

/** `undefined` if the attribute is absent, or matches both true and false. */
function stateOf(resource: Resource, attribute: string): Placed | undefined {
  const truths = resource.truths(attribute);
  if (truths === undefined || truths.yes === truths.no) return undefined;
  return { value: truths.yes, offset: resource.offsetOf(attribute) };
}

/** The translation of `process`. */
export const GOSS_PROCESS: GossType = {
  name: "process",
  translate: (resource) =>
    existing("process_running", {
      truths: resource.neededTruths("running"),
      identity: { comm: resource.name("comm") },
    }),
};

/** How long Goss waits for a command. */
const COMMAND_TIMEOUT_MS = 10_000;

/** The translation of `command`. */
export const GOSS_COMMAND: GossType = {
  name: "command",
  translate(resource) {
    const status = resource.value("exit-status");
    if (status === undefined && !resource.flag("skip")) {
      throw new AttributeError("exit-status", "is missing; Goss fails each command without it");
    }
    const stdout = resource.lines("stdout");
    const stderr = resource.lines("stderr");
    // A list of line patterns does not see the final line break, but any other matcher gets the whole output.
    const isWhole = [stdout, stderr].some((each) => each && !Array.isArray(each.value));
    return {
      type: "command",
      fields: {
        command: resource.name("exec"),
        status,
        stdout,
        stderr,
        ...(isWhole && { trim: false }),
        timeout: resource.duration("timeout", { defaultMs: COMMAND_TIMEOUT_MS }),
      },
    };
  },
};

/** The translation of `kernel-param`. */
export const GOSS_KERNEL_PARAM: GossType = {
  name: "kernel-param",
  translate(resource) {
    const value = resource.value("value");
    if (value === undefined && !resource.flag("skip")) {
      throw new AttributeError("value", "is missing; Goss fails each kernel-param without it");
    }
    return {
      type: "kernel_param",
      fields: {
        name: resource.name("name"),
        value: value ? { ...value, value: withTexts(value.value, withSpaces) } : "",
      },
    };
  },
};

/** The kernel writes tabs between numbers, which the type shows as spaces, as sysctl(8) does. */
function withSpaces(text: string): string {
  return text.replaceAll(/[ \t]+/g, " ");
}

/** Tests a value of the Goss file itself. */
export const GOSS_MATCHING: GossType = {
  name: "matching",
  translate(resource) {
    const content = resource.value("content") ?? { value: "", offset: resource.id.offset };
    const matches = resource.value("matches");
    if (matches === undefined) {
      throw new AttributeError("matches", "is missing; Goss fails each matching without it");
    }
    const isText = resource.flag("as-reader");
    return {
      type: "matching",
      fields: isText
        ? { content: asText(content), matches: linesOf(matches) }
        : { content, matches },
    };
  },
};

/** Converts `content` to a string, which Goss reads line by line like a file. */
function asText(content: Placed): Placed {
  if (typeof content.value !== "object") return { ...content, value: String(content.value) };
  throw new AttributeError("content", "must be a string for as-reader");
}

function linesOf(matches: Placed): Placed {
  if (!Array.isArray(matches.value)) return matches;
  return { ...matches, value: { "have-patterns": matches.value } };
}
