/**
 * Detects that a directory service of users and groups is down. `getent` exits with 2 both then and for an
 * account that does not exist, but the actions of nsswitch.conf(5) distinguish the two cases.
 * @module
 */
import { runHelper } from "./helper.ts";

/** The second lookup reaches the local root only if the source has not answered "not found". */
const FUNCTIONS = `database=$1 source=$2
reports_outage() {
  ! getent -s "$source" "$database" root &&
    getent -s "$source [NOTFOUND=return] files" "$database" root
}`;

const LDAP_SCRIPT = `${FUNCTIONS}
[ -e /etc/nslcd.conf ] || [ -e /etc/libnss-ldap.conf ] || [ -e /etc/ldap.conf ] || exit 1
reports_outage`;

/** The module of Red Hat and Fedora answers "not found" while SSSD is stopped. SSSD then has no open socket. */
const SSSD_SCRIPT = `${FUNCTIONS}
if grep -qs '^[[:space:]]*[[]domain/' /etc/sssd/sssd.conf /etc/sssd/conf.d/*.conf; then
  grep -qs /sss/pipes/ /proc/net/unix
  [ $? = 1 ] || reports_outage
else
  [ -e /etc/sssd/sssd.conf ] && reports_outage
fi`;

const NIS_SCRIPT = `${FUNCTIONS}
grep -qsE '^[[:space:]]*(domain|ypserver|broadcast)' /etc/yp.conf && reports_outage`;

const WINBIND_SCRIPT = `${FUNCTIONS}
grep -qisE '^[[:space:]]*security *= *(ads|domain)' /etc/samba/smb.conf && reports_outage`;

/**
 * By source in nsswitch.conf: a script that exits with 0 if the source is set up, but down. Distributions list
 * sources that nobody has set up, and those are always unavailable.
 */
const SCRIPTS: ReadonlyMap<string, string> = new Map([
  ["ldap", LDAP_SCRIPT],
  ["sss", SSSD_SCRIPT],
  ["nis", NIS_SCRIPT],
  ["winbind", WINBIND_SCRIPT],
]);

/** The first of these sources that is set up, but unavailable. Rejects with `HostError`. */
export async function findUnavailableSource(
  database: "passwd" | "group",
  sources: readonly string[],
): Promise<string | undefined> {
  for (const source of sources) {
    const script = SCRIPTS.get(source);
    if (script === undefined) continue;
    const args = [database, source];
    const { code } = await runHelper(script, { args, outputLimitBytes: 64 * 1024 });
    if (code === 0) return source;
  }
  return undefined;
}
