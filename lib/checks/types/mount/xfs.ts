/**
 * The options of XFS that only a new mount sets. A remount accepts them and changes nothing, see xfs(5).
 * @module
 */
import type { Mount } from "../../../base/mount_table.ts";
import { readAmount } from "./fstab.ts";

/** How the mount table spells an option. */
const ALIASES: Readonly<Record<string, string>> = {
  quota: "usrquota",
  uquota: "usrquota",
  gquota: "grpquota",
  pquota: "prjquota",
  qnoenforce: "uqnoenforce",
  bsdgroups: "grpid",
};
const FLAG =
  /^(?:(?:usr|grp|prj|no)quota|[ugp]qnoenforce|discard|largeio|grpid|swalloc|filestreams|wsync|nouuid)$/;
const NEGATED = /^no(discard|largeio|grpid)$/;
const AMOUNT = /^((?:allocsize|logbsize|logbufs)=)(.*)/;

/** The wanted mount-time options of XFS that are not active. */
function listMissingOnXfs(options: readonly string[], mount: Mount | undefined): string[] {
  if (mount?.filesystem !== "xfs") return [];
  const { shared } = mount;
  return options.filter((option) => {
    const flag = Object.hasOwn(ALIASES, option) ? ALIASES[option]! : option;
    if (FLAG.test(flag)) return !shared.includes(flag);
    const [, opposite] = NEGATED.exec(option) ?? [];
    if (opposite !== undefined) return shared.includes(opposite);
    const [, key, amount] = AMOUNT.exec(option) ?? [];
    const shown = key && shared.find((each) => each.startsWith(key))?.slice(key.length);
    return key !== undefined && readAmount(shown ?? "") !== readAmount(amount!);
  });
}

/** Says that options are missing, and what to do; undefined if none are. */
export function describeMissingOnXfs(
  options: readonly string[],
  mount: Mount | undefined,
): string | undefined {
  const missing = listMissingOnXfs(options, mount).join();
  return missing === ""
    ? undefined
    : `lacks ${missing}, which XFS takes only when it is mounted; reboot, or unmount it`;
}
