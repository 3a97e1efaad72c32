/**
 * The users and groups of a host.
 * @module
 */

/** A user account, as in passwd(5). */
export interface User {
  readonly name: string;
  readonly id: number;
  /** Its primary group. */
  readonly groupId: number;
  readonly comment: string;
  readonly home: string;
  readonly shell: string;
}

/** A group, as in group(5). */
export interface Group {
  readonly name: string;
  readonly id: number;
  /** Names of the users that it lists; those with this primary group need not be among them. */
  readonly members: readonly string[];
}

/** Parses lines of passwd(5); others are left out. */
export function parseUsers(text: string): User[] {
  return entriesOf(text).flatMap((line) => {
    const [name = "", , id, groupId, comment = "", home = "", shell = ""] = line.split(":");
    if (!isId(id) || !isId(groupId)) return [];
    return [{ name, id: Number(id), groupId: Number(groupId), comment, home, shell }];
  });
}

/** Parses lines of group(5); others are left out. */
export function parseGroups(text: string): Group[] {
  return entriesOf(text).flatMap((line) => {
    const [name = "", , id, members = ""] = line.split(":");
    if (!isId(id)) return [];
    return [{ name, id: Number(id), members: members.match(/[^\s,][^,]*/g) ?? [] }];
  });
}

/** The lines that the C library reads as accounts: no comments, and no `+` or `-` lines of NIS. */
function entriesOf(text: string): string[] {
  return text.split("\n").map((line) => line.trimStart()).filter((line) => !/^[#+-]/.test(line));
}

/**
 * The sources of a database in nsswitch.conf(5), with the actions between them:
 * `["files", "[SUCCESS=merge]", "sss"]`.
 */
export function sourcesOf(database: string, nsswitch: string): string[] {
  const line = new RegExp(`^[ \\t]*${database}[ \\t]*:([^#\\n]*)`, "m").exec(nsswitch)?.[1];
  return line?.match(/\[[^\]]*\]|[^\s[]+/g) ?? ["files"];
}

function isId(text: string | undefined): boolean {
  return text !== undefined && /^\d+$/.test(text);
}
