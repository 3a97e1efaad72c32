/**
 * The repair of `package`: it chooses a version, and `PACKAGE_SCRIPT` installs or removes it.
 * @module
 */
import { HostError } from "../../base/errors.ts";
import type { ProbeContext } from "../check_type.ts";
import { CATALOGS, type PackageOffer } from "../packages/offers.ts";
import { packageManager } from "../packages/registry.ts";
import { PACKAGE_SCRIPT } from "../packages/script.ts";
import { compareVersions, installedPackages } from "../probes/package_managers.ts";
import { PACKAGE_NAME } from "../probes/package_names.ts";
import { VERSION, withVersion } from "../probes/wanted_version.ts";
import { type RepairPlan, RepairRefusal, type RepairType } from "./repair.ts";
import { type Wording, wording } from "./steps.ts";
import { OWES_AFTER_CHANGE, textRule, unrepairable, valueProblems } from "./wanted.ts";

const RULES = {
  // apt removes a package whose name is followed by a hyphen.
  name: textRule(
    'the name of one package, which neither begins nor ends with "-"',
    /^\w[\w.+-]*(?<!-)(?::[a-z0-9_]+)?$/,
  ),
  version: textRule('a version such as "1.2" or ">=1.2"', /./),
};

/** A package as its repair sees it. Only the package manager can compare versions. */
export interface SeenPackage {
  /** The name of the package manager. */
  readonly tool: string;
  readonly installed: readonly (PackageOffer & { readonly unfinished?: unknown })[];
  /** Those of them with a wanted version. */
  readonly right: readonly PackageOffer[];
  /** Present if a version has to be installed. */
  readonly choice?: {
    readonly offers: readonly PackageOffer[];
    /** The offer to install, and the newest installed version. */
    readonly chosen: PackageOffer | undefined;
    readonly present: PackageOffer | undefined;
    readonly isDowngrade: boolean;
    readonly hasNewLists: boolean;
  };
}

/** The repair of `package`. It never installs an older version. */
export const PACKAGE_REPAIR: RepairType<SeenPackage> = {
  defaults: { action_timeout: "1h" },
  detach: "allowed",
  usesPackageManager: true,
  problems: (
    fields,
    given,
  ) => [...valueProblems(fields, RULES), ...unrepairable(given, ["versions"])],
  subject: ({ name }) => `package ${name}`,
  owes: OWES_AFTER_CHANGE,
  async look(fields, context) {
    const name = PACKAGE_NAME.read(fields.name!);
    const version = fields.version === undefined ? undefined : VERSION.read(fields.version);
    const [tool, { manager, packages }] = await Promise.all([
      packageManager(context),
      installedPackages(context),
    ]);
    const catalog = CATALOGS[tool.name];
    if (catalog === undefined) {
      throw new HostError(`expected apt, dnf or zypper, but this host has ${tool.name}`);
    }
    const suitable = async (all: readonly PackageOffer[]): Promise<readonly PackageOffer[]> =>
      version ? await withVersion(all, version, manager, context) : all;
    const installed = packages.filter((each) => name.matches(each, manager));
    const seen = { tool: tool.name, installed, right: await suitable(installed) };
    if (fields.absent === true || seen.right.length > 0) return seen;
    const offers = (await catalog.offers(name.text, context))
      .filter((each) => name.matches(each, manager));
    const fitting = await suitable(offers);
    const chosen = fitting.find((each) => each.isCandidate) ??
      await newest(fitting, manager, context);
    const present = await newest(installed, manager, context);
    const isDowngrade = !!chosen && !!present &&
      await newest([chosen, present], manager, context) === present;
    const { hasNewLists } = context;
    return { ...seen, choice: { offers, chosen, present, isDowngrade, hasNewLists } };
  },
  plan(fields, { tool, installed, right, choice }) {
    const name = PACKAGE_NAME.read(fields.name!);
    const version = fields.version === undefined ? undefined : VERSION.read(fields.version);
    const operand = (each: PackageOffer, only: { version?: string } = {}) =>
      CATALOGS[tool]!.operand(each.name, {
        ...only,
        ...(name.text !== each.name && { architecture: each.architecture }),
      });
    if (fields.absent === true) {
      if (right.length === 0) return { operations: [] };
      if (right.some((each) => each.name === "gossipcheck")) {
        throw new RepairRefusal("a repair never removes gossipcheck");
      }
      if (right.length < installed.length) {
        throw new RepairRefusal("other versions of it are installed too, which would go with it");
      }
      const words = wording(
        "remove",
        `${name.text} ${right.map((each) => each.version).join(" and ")}`,
      );
      return planOf(words, "remove", right.map((each) => operand(each)));
    }
    const unfinished = installed.find((each) => each.unfinished !== undefined);
    if (choice === undefined) {
      if (unfinished === undefined) return { operations: [] };
      const words = wording("finish", `the installation of ${name.text} ${unfinished.version}`);
      return planOf(words, "install", [
        operand(unfinished, version && { version: unfinished.version }),
      ]);
    }

    const { offers, chosen, present } = choice;
    // By old lists, a repository may no longer have the file.
    const needsNewLists = !choice.hasNewLists;
    if (chosen === undefined) {
      const wanted = version ? `${name.text} ${version.expected}` : name.text;
      const others = [...new Set(offers.map((each) => each.version))].slice(0, 5).join(", ");
      if (needsNewLists) {
        const words = wording("install", `${wanted} (not in the present lists of packages)`);
        return { ...planOf(words, "install", [name.text]), needsNewLists };
      }
      throw new RepairRefusal(`no repository offers ${wanted}${others && `, only ${others}`}`);
    }
    if (choice.isDowngrade) {
      throw new RepairRefusal(`${chosen.version} would be a downgrade, which a repair never makes`);
    }
    const words = present
      ? wording("upgrade", `${name.text} from ${present.version} to ${chosen.version}`)
      : wording("install", `${name.text} ${chosen.version}`);
    // Without a version, dnf and zypper choose by the priorities of their repositories.
    const plan = version || chosen.isCandidate
      ? planOf(words, "install", [operand(chosen, { version: chosen.version })])
      : planOf({ ...words, done: wording("install", name.text).done }, "install", [
        operand(chosen),
      ]);
    return { ...plan, needsNewLists };
  },
};

function planOf(words: Wording, operation: string, operands: readonly string[]): RepairPlan {
  const script = { name: "packages", text: PACKAGE_SCRIPT };
  return { operations: [{ kind: "packages", ...words, script, command: [operation], operands }] };
}

/** The first of those with the newest version. */
async function newest(
  all: readonly PackageOffer[],
  manager: string,
  context: ProbeContext,
): Promise<PackageOffer | undefined> {
  // A comparison ignores an epoch that its second version lacks.
  const whole = ({ version }: PackageOffer) => version.includes(":") ? version : `0:${version}`;
  let [best] = all;
  for (const each of all.slice(1)) {
    const pair = { manager, installed: whole(each), wanted: whole(best!) };
    if (await compareVersions(pair, context) > 0) best = each;
  }
  return best;
}
