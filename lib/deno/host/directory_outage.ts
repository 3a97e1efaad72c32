/**
 * Detects that a directory service of users and groups is down. `getent` exits with 2 both then and for an
 * account that does not exist, but the actions of nsswitch.conf(5) distinguish the two cases.
 * @module
 */
import { runHelper } from "./helper.ts";

/**
 * By source in nsswitch.conf: the files of which one shows that the host uses it. Distributions list sources
 * that nobody has set up, and those are always unavailable.
 */
const CONFIGURATIONS: ReadonlyMap<string, readonly string[]> = new Map([
  ["ldap", ["/etc/nslcd.conf", "/etc/libnss-ldap.conf", "/etc/ldap.conf"]],
  ["sss", ["/etc/sssd/sssd.conf"]],
]);

/** The second lookup reaches the local root only if the source has not answered "not found". */
const SCRIPT = `database=$1 source=$2; shift 2
for file; do
  [ -e "$file" ] || continue
  ! getent -s "$source" "$database" root &&
    getent -s "$source [NOTFOUND=return] files" "$database" root
  exit
done
exit 1`;

/** The first of these sources that is set up, and reports that it is unavailable. Rejects with `HostError`. */
export async function findUnavailableSource(
  database: "passwd" | "group",
  sources: readonly string[],
): Promise<string | undefined> {
  for (const source of sources) {
    const files = CONFIGURATIONS.get(source);
    if (files === undefined) continue;
    const args = [database, source, ...files];
    const { code } = await runHelper(SCRIPT, { args, outputLimitBytes: 64 * 1024 });
    if (code === 0) return source;
  }
  return undefined;
}
