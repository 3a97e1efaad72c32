/**
 * Check type `updates`: the updates of packages that are not installed yet.
 * @module
 */
import { HostError } from "../../base/errors.ts";
import {
  type CheckType,
  defineCheckType,
  optional,
  type ProbeContext,
  withDefault,
} from "../check_type.ts";
import { BOOLEAN, quantity } from "../kinds.ts";
import { type Attribute, judge, measured } from "../observed.ts";
import type { PackageManager } from "../packages/manager.ts";
import { packageManager } from "../packages/registry.ts";
import { PACKAGES_VARIABLE } from "../packages/script.ts";
import { packageLockHolder } from "../probes/package_lock.ts";
import { formatTimeSpan, type Quantity } from "../quantity.ts";

/** Older lists do not show that nothing is pending. */
const LIST_MAX_AGE_MS = 7 * 86_400_000;
/** Names of packages that a reason lists. */
const NAMES_MAX = 10;
/** Names of packages that the output lists; they fit its limit. */
const LISTED_MAX = 1_000;

/** The definition of `updates`. */
export const UPDATES: CheckType = defineCheckType({
  name: "updates",
  summary: "Passes if no more updates of packages are pending than given. The package manager of " +
    "the node answers by the lists that it has, without the network: apt, dnf, yum, zypper, apk " +
    "or pacman. If the list of a repository is missing, the check can fail but not pass: the " +
    "outcome is then error. Without `pending`, only repositories of security updates count. " +
    "It fails while an installation of apt or dnf is interrupted.",
  fields: {
    pending: optional(
      quantity("number"),
      "How many packages an upgrade would replace: 0 or <=20. Held packages do not count.",
    ),
    security: optional(
      quantity("number"),
      "How many packages lack a security fix, even if they are held or a later update has " +
        "superseded the fix; with zypper, how many security patches are missing. The outcome is " +
        "error if no repository marks security updates, as with apk and pacman.",
    ),
    list_age: optional(
      quantity("ms"),
      "How long ago the oldest list was refreshed (with apk and pacman, the newest): <1d. " +
        "Without it, a list of over 7 days does not let the check pass: the outcome is error. " +
        "An unsigned repository of apt counts as refreshed with the others, unless it is for security.",
    ),
    repair: withDefault(BOOLEAN, {
      default: false,
      summary: "If true, each run renews the lists first, and a failure installs the updates as " +
        "`gcheck patch` does: all, or without `pending` those for security. Then the `action` " +
        "runs, if there is one. `detach` is true, and `action_timeout` is 24h by default.",
    }),
  },
  atLeastOneOf: ["pending", "security"],
  needsProcesses: true,
  comparedWith: {
    tools: ["apt 2.6", "dnf 4.14", "zypper 1.14", "pacman 6.0"],
    notTried: ["dnf 5", "yum 3", "apk, other than by recorded answers"],
  },
  example: { security: 0, pending: "<=20" },
  async probe({ pending, security, list_age, repair }, context) {
    const manager = await packageManager(context);
    const { name } = manager;
    const all = await manager.repositories(context);
    const listed = all.filter(({ ageMs }) => ageMs !== undefined);
    const scope = { repositories: listed, unavailable: [], exclude: [] };
    const unmarked = `the repositories of ${name} do not say which updates are for security`;
    const due = new Set<string>();
    const noted = (names: readonly string[]) => (names.forEach((each) => due.add(each)), names);
    const lackingFixes = async () => {
      const isMarked = listed.some(({ hasSecurity }) => hasSecurity);
      if (!isMarked || !manager.security) throw new HostError(unmarked);
      const names = await manager.security(scope, context);
      if (repair) context.passToAction?.({ [PACKAGES_VARIABLE]: names.join(" ") });
      return noted(names);
    };
    const unfinished = await interruptedInstallation(manager, context);
    if (unfinished.length > 0) {
      if (repair && pending === undefined) await lackingFixes();
      const reason = `updates (${name}): an installation was interrupted: ${firstOf(unfinished)}`;
      return { status: "fail", reason };
    }
    if (listed.length === 0) throw new HostError(`${name} has no lists of packages; refresh them`);

    const needed = pending === undefined ? all.filter(({ hasSecurity }) => hasSecurity) : all;
    const missing = needed.find(({ ageMs }) => ageMs === undefined);
    const noList = missing && new HostError(
      `${name} has no list of the repository ${missing.name}; refresh it or remove it`,
    );
    const [oldest] = listed.filter((each) => needed.includes(each))
      .sort((a, b) => b.ageMs! - a.ageMs!);
    if (oldest === undefined) throw noList ?? new HostError(unmarked);
    const ageMs = oldest.ageMs!;
    const age = formatTimeSpan(ageMs);

    const outcome = await judge({
      // Without the age, members with the same updates have the same reason.
      subject: repair ? `updates (${name})` : `updates (${name}, by lists of ${age} ago)`,
      exists: true,
      attributes: [
        counted("security", security, lackingFixes),
        counted("pending", pending, async () => noted(await manager.pending(scope, context))),
        measured("list_age", {
          expected: list_age,
          read: () => ({ ms: ageMs }),
          text: () => `${age} (${oldest.name})`,
        }),
      ],
    });
    if (outcome.status === "fail") {
      if (!repair || due.size === 0) return outcome;
      const text = firstOf([...due].sort(), LISTED_MAX, "\n");
      return { ...outcome, output: { text, droppedBytes: 0 } };
    }
    if (noList !== undefined) throw noList;
    if (list_age?.expected || ageMs <= LIST_MAX_AGE_MS) return outcome;
    throw new HostError(
      `${name} last refreshed the repository ${oldest.name} ${age} ago; refresh it, or allow ` +
        "that age with list_age",
    );
  },
});

/** What is unfinished, unless the package manager is still working on it. */
async function interruptedInstallation(
  manager: PackageManager,
  context: ProbeContext,
): Promise<readonly string[]> {
  if (!(await manager.unfinished?.(context))?.length) return [];
  // An installation may have ended just before the look at the lock.
  const isBusy = await packageLockHolder(context.host, context) !== undefined;
  return isBusy ? [] : await manager.unfinished!(context);
}

function firstOf(names: readonly string[], count = NAMES_MAX, separator = ", "): string {
  return [...names.slice(0, count), ...(names.length > count ? ["…"] : [])].join(separator);
}

/** An attribute that is the number of some packages; a message names the first of them. */
function counted(
  name: string,
  expected: Quantity | undefined,
  list: () => Promise<readonly string[]>,
): Attribute {
  let names: readonly string[] = [];
  return measured(name, {
    expected,
    async read() {
      names = await list();
      return { number: names.length };
    },
    text: () => names.length === 0 ? "0" : `${names.length} (${firstOf(names)})`,
  });
}
