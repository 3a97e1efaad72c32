/**
 * Writes a Goss file about this machine, all of whose resources are as it says.
 * @module
 */
import { join } from "@std/path";
import { parseGroups, parseUsers } from "../../lib/base/platform/accounts.ts";

type Resources = Record<string, Readonly<Record<string, unknown>>>;

/** A Goss file in YAML with `count` files, users, ports and kernel parameters each. */
export function mixedGossFile(count: number): string {
  const sections = {
    file: files(count),
    user: users(count),
    port: ports(count),
    "kernel-param": kernelParameters(count),
  };
  return Object.entries(sections).map(([name, resources]) =>
    `${name}:\n${Object.entries(resources).map(resourceText).join("")}`
  ).join("");
}

function resourceText([key, attributes]: readonly [string, Readonly<Record<string, unknown>>]) {
  const lines = Object.entries(attributes).map(([name, value]) =>
    Array.isArray(value)
      ? `    ${name}:\n${value.map((each) => `      - ${JSON.stringify(each)}\n`).join("")}`
      : `    ${name}: ${JSON.stringify(value)}\n`
  );
  return `  ${JSON.stringify(key)}:\n${lines.join("")}`;
}

function files(count: number): Resources {
  const [users, groups] = [parseUsers(read("/etc/passwd")), parseGroups(read("/etc/group"))];
  const found = pathsBelow("/etc").take(count).map((path) => {
    const { mode, uid, gid, isSymlink, isDirectory } = Deno.lstatSync(path);
    return [path, {
      exists: true,
      mode: ((mode ?? 0) & 0o7777).toString(8).padStart(4, "0"),
      owner: users.find(({ id }) => id === uid)?.name ?? String(uid),
      group: groups.find(({ id }) => id === gid)?.name ?? String(gid),
      filetype: isSymlink ? "symlink" : isDirectory ? "directory" : "file",
    }];
  });
  return Object.fromEntries(found);
}

function users(count: number): Resources {
  const [users, groups] = [parseUsers(read("/etc/passwd")), parseGroups(read("/etc/group"))];
  const found = Array.from({ length: count }, (_, index) => {
    const { name, id, groupId, home, shell } = users[index % users.length]!;
    const groupNames = groups.filter((group) =>
      group.id === groupId || group.members.includes(name)
    )
      .map((group) => group.name);
    return [`user ${index}`, {
      username: name,
      exists: true,
      uid: id,
      gid: groupId,
      groups: groupNames,
      home,
      shell,
    }];
  });
  return Object.fromEntries(found);
}

/** The ports from 20,000 on, on which nothing listens. */
function ports(count: number): Resources {
  const keys = Array.from({ length: count }, (_, index) => `tcp:${20_000 + index}`);
  return Object.fromEntries(keys.map((key) => [key, { listening: false }]));
}

function kernelParameters(count: number): Resources {
  const found = pathsBelow("/proc/sys/net").flatMap((path) => {
    try {
      const value = read(path).trimEnd();
      const name = path.slice("/proc/sys/".length);
      if (name.includes(".") || value.includes("\n")) return [];
      return [[name.replaceAll("/", "."), { value }] as const];
    } catch {
      // It can only be written.
      return [];
    }
  });
  return Object.fromEntries(found.take(count));
}

function* pathsBelow(directory: string): Generator<string, void, undefined> {
  for (const { name, isDirectory } of Deno.readDirSync(directory)) {
    const path = join(directory, name);
    if (isDirectory) yield* pathsBelow(path);
    yield path;
  }
}

function read(path: string): string {
  return Deno.readTextFileSync(path);
}
