/**
 * The name of the user who runs this program.
 * @module
 */
import { readUserId } from "../startup/own_process.ts";

/**
 * The user who called sudo, or else the name of this process's user: from /etc/passwd, from the
 * environment for users of a directory service, or as a number.
 */
export function localUser(environment: Readonly<Record<string, string>>): string {
  const uid = readUserId();
  const { SUDO_USER, LOGNAME, USER } = environment;
  const names = [uid === 0 ? SUDO_USER : undefined, passwdName(uid), LOGNAME, USER];
  return names.find((name) => /^.{1,32}$/u.test(name ?? "")) ?? `uid ${uid}`;
}

function passwdName(uid: number | null): string | undefined {
  try {
    const entries = Deno.readTextFileSync("/etc/passwd").split("\n").map((line) => line.split(":"));
    return entries.find((fields) => fields[2] === String(uid))?.[0];
  } catch {
    // A container may have no such file.
    return undefined;
  }
}
