/**
 * `deno run -A tests/upgrade/record.ts [PATTERN]`
 *
 * Runs the releases from the git history, and writes
 * `tests/data/releases/`. A pattern such as `0.5.0` or `0.5.0/holds` selects records. It needs root:
 * namespaces keep the name, kernel, addresses and ids of the machine out of the records.
 * @module
 */
import { PROJECT } from "../support/programs.ts";
import { programsOf } from "./programs.ts";
import { RELEASES } from "./releases.ts";

const ANONYMOUS = `set -e
  ip link set lo up
  echo recorder >/proc/sys/kernel/hostname
  mount -t tmpfs none /run
  echo 00000000-0000-4000-8000-000000000001 >/run/boot_id
  mount --bind /run/boot_id /proc/sys/kernel/random/boot_id
  echo 6.1.0 >/run/osrelease
  mount --bind /run/osrelease /proc/sys/kernel/osrelease
  for id in /etc/machine-id /var/lib/dbus/machine-id /sys/class/dmi/id/product_uuid; do
    if [ -e $id ]; then mount --bind /dev/null $id; fi
  done
  "$@"; exit $?`;

const [pattern = ""] = Deno.args;
// The namespace has no network, so the libraries of the releases are downloaded first.
const versions = new RegExp(`^${pattern.split("/")[0]}`);
for (const { version } of RELEASES) {
  if (versions.test(version)) await programsOf(version);
}
const { code } = await new Deno.Command("unshare", {
  args: [
    ...["--net", "--uts", "--mount", "--pid", "--fork", "--kill-child", "--mount-proc"],
    ...["sh", "-c", ANONYMOUS, "sh", Deno.execPath(), "test", "--no-check", "--allow-all"],
    ...["tests/upgrade", "--parallel", `--filter=/^record ${pattern}/`],
  ],
  env: { GOSSIPCHECK_RECORD: "1" },
  cwd: PROJECT,
}).spawn().status;
Deno.exit(code);
