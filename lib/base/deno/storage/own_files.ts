/**
 * Checks the owner and mode of files, as ssh does with StrictModes. All parent directories are checked too,
 * since a user who can write to a directory can replace its entries. If no other user can do that, the file
 * cannot be swapped between the check and the open.
 * @module
 */
import { join, resolve } from "@std/path";
import { readUserId } from "../startup/own_process.ts";

/** Mode bit: other users can write. */
const OTHERS_WRITE = 0o002;
/** Mode bits that no file or directory may have: the group or other users can write. */
const FORBIDDEN_BITS = 0o022;
/** Mode bits that a secret file must not have: the group or other users can do anything. */
const SECRET_FORBIDDEN_BITS = 0o077;
/** Mode bit of a directory such as `/tmp`: only the owner of an entry can replace it. */
const STICKY = 0o1000;
/** Symbolic links that are followed: `MAXSYMLINKS` of Linux. */
const LINKS_MAX = 40;

/** What is wrong with a path, with the remedy: one line. */
export type Fault = string;

/**
 * Returns why other users can replace the directory `path` or its contents. Returns `undefined` if they
 * cannot, or if it does not exist. Symbolic links of this user and of root are followed. Raises the errors of
 * Deno.
 */
export function pathFault(path: string): Fault | undefined {
  const rest = parts(resolve(path));
  let at = "/";
  let device = Deno.lstatSync("/").dev;
  let links = 0;
  for (let name = rest.shift(); name !== undefined; name = rest.shift()) {
    const next = join(at, name);
    const info = lookAt(next);
    if (info === undefined) return undefined;
    const fault = replaceFault(next, { info, isMount: info.dev !== device });
    if (fault !== undefined) return fault;
    if (info.isSymlink) {
      if (++links > LINKS_MAX) return `${next} is one of too many symbolic links`;
      const target = Deno.readLinkSync(next);
      rest.unshift(...parts(target));
      if (target.startsWith("/")) at = "/";
    } else [at, device] = [next, info.dev];
  }
  return undefined;
}

/**
 * Returns why a directory, or an entry in it, is not private to this user. Returns `undefined` if everything
 * is, or if the directory does not exist. Only regular files, directories and sockets are accepted. Files
 * whose names match `secret` must not be readable by others. Raises the errors of Deno.
 */
export function directoryFault(path: string, { secret }: { secret: RegExp }): Fault | undefined {
  const info = lookAt(path);
  if (info === undefined) return undefined;
  if (!info.isDirectory) return `${path} is not a directory; move it away`;
  const fault = ownFault(path, { info, forbiddenBits: FORBIDDEN_BITS });
  if (fault !== undefined) return fault;
  for (const { name } of Deno.readDirSync(path)) {
    const entry = join(path, name);
    const info = lookAt(entry);
    // The mode of a socket is not checked. It contains no state, and a crash can leave it with the mode from
    // the umask.
    const found = info?.isDirectory || info?.isSocket
      ? ownFault(entry, { info, forbiddenBits: info.isSocket ? 0 : FORBIDDEN_BITS })
      : fileFault(entry, { isSecret: secret.test(name) });
    if (found !== undefined) return found;
  }
  return undefined;
}

/**
 * Checks that a path is a regular file that only this user or root can write to, and returns what is wrong. A
 * secret file must not be readable by others either. Returns `undefined` if the file is fine or does not
 * exist. Links are not followed. Raises the errors of Deno.
 */
export function fileFault(path: string, { isSecret = false } = {}): Fault | undefined {
  const info = lookAt(path);
  const forbiddenBits = isSecret ? SECRET_FORBIDDEN_BITS : FORBIDDEN_BITS;
  if (info === undefined || info.isFile) return ownFault(path, { info, forbiddenBits });
  const kind = info.isSymlink ? "a symbolic link" : "not a regular file";
  return `${path} is ${kind}; move it away`;
}

function ownFault(
  path: string,
  { info, forbiddenBits }: {
    readonly info: Deno.FileInfo | undefined;
    readonly forbiddenBits: number;
  },
): Fault | undefined {
  if (info === undefined) return undefined;
  if (isOthers(info)) return `${path} belongs to another user (uid ${info.uid}); move it away`;
  if (((info.mode ?? 0) & forbiddenBits) === 0) return undefined;
  const [can, remedy] = forbiddenBits === FORBIDDEN_BITS
    ? ["written", "go-w"]
    : ["read or written", "go="];
  return `${path} can be ${can} by others (mode ${octal(info)}); run: chmod ${remedy} ${path}`;
}

/**
 * Returns why others can replace the entries of a directory. A mount point is treated more leniently, because
 * a container volume is often world-writable.
 */
function replaceFault(
  path: string,
  { info, isMount }: { readonly info: Deno.FileInfo; readonly isMount: boolean },
): Fault | undefined {
  if (isOthers(info)) {
    return `${path} belongs to another user (uid ${info.uid}), who can replace it`;
  }
  const mode = info.mode ?? 0;
  const isOpen = info.isDirectory && (mode & OTHERS_WRITE) !== 0 && (mode & STICKY) === 0;
  if (!isOpen || isMount) return undefined;
  return `others can replace what is in ${path} (mode ${octal(info)}); run: chmod o-w ${path}`;
}

/**
 * Whether a file belongs to a user other than this user and root. The owner of `/` counts as root, since that
 * user can change everything. In a user namespace, its id is not 0.
 */
function isOthers({ uid }: Deno.FileInfo): boolean {
  const self = readUserId();
  return self !== null && uid !== 0 && uid !== self && uid !== Deno.lstatSync("/").uid;
}

function lookAt(path: string): Deno.FileInfo | undefined {
  try {
    return Deno.lstatSync(path);
  } catch (error) {
    const { NotADirectory, NotFound } = Deno.errors;
    if (error instanceof NotFound || error instanceof NotADirectory) return undefined;
    throw error;
  }
}

function parts(path: string): string[] {
  return path.split("/").filter((part) => part !== "");
}

function octal({ mode }: Deno.FileInfo): string {
  return ((mode ?? 0) & 0o7777).toString(8).padStart(4, "0");
}
